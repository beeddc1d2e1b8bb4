using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Successes;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Replicates a writer's <see cref="SuccessHistory"/> as cluster decisions. A writer that is idle, new or
/// restored from a backup then knows before its first push what each endpoint's success response looks like.</summary>
internal static class SharedSuccesses
{
    public static void Connect(SuccessHistory history, Decisions decisions)
    {
        decisions.Changed += Take;
        foreach (var decision in decisions.All) Take(decision);
        history.ShareWith(row => decisions.Merge(new ClusterDecision
        {
            AtMs = row.ChangedAtMs, Success = new() { Key = row.Key, Text = row.Text },
        }));

        void Take(ClusterDecision decision)
        {
            if (decision.Success is not null)
                history.Merge(new SuccessRow(decision.Success.Key, decision.Success.Text, decision.AtMs));
        }
    }
}
