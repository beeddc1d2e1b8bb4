using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Promtail's command-line flags, which supplement or override its file.</summary>
/// <remarks>As in Promtail, <c>-client.url</c> and the other client flags are defaults for the <c>client</c> section.
/// In Weir they also complete an entry of <c>clients</c> that has no URL. If the file has neither, <c>-client.url</c>
/// adds a client to those of the file. The labels of <c>-client.external-labels</c> apply to all clients, but a
/// client's own labels win. All other flags override the file.</remarks>
/// <param name="values">The flags' values by their names, which are among <see cref="Names"/>.</param>
public sealed class PromtailFlags(IReadOnlyDictionary<string, string> values)
{
    private const string Url = "client.url";
    private const string Labels = "client.external-labels";
    private const string Stdin = "stdin";
    private const string ServerDisable = "server.disable";
    private const string RateEnabled = "limit.readline-rate-enabled";
    private const string RateDrop = "limit.readline-rate-drop";
    private const string Truncate = "max-line-size-truncate";
    private const string DropLimited = "client.drop-rate-limited-batches";
    private const string LabelsField = "external_labels";

    /// <summary>The flags that override a field of the file.</summary>
    private static readonly (string Flag, string[] Field)[] Overrides =
    [
        ("server.http-listen-address", ["server", "http_listen_address"]),
        ("server.http-listen-port", ["server", "http_listen_port"]),
        (ServerDisable, ["server", "disable"]),
        ("positions.file", ["positions", "filename"]),
        (Stdin, ["target_config", "stdin"]),
        ("target.sync-period", ["target_config", "sync_period"]),
        ("log.format", ["server", "log_format"]),
        ("server.path-prefix", ["server", "http_path_prefix"]),
        ("server.http-tls-cert-path", ["server", "http_tls_config", "cert_file"]),
        ("server.http-tls-key-path", ["server", "http_tls_config", "key_file"]),
        ("server.http-tls-client-auth", ["server", "http_tls_config", "client_auth_type"]),
        ("server.http-tls-ca-path", ["server", "http_tls_config", "client_ca_file"]),
        ("file-watch.min_poll_frequency", ["global", "file_watch_config", "min_poll_frequency"]),
        ("file-watch.max_poll_frequency", ["global", "file_watch_config", "max_poll_frequency"]),
        ("limit.readline-rate", ["limits_config", "readline_rate"]),
        ("limit.readline-burst", ["limits_config", "readline_burst"]),
        (RateEnabled, ["limits_config", "readline_rate_enabled"]),
        (RateDrop, ["limits_config", "readline_rate_drop"]),
        ("max-streams", ["limits_config", "max_streams"]),
        ("max-line-size", ["limits_config", "max_line_size"]),
        (Truncate, ["limits_config", "max_line_size_truncate"]),
    ];

    /// <summary>Flags of the client, and the fields that they stand for.</summary>
    private static readonly (string Flag, string[] Field)[] Fields =
    [
        (Url, ["url"]), ("client.tenant-id", ["tenant_id"]), ("client.batch-wait", ["batchwait"]),
        ("client.batch-size-bytes", ["batchsize"]), ("client.timeout", ["timeout"]),
        ("client.min-backoff", ["backoff_config", "min_period"]),
        ("client.max-backoff", ["backoff_config", "max_period"]),
        ("client.max-retries", ["backoff_config", "max_retries"]),
        (DropLimited, ["drop_rate_limited_batches"]),
    ];

    /// <summary>An instance without any flags.</summary>
    public static PromtailFlags None { get; } = new(new Dictionary<string, string>());

    /// <summary>The names of all supported flags, without leading dashes.</summary>
    public static IReadOnlyList<string> Names { get; } =
        [.. Fields.Concat(Overrides).Select(field => field.Flag), Labels];

    /// <summary>The boolean flags, which need no value.</summary>
    public static IReadOnlySet<string> Switches { get; } =
        new HashSet<string> { Stdin, ServerDisable, RateEnabled, RateDrop, Truncate, DropLimited };

    public bool IsEmpty => values.Count == 0;

    /// <summary>The name of the alphabetically first flag that was given; null if there is none.</summary>
    public string? First => values.Keys.Order(StringComparer.Ordinal).FirstOrDefault();

    /// <returns>The file with the flags merged into it.</returns>
    internal YamlMap ApplyTo(YamlMap file)
    {
        if (IsEmpty) return file;
        foreach (var (flag, field) in Overrides)
            if (values.TryGetValue(flag, out var value)) file = With(file, field, flag, value, replaces: true);
        var isTaken = !values.ContainsKey(Url);
        var entries = file.Entries.Select(entry => entry.Key.Text switch
        {
            "client" when entry.Value is YamlMap client => entry with { Value = Complete(client) },
            "clients" when entry.Value is YamlList clients => entry with
            {
                Value = clients with { Items = [.. clients.Items.Select(Completed)] },
            },
            _ => entry,
        }).ToList();
        if (!isTaken) entries.Add(new YamlEntry(Text("client", Url), Complete(new YamlMap(PlaceOf(Url), []))));
        return file with { Entries = entries };

        YamlNode Completed(YamlNode item) => item is not YamlMap client ? item
            : Has(client, "url") ? WithLabels(client) : Complete(client);

        YamlMap Complete(YamlMap client)
        {
            isTaken = true;
            return WithLabels(WithFields(client));
        }
    }

    private YamlMap WithFields(YamlMap client)
    {
        foreach (var (flag, field) in Fields)
            if (values.TryGetValue(flag, out var value)) client = With(client, field, flag, value);
        return client;
    }

    private YamlMap WithLabels(YamlMap client)
    {
        foreach (var label in values.GetValueOrDefault(Labels, "").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = label.IndexOf('=', StringComparison.Ordinal);
            var (name, value) = equals < 0 ? (label, "") : (label[..equals], label[(equals + 1)..]);
            client = With(client, [LabelsField, name.Trim()], Labels, value.Trim().Trim('"'));
        }

        return client;
    }

    /// <param name="replaces">Whether an existing value is replaced.</param>
    /// <returns>The map with a value at the end of the path.</returns>
    private static YamlMap With(
        YamlMap map, ReadOnlySpan<string> path, string flag, string value, bool replaces = false)
    {
        var field = path[0];
        var others = map.Entries.Where(entry => entry.Key.Text != field);
        if (path.Length == 1)
        {
            return Has(map, field) && !replaces ? map
                : map with { Entries = [.. others, new YamlEntry(Text(field, flag), Text(value, flag))] };
        }

        var inner = map.Entries.FirstOrDefault(entry => entry.Key.Text == field)?.Value as YamlMap;
        var filled = With(inner ?? new YamlMap(PlaceOf(flag), []), path[1..], flag, value, replaces);
        return map with { Entries = [.. others, new YamlEntry(Text(field, flag), filled)] };
    }

    private static bool Has(YamlMap map, string field) => map.Entries.Any(
        entry => entry.Key.Text == field && entry.Value is not YamlScalar { IsNull: true });

    private static YamlScalar Text(string text, string flag) => new(PlaceOf(flag), text, IsPlain: false);

    /// <summary>Returns a location that shows only the flag's name, because its value may contain a password.</summary>
    private static SourcePlace PlaceOf(string flag) =>
        new(new SourceFile("command line", $"--{flag}"), 0, flag.Length + 2);
}
