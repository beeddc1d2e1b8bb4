namespace Weir.Routing.Configuration.Library;

/// <summary>The facts about the host that a configuration can read. The process supplies them.</summary>
public sealed record HostFacts
{
    /// <summary>Reads an environment variable; null when it is not set. Called when a configuration is
    /// evaluated.</summary>
    public required Func<string, string?> Environment { get; init; }

    /// <summary>Whether the configuration is only being checked, possibly on another host. An unset variable is then
    /// unknown instead of empty.</summary>
    public bool IsChecking { get; init; }

    /// <summary>The host's name.</summary>
    public required string Hostname { get; init; }

    /// <summary>The operating system as Go names it, such as <c>linux</c>.</summary>
    public required string Os { get; init; }

    /// <summary>The architecture as Go names it, such as <c>amd64</c> or <c>arm64</c>.</summary>
    public required string Arch { get; init; }

    /// <summary>Weir's version.</summary>
    public required string Version { get; init; }
}
