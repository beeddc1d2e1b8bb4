using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Weir.Node.Deliver.Spool;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Settings;

/// <summary>The options of <c>weir run</c>.</summary>
internal sealed class RunFlags
{
    /// <summary>The hidden flag that says whether this is an Alloy or a Promtail command line.
    /// <see cref="ForeignCommandLine"/> adds it.</summary>
    public const string DialectName = "--dialect";

    private readonly Option<Dialect> _dialect = new(DialectName)
    {
        Description = "Whose flags these are.", Hidden = true,
    };

    private readonly ConfigurationArgument.PathArgument _path = new(
        "A configuration file, a folder of *.alloy files, or a URL. By default, Weir collects the log files in "
        + "/var/log, and container logs if it finds Docker.");

    private readonly Option<string?> _hostFolder = new("--config.host-dir")
    {
        Description = "Folder of per-host configurations. Uses HOSTNAME.alloy if it exists, otherwise default.alloy.",
    };

    private readonly Option<bool> _watch = new("--config.watch")
    {
        Description = "Reload when the local configuration file or folder changes.",
    };

    private readonly Option<string> _address = new("--server.http.listen-addr")
    {
        Description = "Listen address of the web UI and API. Overrides the server block of a Promtail configuration.",
        DefaultValueFactory = _ => ListenEndpoint.Default.ToString(),
    };

    private readonly Option<string[]> _hosts = new("--server.http.allowed-hosts")
    {
        Description = "Comma-separated host names that the web UI and API accept, in addition to loopback, the listen "
            + "address and this host's name.",
    };

    private readonly Option<string?> _pathPrefix = new("--server.http.ui-path-prefix")
    {
        Description = "Also serve the web UI and API under this path, such as /weir, for a reverse proxy that does "
            + "not strip it.",
    };

    private readonly Option<bool> _publicMetrics = new("--server.http.metrics-public")
    {
        Description = "Serve /metrics without requiring a token.",
    };

    private readonly Option<string?> _token = new("--server.http.token-file")
    {
        Description = "File with the bearer token for the web UI and API. Default: the token in WEIR_TOKEN. Required "
            + "unless the address is loopback.",
    };

    private readonly StorageFlags _storage = new();

    private readonly Option<string?> _logLevel = new("--log.level")
    {
        Description = "Level of Weir's own log: debug, info, warn or error. Overrides the configuration.",
    };

    private readonly Option<string?> _hostNameForm = new("--hostname.form")
    {
        Description = "The host name in labels: full, as in Alloy, or short, which ends at the first dot and ignores "
            + "HOSTNAME. Default: full, unless an upgrade has stored short to keep the labels.",
    };

    private readonly Option<string> _spool = new("--spool.max-bytes")
    {
        Description = "Maximum disk space for the spool. A full spool applies backpressure to the sources.",
        DefaultValueFactory = _ => new ByteSize(SpoolOptions.BytesDefault).ToString(),
    };

    private readonly Option<bool?> _store = new("--store.enabled")
    {
        Description =
            "Serve the embedded Loki-compatible store. Enabled by default only when no configuration is given.",
    };

    private readonly Option<string> _storeBytes = new("--store.max-bytes")
    {
        Description = "Maximum size of the embedded store. The oldest lines of large services go first.",
        DefaultValueFactory = _ => new ByteSize(LogStore.BytesMaxDefault).ToString(),
    };

    private readonly Option<string?> _copy = new("--store.copy")
    {
        Description = "Keep a searchable copy of sent lines for this long, such as 3d or 12h, within "
            + "--store.max-bytes. `weir logs` and the web UI search it. It never delays delivery.",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Print each entry and its endpoint instead of sending it, until Ctrl-C. Saves no positions.",
    };

    private readonly Option<string[]?> _fallbackUrls = new("--config.fallback-url")
    {
        Description = "URL to try when PATH is a URL that is unreachable. Can be repeated.",
    };

    private readonly Option<string> _pollFrequency = new("--config.poll-frequency")
    {
        Description = "How often to check a configuration URL for changes.",
        DefaultValueFactory = _ => "1m",
    };

    private readonly Option<string?> _publicKey = new("--config.public-key-file")
    {
        Description = "Public keys in PEM format: a configuration from a URL or from the cluster must be signed with "
            + "one of them.",
    };

    private readonly ConfigurationArgument.StabilityOption _stability = new();

    private readonly ConfigurationArgument.FormatOptions _format = new();

    private readonly ClusterFlags _cluster = new();

    private readonly ManagedFlags _managed = new();

    public RunFlags()
    {
        _logLevel.AcceptOnlyFromAmong("debug", "info", "warn", "error");
        _hostNameForm.AcceptOnlyFromAmong("full", "short");
    }

    public void AddTo(Command command)
    {
        _path.AddTo(command, isRequired: false);
        foreach (var option in new Option[]
        {
            _dialect, _hostFolder, _address, _token, _hosts, _publicMetrics, _spool, _store, _storeBytes, _copy,
            _dryRun, _logLevel, _fallbackUrls, _pollFrequency, _publicKey, _watch, _pathPrefix, _hostNameForm,
        })
            command.Add(option);
        _storage.AddTo(command);
        _stability.AddTo(command);
        _format.AddTo(command);
        _cluster.AddTo(command);
        _managed.AddTo(command);
    }

    /// <summary>Whether <c>--storage.path</c> is given.</summary>
    public bool HasStorage(ParseResult parsed) => _storage.IsGiven(parsed);

    /// <summary>Whether <c>--dry-run</c> is given.</summary>
    public bool IsDryRun(ParseResult parsed) => parsed.GetValue(_dryRun);

    /// <returns>Null if <c>--log.level</c> is not given.</returns>
    public LogSeverity? LogLevel(ParseResult parsed) =>
        parsed.GetValue(_logLevel) is { } level ? Enum.Parse<LogSeverity>(level, ignoreCase: true) : null;

    /// <param name="parsed">The command line.</param>
    /// <param name="settings">The settings, or null if the flags are invalid.</param>
    /// <param name="problem">The error message, with the expected form.</param>
    public bool TryRead(ParseResult parsed, [NotNullWhen(true)] out NodeSettings? settings, out string problem)
    {
        settings = null;
        // As in Alloy, ":12345" means all addresses.
        if (!ListenEndpoint.TryParse(parsed.GetValue(_address)!, IPAddress.Any, out var endpoint))
        {
            problem =
                $"--server.http.listen-addr {parsed.GetValue(_address)}: expected an address such as 127.0.0.1:12345";
            return false;
        }

        string[] hosts = [.. (parsed.GetValue(_hosts) ?? []).SelectMany(Listed)];
        if (Array.Find(hosts, host => !AllowedHosts.IsHost(host)) is { } malformed)
        {
            problem = $"--server.http.allowed-hosts {malformed}: expected names or addresses without a port, "
                + "such as weir.example.com,10.0.0.5";
            return false;
        }

        if (!TryReadBudget(parsed, _spool, out var spoolBytesMax, out problem)
            || !TryReadBudget(parsed, _storeBytes, out var storeBytesMax, out problem)
            || !TryReadRetention(parsed, out var retention, out problem)) return false;

        var (path, hostFolder) = (_path.Value(parsed), parsed.GetValue(_hostFolder));
        if (path is not null && hostFolder is not null)
        {
            problem = "specify a PATH or --config.host-dir, not both";
            return false;
        }

        var dialect = parsed.GetValue(_dialect);
        if (path is null && hostFolder is null && (IsDryRun(parsed) || dialect != Dialect.Weir))
        {
            problem = dialect == Dialect.Promtail ? "no configuration given: pass -config.file=FILE"
                : "no configuration given: pass the PATH of a file or folder";
            return false;
        }

        var (storage, alloy) = _storage.Value(parsed, dialect);
        if (!TryReadServer(parsed, path, out var server, out problem)) return false;
        // The node runs a local copy of a remote configuration, which it keeps in the storage folder. With Promtail's
        // command line, the storage folder may be unknown until the configuration is read. The copy then goes into the
        // folder "weir".
        if (server is not null) path = Path.Combine(storage.Length > 0 ? storage : "weir", StorageFolder.CopyOfRemote);
        var cluster = _cluster.Value(parsed).Over(ClusterOverrides.Of(Environment.GetEnvironmentVariable));
        if (!_cluster.TryReadFleet(parsed, cluster.NodeName, out var fleet, out problem)
            || !_managed.TryRead(parsed, parsed.GetValue(_publicKey), out var managed, out problem)) return false;
        settings = new NodeSettings(
            path, hostFolder, _format.Value(parsed),
            parsed.GetResult(_address) is { Implicit: false } ? endpoint : null, parsed.GetValue(_token),
            storage, spoolBytesMax, parsed.GetValue(_store), _stability.Value(parsed), cluster)
        {
            Fleet = fleet, Managed = managed, Retention = retention, WatchesConfiguration = parsed.GetValue(_watch),
            Server = server, AllowedHosts = hosts, StoreBytesMax = storeBytesMax, Dialect = dialect, AlloyPath = alloy,
            Overrides = [.. ListOverrides(parsed)],
            PathPrefix = parsed.GetValue(_pathPrefix) ?? "", GivenHostNameForm = ReadHostNameForm(parsed),
            // When Weir replaces Alloy or Promtail, /metrics needs no token, because the existing scrapers send none.
            MetricsArePublic = parsed.GetValue(_publicMetrics) || dialect != Dialect.Weir,
        };
        return true;
    }

    private HostNameForm? ReadHostNameForm(ParseResult parsed) =>
        parsed.GetValue(_hostNameForm) is { } form ? Enum.Parse<HostNameForm>(form, ignoreCase: true) : null;

    private bool TryReadServer(ParseResult parsed, string? path, out ConfigurationServer? server, out string problem)
    {
        (server, problem) = (null, "");
        if (!ConfigurationServer.IsUrl(path)) return true;
        string[] urls = [path!, .. parsed.GetValue(_fallbackUrls) ?? []];
        foreach (var url in urls)
        {
            if (HttpAddress.TryParse(url, out _, out problem)) continue;
            problem = $"invalid configuration URL: {problem}";
            return false;
        }

        var interval = parsed.GetValue(_pollFrequency)!;
        if (!DurationFlag.TryParse(interval, out var every, out problem) || every < TimeSpan.FromSeconds(1))
        {
            problem = $"--config.poll-frequency {interval}: expected a duration of at least 1s, such as 1m";
            return false;
        }

        var keys = parsed.GetValue(_publicKey) ?? "";
        if (keys.Length > 0 && KeyFile.ProblemOf(keys) is { } unusable)
        {
            problem = unusable;
            return false;
        }

        server = new ConfigurationServer(urls, every) { PublicKeyFile = keys };
        return true;
    }

    private bool TryReadRetention(ParseResult parsed, out CopyRetention? retention, out string problem)
    {
        (retention, problem) = (null, "");
        if (parsed.GetValue(_copy) is not { } text) return true;
        var written = FindWritten(_copy, text);
        if (LogQlQuantity.TryDuration(text, out var age) && age > TimeSpan.Zero)
            retention = new CopyRetention(age) { Written = written };
        else problem = $"{written}: expected a duration such as 3d or 12h";
        return retention is not null;
    }

    private static bool TryReadBudget(ParseResult parsed, Option<string> option, out long bytes, out string problem)
    {
        var text = parsed.GetValue(option)!;
        var isSize = ByteSize.TryParse(text, out var size, out problem);
        bytes = size.Bytes;
        if (isSize && bytes >= NodeSettings.SpoolBytesMin) return true;
        if (isSize) problem = $"the minimum is {new ByteSize(NodeSettings.SpoolBytesMin)}";
        problem = $"{FindWritten(option, text)}: {problem}";
        return false;
    }

    private static WrittenSetting FindWritten(Option option, string text) =>
        WrittenSetting.Find(option.Name, text, Environment.GetEnvironmentVariable);

    private static IEnumerable<VariableOverride> ListOverrides(ParseResult parsed)
    {
        foreach (var given in parsed.CommandResult.Children.OfType<OptionResult>().Where(given => !given.Implicit))
        {
            var isSwitch = given.Option is Option<bool?> && given.Tokens.Count == 0;
            var value = isSwitch ? "true" : string.Join(',', given.Tokens.Select(token => token.Value));
            if (value.Length == 0) continue;
            foreach (var variable in WeirVariables.All.Where(variable => variable.Flag == given.Option.Name))
                yield return new VariableOverride(variable.Name, given.Option.Name, value);
        }
    }

    private static string[] Listed(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
