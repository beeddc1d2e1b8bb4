using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operations.LiveTail;

/// <summary>Warns that older nodes may miss lines for a <c>service=</c> filter. Each node applies a tail's filter
/// itself, and older releases know fewer names for a service.</summary>
internal static class OlderNodeNames
{
    private static readonly Version FirstWithAllNames = new(0, 10, 0);

    /// <param name="versions">The versions of the running nodes, such as <c>0.9.0+a3e88b7</c>.</param>
    /// <returns>A note for the user, or null if all nodes interpret the filter alike.</returns>
    public static string? FindNote(LogFilter filter, IEnumerable<string> versions)
    {
        if (filter.Fields.All(term => term.ShownService is null)) return null;
        var older = versions.Count(IsOlder);
        if (older == 0) return null;
        return $"On {Amount.Of(older, "node")} before {FirstWithAllNames}, service= finds neither SCOPE/NAME nor a "
            + "Kubernetes workload that has another application label. For those lines, use container= or pod=.";
    }

    private static bool IsOlder(string version) =>
        Version.TryParse(version.Split('+')[0], out var number) && number < FirstWithAllNames;
}
