using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Chooses the unit for ledger counts: "lines", or "entries" if they include spans, metric points or
/// samples.</summary>
internal static class Counted
{
    private static readonly string[] Others = ["otelcol.", "prometheus."];

    /// <param name="components">The ids of the sources or destinations. Null, and ids other than <c>otelcol.*</c> and
    /// <c>prometheus.*</c>, count as lines.</param>
    public static string Of(long count, IEnumerable<string?> components) =>
        AreLines(components) ? Amount.Of(count, "line") : Amount.Of(count, "entry", "entries");

    public static string One(IEnumerable<string?> components) => AreLines(components) ? "line" : "entry";

    // Match anywhere in the id, because the ids inside a custom component are prefixed with that component's id.
    private static bool AreLines(IEnumerable<string?> components) => !components.Any(id =>
        id is not null && Others.Any(other => id.Contains(other, StringComparison.Ordinal)));
}
