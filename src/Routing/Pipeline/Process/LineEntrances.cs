using System.Collections;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Finds the first log receivers in a source's pipeline. These are the receivers in the source's
/// <c>forward_to</c>. For an OpenTelemetry source, they are those in the <c>forward_to</c> of the
/// <c>otelcol.exporter.loki</c> components downstream.</summary>
internal static class LineEntrances
{
    public static IReadOnlyList<ILogsReceiver> Find(string source, IReadOnlyList<ConfiguredComponent> graph)
    {
        var (found, seen) = (new List<ILogsReceiver>(), new HashSet<object>(ReferenceEqualityComparer.Instance));
        Visit(graph.FirstOrDefault(component => component.Id == source)?.Options);
        return found;

        void Visit(object? value)
        {
            if (value is null or string or ValueType || !seen.Add(value)) return;
            switch (value)
            {
                case ILogsReceiver receiver: found.Add(receiver); break;
                case ITelemetryReceiver:
                    Visit(graph.FirstOrDefault(component => ReferenceEquals(component.Component, value))?.Options);
                    break;
                case IList list:
                    foreach (var item in list) Visit(item);
                    break;
                default:
                    foreach (var slot in RecordSchema.Of(value.GetType()).Slots) Visit(slot.Get(value));
                    break;
            }
        }
    }
}
