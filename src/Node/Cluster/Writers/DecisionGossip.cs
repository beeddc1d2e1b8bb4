using Akka.Actor;
using Akka.DistributedData;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Cluster.Writers;

/// <summary>Synchronises this writer's decisions with Akka Distributed Data, in both directions.</summary>
internal sealed class DecisionGossip(Decisions decisions) : UntypedActor
{
    private static readonly TimeSpan WriteWithin = TimeSpan.FromSeconds(5);

    private readonly IActorRef _replicator = DistributedData.Get(Context.System).Replicator;
    private readonly IActorRef _self = Context.Self;
    private readonly Dictionary<string, DecisionSet> _seen = [];

    private static IEnumerable<SetKey> Keys =>
        Enumerable.Range(0, Decisions.GroupCount).Select(group => new SetKey($"decisions-{group}"));

    /// <summary>Reads every set from all members, without waiting for gossip.</summary>
    /// <returns>False when this writer has not joined others yet, or one of them did not answer.</returns>
    public static async Task<bool> TryReadAllAsync(ActorSystem system, Decisions into, CancellationToken cancel)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        var up = cluster.State.Members.Where(member => member.Status == Akka.Cluster.MemberStatus.Up).ToList();
        if (up.Count < 2 || !up.Exists(member => member.UniqueAddress == cluster.SelfUniqueAddress)) return false;
        try
        {
            var replicator = DistributedData.Get(system).Replicator;
            var answers = await Task.WhenAll(Keys.Select(key => replicator.Ask<object>(
                Dsl.Get(key, new ReadAll(WriteWithin)), 2 * WriteWithin, cancel)));
            foreach (var found in answers.OfType<GetSuccess>())
                foreach (var decision in ((DecisionSet)found.Data).All) into.Merge(decision);
            return answers.All(answer => answer is GetSuccess or NotFound);
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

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
