using Weir.Protocol.Collectors;

namespace Weir.Routing.Fleet;

/// <summary>A node that asks for its configuration. Versions are hashes of texts; "" for none.</summary>
public sealed record FleetNode(string Id)
{
    /// <summary>For people.</summary>
    public string Name { get; init; } = "";

    /// <summary>The file that is selected for it.</summary>
    public string File { get; init; } = "";

    /// <summary>The version that it is to run.</summary>
    public string Given { get; init; } = "";

    /// <summary>The version that it has, whatever became of it.</summary>
    public string Has { get; init; } = "";

    public ConfigurationOutcome Outcome { get; init; }

    /// <summary>Why it refused the version; "" otherwise.</summary>
    public string Error { get; init; } = "";

    /// <summary>What is wrong with the node; "" while all is well.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>It was in trouble already when it was given the version, which is not to blame then.</summary>
    public bool WasTroubled { get; init; }

    /// <summary>Since when it runs what it was given; null: it does not yet.</summary>
    public DateTimeOffset? RunsSince { get; init; }

    public DateTimeOffset SeenAt { get; init; }

    /// <summary>Why its version should go to no other node; null: nothing is wrong with it.</summary>
    public string? Complaint => Has != Given ? null
        : Outcome == ConfigurationOutcome.Failed ? $"{Name} rejected it: {Error.Split('\n')[0]}"
        : Trouble.Length > 0 && !WasTroubled ? $"{Name} became unhealthy after loading it: {Trouble}"
        : null;
}

/// <summary>A file of configurations.</summary>
/// <param name="Newest">The newest version without mistakes.</param>
/// <param name="Proven">The last version that ran well on all of its nodes; "" for none yet.</param>
public sealed record FleetFile(string Name, string Newest, string Proven);

/// <summary>All that has to outlive the server's process.</summary>
public sealed record FleetState(IReadOnlyList<FleetFile> Files, IReadOnlyList<FleetNode> Nodes);
