namespace Weir.Routing.Pipeline.Components;

/// <summary>The state of a configuration that is being loaded.</summary>
internal sealed class GraphChange
{
    private int _known;

    /// <summary>The new components by id. A value is null if the component is delayed or has failed.</summary>
    public Dictionary<string, GraphNode?> Next { get; } = new(StringComparer.Ordinal);

    public List<GraphNode> Made { get; } = [];

    public List<(GraphNode Node, object Options)> Kept { get; } = [];

    public Dictionary<string, IReadOnlyList<string>> Unlisted { get; } = new(StringComparer.Ordinal);

    public List<LoadError> Errors { get; } = [];

    /// <summary>The ids of delayed components, each with the component whose exports it waits for.</summary>
    public Dictionary<string, GraphNode> Delayed { get; } = new(StringComparer.Ordinal);

    /// <returns>The component with this id if its first exports are missing, or else the component that it waits
    /// for. Null if neither applies.</returns>
    public GraphNode? FindLate(string id) =>
        Next.GetValueOrDefault(id) is { IsLate: true } late ? late : Delayed.GetValueOrDefault(id);

    public List<PortClaim> ListPortClaims(HashSet<GraphNode> running) =>
    [
        .. Kept.Concat(Made.Select(node => (Node: node, Options: node.Options!)))
            .Where(next => running.Contains(next.Node))
            .SelectMany(next => PortClaim.FindAll(next.Node.Id, next.Options)),
    ];

    /// <returns>The number of components that the last planning pass has added.</returns>
    public int TakeRound()
    {
        var added = Next.Count - _known;
        _known = Next.Count;
        return added;
    }
}
