namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of components that send to endpoints, such as <c>loki.write</c>.</summary>
internal static class DestinationFaults
{
    public static readonly FaultKind NoWriter = new("destination.no_writer", FaultLevel.Error)
    {
        Meaning = "No running writer has this destination. `weir status` lists the lanes or shards that wait for it.",
        Cause = "no live writer of the cluster has endpoints for this destination, so its data is buffered",
        Remedy = "start a writer that has endpoints for it; nothing is lost",
        IsConsequence = true,
    };

    public static readonly FaultKind LaneFailing = new("destination.lane_failing", FaultLevel.Error)
    {
        Meaning = "A lane of the destination has a problem, which `weir status` lists instead.",
        Cause = "{subject}[[, tenant {tenant}]]: {cause}",
        Remedy = "{remedy}[[{is_kept:if}; nothing is lost]]",
        IsConsequence = true,
        Runbook = "WeirDeliveryLate",
    };
}
