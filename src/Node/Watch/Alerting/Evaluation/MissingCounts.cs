using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>The nodes whose counts one rule and tenant lacks.</summary>
/// <param name="affecting">The nodes that are not up to date, and had matched the rule within its window.</param>
/// <param name="others">The other missing nodes that could have lines for the tenant. They only appear in the
/// annotation.</param>
internal sealed class MissingCounts(
    List<CountingNode> affecting, IEnumerable<CountingNode> others, long windowMs, long now)
{
    public const string Annotation = "missing_counts";

    public static readonly MissingCounts None = new([], [], 0, 0);

    private const int NamesMax = 5;

    /// <summary>Whether a node went missing so recently that it may return shortly, as after a restart.</summary>
    public bool IsRecent => affecting.Exists(node => now - node.StatusSince < AlertLimits.DoubtMsMax);

    /// <summary>Whether the alert must not resolve, because it depends on a node whose counts are missing.</summary>
    public bool Holds(AlertRecord alert) => ListHolding(alert).Any();

    public IEnumerable<CountingNode> ListHolding(AlertRecord alert) =>
        affecting.Where(node => NodeRoster.IsMissing(node, now) && NodeSet.Contains(alert.Nodes, node.Slot));

    /// <summary>Lists the nodes whose missing line counts could have caused the alert. A stopped node is assumed to
    /// have no matching lines, but is listed if it stopped shortly before the alert began, or later.</summary>
    public IEnumerable<CountingNode> ListSuspects(AlertRecord alert) => affecting
        .Where(node => NodeRoster.IsMissing(node, now)
            || alert.ActiveAt - node.StatusSince < windowMs + AlertLimits.DoubtMsMax)
        .Concat(others).DistinctBy(node => node.Slot);

    /// <summary>Sets or removes the <c>missing_counts</c> annotation, such as "web-3 (stopped), web-4
    /// (unreachable)".</summary>
    public static void Annotate(AlertRecord alert, IEnumerable<CountingNode> nodes)
    {
        var all = nodes.ToList();
        var text = string.Join(", ", all.Take(NamesMax).Select(node => $"{node.Name} ({Explain(node.Status)})"));
        if (all.Count == 0) alert.Annotations.Remove(Annotation);
        else alert.Annotations[Annotation] = all.Count > NamesMax ? $"{text} and {all.Count - NamesMax} more" : text;
    }

    private static string Explain(CountStatus status) => status switch
    {
        CountStatus.Unreachable => "unreachable",
        CountStatus.Stopped => "stopped",
        CountStatus.Blocked => "its sources are blocked or lag",
        CountStatus.Outdated => "its version cannot read a rule",
        _ => "connecting",
    };
}
