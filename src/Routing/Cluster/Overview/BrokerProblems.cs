using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Nodes without a connection to the broker, or whose broker takes nothing.</summary>
internal sealed class BrokerProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) =>
        from trouble in facts.TroublesOf(TroubleKind.Broker)
        join member in facts.Shown on trouble.Node equals member.Id
        where member.State.Broker is not null
        let text = Describe(member.State.Broker)
        select new Problem(
            ProblemLevel.Error, facts.Names.Of(member.Id), "broker", $"nodes/{member.Id}", text.Cause,
            $"{text.Remedy}; until then, new data stays in the spools", trouble.Since);

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"{Amount.Of(found.Count, "node")} cannot publish to the broker: new data stays in the spools";

    private static Advice Describe(BrokerState broker)
    {
        if (broker.BlockedBy.Length > 0)
        {
            return new Advice(
                $"the broker blocks publishing: {broker.BlockedBy}",
                "free memory or disk space on the broker's host (`rabbitmq-diagnostics alarms`)");
        }

        var (cause, remedy) = Advice.Of(broker.LastError);
        return new Advice(
            $"no connection: {cause}", remedy.Length > 0 ? remedy
                : "check that RabbitMQ is running and that this node can reach --cluster.broker");
    }
}
