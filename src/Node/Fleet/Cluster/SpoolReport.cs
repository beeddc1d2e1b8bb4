using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Adds the faults and the recent losses of a node's spool to its state.</summary>
internal static class SpoolReport
{
    public static void AddTo(
        SpoolState state, ISpool spool, NodeEvents events, NodeDelivery delivery, DateTimeOffset now)
    {
        var stranded = events.HeldSources.Stranded.Values.OrderBy(fault => fault.Subject, StringComparer.Ordinal);
        foreach (var fault in Fault.Merge(stranded).Prepend(events.SpoolFault ?? events.HeldSources.ReserveFault))
            if (fault is not null) state.Faults.Add(FaultMessages.Write(fault));
        var losses = spool.ListLosses().Select(events.DeliveryNotes.Describe)
            .Concat(delivery.Shortfalls.List(now).Select(shortfall => shortfall.ToFault()))
            .Concat(delivery.DeadLetters.ListFaults())
            .Concat(events.DeliveryNotes.ListPaces(now)).Concat(events.LateClocks.Review(UnixNanoseconds.Of(now)));
        state.RetriedLetters = delivery.DeadLetters.RetriedLetters;
        state.Losses.Add(losses.Select(loss => FaultMessages.Write(loss)));
        state.Losses.Add(events.EndpointWarnings.List(now).Select(warning => FaultMessages.Write(warning)));
    }
}
