using System.Text.Json;
using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operations.Monitoring;

/// <summary>Lists which component sends which signal to which. References cannot tell that: a source also refers to
/// the <c>loki.relabel</c> whose rules it uses.</summary>
internal static class ComponentEdges
{
    public static void Write(Utf8JsonWriter json, IReadOnlyList<ComponentState> components)
    {
        var edges = new List<(string, string, string)>();
        foreach (var component in components)
        {
            foreach (var (receiver, signal) in FindReceivers(component.Options))
                if (owners.TryGetValue(receiver, out var owner)) edges.Add((component.Id, owner, signal));
        }

        return edges;
    }

    private static IEnumerable<(object Receiver, string Signal)> FindReceivers(object? options) => options is null ? []
        : RecordSchema.Of(options.GetType()).Slots.SelectMany(slot => (slot.Name, slot.Get(options)) switch
        {
            ("output", var block) => FindReceivers(block),
            (_, IEnumerable<ILogsReceiver> all) => Pair(all, SignalNames.Lines),
            (_, IEnumerable<ISamplesReceiver> all) => Pair(all, SignalNames.Samples),
            ("logs", IEnumerable<ITelemetryReceiver> all) => Pair(all, SignalNames.Lines),
            ("metrics", IEnumerable<ITelemetryReceiver> all) => Pair(all, SignalNames.Samples),
            ("traces", IEnumerable<ITelemetryReceiver> all) => Pair(all, SignalNames.Spans),
            _ => [],
        });

    private static IEnumerable<(object Receiver, string Signal)> Pair(IEnumerable<object> receivers, string signal) =>
        receivers.Select(receiver => (receiver, signal));
}
