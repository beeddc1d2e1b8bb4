using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Sources.Faro.SourceMaps;

/// <summary><c>sourcemaps</c> says where the maps are that turn frames of minified scripts into those of their
/// sources.</summary>
public sealed record SourceMapOptions : IValidated
{
    /// <summary>Whether scripts and their maps are downloaded from the listed origins.</summary>
    [Argument("download")]
    public bool Downloads { get; init; } = true;

    /// <summary>Origins to download from, each perhaps with the beginning of a path. <c>*</c> alone lists
    /// none.</summary>
    [Argument("download_from_origins")]
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Longest time for one download; a minute at the most. 0: a minute.</summary>
    [Argument("download_timeout")]
    public TimeSpan DownloadTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long maps and failures are kept.</summary>
    [Block("cache")]
    public SourceMapCacheOptions Cache { get; init; } = new();

    /// <summary>Folders and servers with maps. Folders are asked first, then servers, then the script's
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
                $"entry {i + 1} names no host or domain, and is left out: senders would choose the address",
                "list the origins of your pages, as \"https://shop.example.com\" or \"https://*.example.com\"");
        }
    }
}

/// <summary><c>cache</c> says how long maps and failures are kept.</summary>
public sealed record SourceMapCacheOptions
{
    /// <summary>A map that is not used for this long is forgotten. Without it, only when others need the
    /// room.</summary>
    [Argument("ttl")]
    public TimeSpan? IdleMax { get; init; }

    /// <summary>A map that could not be had is looked for again after this time. 0: never.</summary>
    [Argument("error_cleanup_interval")]
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How often <c>ttl</c> is checked. 0: never.</summary>
    [Wait]
    [Argument("cleanup_check_interval")]
    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromSeconds(30);
}

/// <summary><c>location</c> names a folder or a server with maps. That of <c>PREFIX/a/b.js</c> is
/// <c>PATH/a/b.js.map</c>.</summary>
public sealed record SourceMapLocationOptions : IValidated
{
    /// <summary>A folder or a URL. <c>{{ .Release }}</c> stands for the release of the application.</summary>
    [Argument("path", Required = true)]
    public string Path { get; init; } = "";

    /// <summary>What the URLs of the scripts begin with.</summary>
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
            problems.Warn("path", "it names no fixed server, so download_from_origins has to list each one",
                "put {{ .Release }} after the host");
        }
    }
}
