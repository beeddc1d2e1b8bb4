using Weir.Node.Operate.Monitoring;
using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Search;

/// <summary>One path through the components from a source to a destination. Components are identified by their
/// ids.</summary>
/// <param name="Process">The last <c>loki.process</c> on the way; "" if there is none.</param>
/// <param name="Sender">The component that forwards to the destination.</param>
/// <param name="Services">The services whose lines the source has sent since the node started.</param>
internal sealed record LinePath(
    string Source, string Process, string Sender, string Destination, IReadOnlyList<string> Services)
{
    public bool IsValid() =>
        this is { Source: not null, Process: not null, Sender: not null, Destination: not null, Services: not null };
}

/// <summary>Follows the lines of each source through the components of a node.</summary>
internal static class LinePaths
{
    public const int PathsMax = 1000;

    /// <param name="services">The services that each source has sent lines of, by source id.</param>
    public static List<LinePath> Find(IReadOnlyList<ComponentState> components, ILookup<string, string> services)
    {
        var names = components.DistinctBy(one => one.Id).ToDictionary(one => one.Id, one => one.Name);
        var receivers = ComponentEdges.List(components).Where(edge => edge.Signal == SignalNames.Lines)
            .ToLookup(edge => edge.From, edge => edge.To);
        var paths = new List<LinePath>();
        foreach (var source in names.Keys.Where(id => ComponentKinds.IsSource(names[id]) || services.Contains(id)))
        {
            var visited = new HashSet<(string, string)>();
            void Follow(string sender, string process)
            {
                if (!visited.Add((sender, process))) return;
                foreach (var next in receivers[sender])
                {
                    if (!IsDestination(names[next])) Follow(next, names[next] == "loki.process" ? next : process);
                    else if (paths.Count < PathsMax)
                        paths.Add(new(source, process, sender, next, [.. services[source]]));
                }
            }

            Follow(source, "");
        }

        return paths;
    }

    public static bool IsDestination(string name) =>
        name is "loki.write" or "otelcol.exporter.otlp" or "otelcol.exporter.otlphttp"
            or "otelcol.exporter.loadbalancing";
}
