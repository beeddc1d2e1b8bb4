using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Converts the top-level sections of a Promtail file to Alloy blocks.</summary>
internal sealed class FileConverter(Section root, SourceFile file, DiagnosticBag diagnostics)
{
    /// <summary>Promtail's default port, which applies if only the address is set.</summary>
    private const string PortDefault = "80";

    private const string PositionsOtherwise = "/var/log/positions.yaml";

    private static readonly IReadOnlyList<Field> Logging =
    [
        new("log_level", FieldKind.Word, "level") { Default = "info", Words = ["debug", "info", "warn", "error"] },
        new("log_format", FieldKind.Word, "format")
        {
            Default = "logfmt", Words = ["logfmt", "json"], FallsBack = true,
        },
    ];

    private static readonly IReadOnlyList<Field> HttpTls =
    [
        new("cert_file", FieldKind.Text), new("key_file", FieldKind.Text), new("cert", FieldKind.Text, "cert_pem"),
        new("key", FieldKind.Text, "key_pem"), new("client_auth_type", FieldKind.Text),
        new("client_ca_file", FieldKind.Text), new("client_ca", FieldKind.Text, "client_ca_pem"),
    ];

    private static readonly IReadOnlyList<Field> FileWatch =
    [
        new("min_poll_frequency", FieldKind.Duration) { Default = "250ms" },
        new("max_poll_frequency", FieldKind.Duration) { Default = "250ms" },
    ];

    /// <summary>The top-level fields of a Promtail file.</summary>
    public static readonly IReadOnlyList<string> Fields =
    [
        "server", "client", "clients", "positions", "scrape_configs", "target_config", "limits_config", "global",
        "tracing", "options", "wal",
    ];

    private readonly AlloyFile _file = new();
    private bool _readsInput;

    /// <summary>The generated blocks, in the order of the text.</summary>
    public IReadOnlyList<AlloyBlock> Blocks => _file.Blocks;

    /// <summary><c>server.http_path_prefix</c>, after <see cref="Convert"/>.</summary>
    public string PathPrefix { get; private set; } = "";

    /// <returns>The unformatted text, Promtail's listen address, and the path of its positions file.</returns>
    public (string Text, string? ListenAddress, string PositionsFile) Convert()
    {
        _file.Header($"Converted from {file.Name}.");
        var address = ConvertServer();
        var limits = new LimitsConverter(root.Sub("limits_config"), _file);
        var clients = ConvertClients(limits.MaxStreams);
        var process = limits.Create(Receivers(clients));
        var positions = ConvertPositions();
        var surroundings = new Surroundings(_file, diagnostics,
            process is null ? Receivers(clients) : $"[{process.Export("receiver")}]", positions,
            ConvertTargets(), ConvertGlobal());
        ConvertJobs(surroundings);
        if (process is not null) _file.Append(process);
        foreach (var client in clients) _file.Append(client);
        ConvertRest();
        root.Finish();
        foreach (var lost in diagnostics.Items.Where(item => item.Code == Section.LeftOut).Distinct()
            .Take(PromtailConverter.DiagnosticsMax))
            _file.Header($"Not converted, line {lost.Place.Line}: {lost.Message}.");
        return (_file.ToString(), address, positions);
    }

    private static string Receivers(IEnumerable<AlloyBlock> clients) =>
        Literal.List(clients.Select(client => client.Export("receiver")));

    private string? ConvertServer()
    {
        if (root.Sub("server") is not { } server) return null;
        var logging = new AlloyBlock("logging");
        server.Copy(Logging, logging);
        if (!logging.IsEmpty) _file.Append(logging);
        if (server.Sub("http_tls_config") is { } tls)
        {
            var http = new AlloyBlock("http");
            tls.CopyAll(HttpTls, http.Add("tls"));
            _file.Append(http);
        }
        PathPrefix = server.Text("http_path_prefix") ?? "";
        if (PathPrefix.Length > 0)
            _file.Header($"For Promtail's path prefix, use weir run --server.http.ui-path-prefix={PathPrefix}");
        var host = ListenHost(server);
        var port = server.Canonical(new Field("http_listen_port", FieldKind.Integer));
        server.CopyAll([.. ServerFields.Main.Where(field => !Logging.Any(known => known.Name == field.Name))],
            new AlloyBlock("server"));
        if (server.Flag("disable") == true) return "";
        if (host.Length == 0 && port is null) return null;
        var address = $"{host}:{port ?? PortDefault}";
        var everywhere = host.Length == 0 ? "0.0.0.0" : "";
        _file.Header($"Promtail listened on {everywhere}{address}: "
            + $"use weir run --server.http.listen-addr={everywhere}{address} to do the same.");
        return address;
    }

    /// <returns>The host to listen on; "" if the file sets none, or sets a host name other than localhost, which gets a
    /// warning.</returns>
    private string ListenHost(Section server)
    {
        var host = server.Text("http_listen_address") ?? "";
        if (host.Length == 0 || host == "localhost") return host;
        var kind = Uri.CheckHostName(host);
        if (kind == UriHostNameType.IPv4) return host;
        if (kind == UriHostNameType.IPv6) return host[0] == '[' ? host : $"[{host}]";
        diagnostics.Warning(server.Find("http_listen_address")!.Value.Place,
            $"\"{host}\" is a host name, but the listener requires an IP address: it listens on all addresses in "
            + "Promtail's place, and on 127.0.0.1 with `weir run`",
            "use an IP address, or pass --server.http.listen-addr");
        return "";
    }

    private List<AlloyBlock> ConvertClients(string? streamsMax)
    {
        var clients = new List<AlloyBlock>();
        var texts = new HashSet<string>(StringComparer.Ordinal);
        var sections = new List<Section>(root.Subs("clients"));
        if (root.Sub("client") is { } single)
        {
            // Old Helm charts write a client without a url beside clients. Promtail ignores it.
            if (sections.Count == 0 || single.Find("url") is not null) sections.Add(single);
            else
                diagnostics.Warning(single.Place, "client has no url: nothing is sent there",
                    "remove it, or add its url");
        }

        foreach (var section in sections)
        {
            var client = _file.Create("loki.write", "default");
            client.Origin = section;
            var endpoint = ConvertEndpoint(section);
            if (section.Pairs("external_labels", areLabels: true) is { Count: > 0 } labels)
                client.Set("external_labels", Literal.TextMap(labels));
            var text = new StringBuilder(client.Get("external_labels"));
            endpoint.WriteTo(text);
            if (!texts.Add(text.ToString()))
                diagnostics.Error(section.Place, "duplicate client",
                    "remove one, or give them different names");
            if (streamsMax is not null) client.Set("max_streams", streamsMax);
            client.Add(endpoint);
            section.Finish();
            clients.Add(client);
        }
        if (clients.Count == 0)
            diagnostics.Error(root.Place, "there is no client, so nothing would be sent",
                "add clients: with a Loki url, such as http://loki:3100/loki/api/v1/push, or pass --client.url");
        return clients;
    }

    private AlloyBlock ConvertEndpoint(Section section)
    {
        var endpoint = new AlloyBlock("endpoint");
        if (section.RequiredText("url") is { Length: > 0 } url)
        {
            endpoint.Set("url", Literal.Text(url));
            if (!url.StartsWith("http://", StringComparison.OrdinalIgnoreCase)
                && !url.StartsWith("https://", StringComparison.OrdinalIgnoreCase)
                && !url.StartsWith("${", StringComparison.Ordinal)) // an unexpanded variable is already reported
                diagnostics.Error(section.Find("url")!.Value.Place, "the url does not begin with http:// or https://",
                    "use a URL such as http://loki:3100/loki/api/v1/push");
        }
        section.Copy(ClientFields.Endpoint, endpoint);
        if (section.Flag("drop_rate_limited_batches") == true) endpoint.Set("retry_on_http_429", "false");
        if (TimeShardingComment.IsOff(file, diagnostics)) endpoint.Set("time_sharding", "false");
        return endpoint;
    }

    private string ConvertPositions()
    {
        if (root.Sub("positions") is not { } positions) return PositionsOtherwise;
        var name = positions.Text("filename");
        // sync_period has no effect, because positions are committed together with the lines that they cover.
        positions.Canonical(new Field("sync_period", FieldKind.Duration));
        positions.Flag("ignore_invalid_yaml");
        positions.Finish();
        return string.IsNullOrEmpty(name) ? PositionsOtherwise : name;
    }

    private string? ConvertTargets()
    {
        if (root.Sub("target_config") is not { } targets) return null;
        _readsInput = targets.Flag("stdin") == true;
        var period = targets.Canonical(new Field("sync_period", FieldKind.Duration));
        targets.Finish();
        return period is null or "10s" ? null : Literal.Text(period);
    }

    private AlloyBlock ConvertGlobal()
    {
        var block = new AlloyBlock("file_watch");
        if (root.Sub("global") is not { } global) return block;
        global.Sub("file_watch_config")?.CopyAll(FileWatch, block);
        global.Finish();
        return block;
    }

    private void ConvertJobs(Surroundings surroundings)
    {
        var names = new Dictionary<string, SourcePlace>(StringComparer.Ordinal);
        var jobs = root.Subs("scrape_configs");
        if (_readsInput)
        {
            var none = new Section(new YamlMap(root.Place, []), "", root.Place, diagnostics);
            new JobConverter(jobs.Count > 0 ? jobs[0] : none, "stdin", surroundings).ConvertInput();
            return;
        }

        foreach (var job in jobs.Select(JobSources.WithoutUnread))
        {
            var name = job.RequiredText("job_name");
            var place = job.Find("job_name")?.Value.Place ?? job.Place;
            if (!string.IsNullOrEmpty(name) && !names.TryAdd(name, place))
                diagnostics.Error(place, $"job_name \"{name}\" is used twice",
                    $"the first is on line {names[name].Line}; give each scrape config a unique name");
            new JobConverter(job, name ?? "", surroundings).Convert();
        }
        if (jobs.Count == 0)
            diagnostics.Warning(root.Place, "there are no scrape_configs, so nothing is collected",
                "add scrape_configs:");
    }

    private void ConvertRest()
    {
        if (root.Sub("tracing") is { } tracing)
            tracing.CopyAll(
                [new("enabled", FieldKind.Missed) { Default = "false", Hint = "Weir does not emit its own traces" }],
                new AlloyBlock("tracing"));
        if (root.Sub("options") is { } options)
            options.CopyAll([new("stream_lag_labels", FieldKind.Missed) { Hint = "Promtail itself no longer uses it" }],
                new AlloyBlock("options"));
        if (root.Sub("wal") is not { } wal) return;
        wal.CopyAll(
            [
                new("enabled", FieldKind.Missed)
                {
                    Default = "false", Hint = "all lines are always buffered in the spool on disk",
                },
                new("dir", FieldKind.Needless), new("cleanSegmentsOlderThan", FieldKind.Needless),
                new("watchConfig", FieldKind.Needless), new("maxSegmentAge", FieldKind.Needless),
            ], new AlloyBlock("wal"));
    }
}
