using Weir.Protocol.Collectors;

namespace Weir.Routing.Rollouts;

/// <summary>A node that polls the server for its configuration. A version is the hash of a file's text, or "" for
/// none.</summary>
public sealed record FleetNode(string Id)
{
    /// <summary>The node's display name.</summary>
    public string Name { get; init; } = "";

    /// <summary>The name of the file that is selected for the node.</summary>
    public string File { get; init; } = "";

    /// <summary>The version that the node should run.</summary>
    public string Given { get; init; } = "";

    /// <summary>The version that the node last received, whether or not it was applied.</summary>
    public string Has { get; init; } = "";

    public ConfigurationOutcome Outcome { get; init; }

    /// <summary>The reason why the node rejected the version; "" if it did not.</summary>
    public string Error { get; init; } = "";

    /// <summary>The node's health problem; "" while it is healthy.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>Whether the node was already unhealthy when it was given the version. The version is then not
    /// blamed.</summary>
    public bool WasTroubled { get; init; }

    /// <summary>The time since which the node has run the given version; null if it does not run it yet.</summary>
    public DateTimeOffset? RunsSince { get; init; }

    public DateTimeOffset SeenAt { get; init; }

    /// <summary>The reason why this node's version must not be rolled out further; null if there is none.</summary>
    public string? Complaint => Has != Given ? null
        : Outcome == ConfigurationOutcome.Failed ? $"{Name} rejected it: {Error.Split('\n')[0]}"
        : Trouble.Length > 0 && !WasTroubled ? $"{Name} became unhealthy after loading it: {Trouble}"
        : null;
}

/// <summary>The rollout state of one configuration file.</summary>
/// <param name="Newest">The newest valid version.</param>
/// <param name="Proven">The last version that ran healthily on all the file's nodes; "" if there is none yet.</param>
public sealed record FleetFile(string Name, string Newest, string Proven);

/// <summary>The state that the configuration server persists across restarts.</summary>
public sealed record FleetState(IReadOnlyList<FleetFile> Files, IReadOnlyList<FleetNode> Nodes);
