using Weir.Protocol.Fragments;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Finds the components that are in a branch of a fork, so that a line which they drop can still reach a
/// destination on another way. Not thread-safe.</summary>
/// <param name="edges">As <see cref="ComponentEdges.List"/> returns them.</param>
internal sealed class ForkBranches(IEnumerable<(string From, string To, string Signal)> edges)
{
    private readonly ILookup<string, string> _receivers =
        edges.Where(edge => edge.Signal == SignalNames.Lines).ToLookup(edge => edge.From, edge => edge.To);

    private readonly Dictionary<(string Source, string Component), string?> _found = [];

    /// <returns>The destinations to which a component leads; null if all of a source's lines that reach a destination
    /// pass that component.</returns>
    public string? Find(string source, string component)
    {
        if (_found.TryGetValue((source, component), out var branch)) return branch;

        var own = ListDestinations(component, avoided: "");
        var isBranch = !IsDestination(component) && own.Count > 0 && ListDestinations(source, component).Count > 0;
        return _found[(source, component)] = isBranch ? string.Join(" and ", own) : null;
    }

    private static bool IsDestination(string id)
    {
        var local = id[(id.LastIndexOf('/') + 1)..];
        return local.StartsWith("loki.write.", StringComparison.Ordinal)
            || local.StartsWith("otelcol.exporter.otlp", StringComparison.Ordinal)
            || local.StartsWith("otelcol.exporter.loadbalancing.", StringComparison.Ordinal);
    }

    private List<string> ListDestinations(string from, string avoided)
    {
        var reached = new HashSet<string>();
        var waiting = new Stack<string>([from]);
        while (waiting.TryPop(out var component))
        {
            if (component == avoided || !reached.Add(component)) continue;
            foreach (var receiver in _receivers[component]) waiting.Push(receiver);
        }

        return [.. reached.Where(IsDestination).Order(StringComparer.Ordinal)];
    }
}
