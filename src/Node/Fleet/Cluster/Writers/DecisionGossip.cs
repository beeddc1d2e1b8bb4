using Akka.Actor;
using Akka.DistributedData;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Synchronises this writer's decisions with Akka Distributed Data, in both directions.</summary>
internal sealed class DecisionGossip(Decisions decisions) : UntypedActor
{
    private static readonly TimeSpan WriteWithin = TimeSpan.FromSeconds(5);

    private readonly IActorRef _replicator = DistributedData.Get(Context.System).Replicator;
    private readonly IActorRef _self = Context.Self;
    private readonly Dictionary<string, DecisionSet> _seen = [];

    private static IEnumerable<SetKey> Keys =>
        Enumerable.Range(0, Decisions.GroupCount).Select(group => new SetKey($"decisions-{group}"));

    protected override void PreStart()
    {
        decisions.Changed += Post;
        foreach (var key in Keys) _replicator.Tell(Dsl.Subscribe(key, Self));
        foreach (var set in decisions.All.GroupBy(KeyOf)) Publish(set.Key, [.. set], WriteLocal.Instance);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterDecision decision when _seen.GetValueOrDefault(KeyOf(decision))?.Covers(decision) != true:
                // Enrolments come in thousands and are not urgent, so they wait for the next round of gossip.
                Publish(
                    KeyOf(decision), [decision],
                    decision.Enrolled is null ? new WriteAll(WriteWithin) : WriteLocal.Instance);
                break;
            case Changed { Data: DecisionSet set } changed:
                _seen[changed.Key.Id] = set;
                foreach (var decision in set.All) decisions.Merge(decision);
                break;
            // Ignore the results of writes: gossip also spreads a write that has not reached all members.
            default: break;
        }
    }

    protected override void PostStop() => decisions.Changed -= Post;

    private static string KeyOf(ClusterDecision decision) => $"decisions-{Decisions.GetGroup(decision)}";

    private void Post(ClusterDecision decision) => _self.Tell(decision, ActorRefs.NoSender);

    private void Publish(string key, ClusterDecision[] more, IWriteConsistency reach) =>
        _replicator.Tell(Dsl.Update(new SetKey(key), DecisionSet.Empty, reach, set => set.With(more)));

    private sealed class SetKey(string id) : Key<DecisionSet>(id);
}
