using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Keeps a writer's <see cref="SuccessHistory"/> among the cluster's decisions. So a spare, a new and a
/// restored writer all know how an endpoint answers before their first push.</summary>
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
