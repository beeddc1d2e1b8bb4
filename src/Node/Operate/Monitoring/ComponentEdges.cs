using Weir.Protocol.Fragments;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Lists the edges along which data flows between components: the sender, the receiver and the signal. The
/// references between components do not show the flow, because a source also refers to a <c>loki.relabel</c> only to
/// use its rules.</summary>
internal static class ComponentEdges
{
    public static IEnumerable<(string From, string To, string Signal)> List(IReadOnlyList<ComponentState> components)
    {
        var owners = new Dictionary<object, string>(ReferenceEqualityComparer.Instance);
        foreach (var component in components)
        {
            if (component.Exports is not { } exports) continue;
            foreach (var (name, property) in ExportsSchema.Of(exports.GetType()).Properties)
            {
                if (name is "receiver" or "input" && property.GetValue(exports) is { } receiver)
                    owners.TryAdd(receiver, component.Id);
            }
        }

        foreach (var component in components)
        {
            foreach (var (receiver, signal) in FindReceivers(component.Options))
                if (owners.TryGetValue(receiver, out var owner)) yield return (component.Id, owner, signal);
        }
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
