using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary><c>sourcemaps</c> configures the source maps used to resolve minified stack frames to their original
/// source.</summary>
public sealed record SourceMapOptions : IValidated
{
    /// <summary>Whether scripts and their maps are downloaded from the listed origins.</summary>
    [Argument("download")]
    public bool Downloads { get; init; } = true;

    /// <summary>Origins to download from, each with an optional path prefix. A bare <c>*</c> is ignored.</summary>
    [Argument("download_from_origins")]
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Timeout for each download, capped at 1 minute. 0 means 1 minute.</summary>
    [Argument("download_timeout")]
    public TimeSpan DownloadTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long maps and failures are kept.</summary>
    [Block("cache")]
    public SourceMapCacheOptions Cache { get; init; } = new();

    /// <summary>Folders and servers with maps. Folders are searched first, then servers, then the script's
    /// origin.</summary>
    [Block("location")]
    public IReadOnlyList<SourceMapLocationOptions> Locations { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!Downloads) return;
        for (var i = 0; i < Origins.Count; i++)
        {
            if (ListedOrigin.Parse(Origins[i]) is not null) continue;
            problems.Warn("download_from_origins",
                $"entry {i + 1} has no host or domain and is ignored, because senders could choose the address",
                "list the origins of your pages, such as \"https://shop.example.com\" or \"https://*.example.com\"");
        }
    }
}

/// <summary><c>cache</c> sets how long maps and failures are kept.</summary>
public sealed record SourceMapCacheOptions
{
    /// <summary>Time after which an unused source map is evicted. If not set, maps are evicted only when the cache is
    /// full.</summary>
    [Argument("ttl")]
    public TimeSpan? IdleMax { get; init; }

    /// <summary>Time after which a failed source map lookup is retried. 0 disables retries.</summary>
    [Argument("error_cleanup_interval")]
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How often <c>ttl</c> is checked. 0 means never.</summary>
    [Wait]
    [Argument("cleanup_check_interval")]
    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromSeconds(30);
}

/// <summary><c>location</c> names a folder or a server with source maps. The map of <c>PREFIX/a/b.js</c> is
/// <c>PATH/a/b.js.map</c>.</summary>
public sealed record SourceMapLocationOptions : IValidated
{
    /// <summary>A folder or a URL. <c>{{ .Release }}</c> stands for the release of the application.</summary>
    [Argument("path", Required = true)]
    public string Path { get; init; } = "";

    /// <summary>URL prefix of the minified scripts.</summary>
    [Argument("minified_path_prefix", Required = true)]
    public string Prefix { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!GoTemplate.TryCompile(Path, out _, out var error))
        {
            problems.Add("path", error, "write the release as {{ .Release }}");
        }
        else if (new MapLocation(this) is { IsRemote: true, Server: null })
        {
            problems.Warn("path", "the host is not fixed, so download_from_origins must list each one",
                "put {{ .Release }} after the host");
        }
    }
}
