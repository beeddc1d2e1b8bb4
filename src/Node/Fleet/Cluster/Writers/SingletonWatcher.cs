using Akka.Actor;
using Akka.Cluster.Tools.Singleton;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Reports when this actor system has handed over a cluster singleton, and so will never run it
/// again.</summary>
/// <remarks>Akka hands a singleton to whoever asks. When a partition ends, the request of a writer that was cut off can
/// reach the oldest member of a new cluster at the same address. That cluster is then left without the
/// singleton.</remarks>
internal sealed class SingletonWatcher(Action handedOver) : UntypedActor
{
    /// <summary>The paths of the singletons' managers.</summary>
    private static readonly string[] Managers =
    [
        $"/user/{AlertSingleton.Role}", $"/user/{RolloutSingleton.Role}",
        $"/system/sharding/{ShardedSlots.TypeName}Coordinator",
    ];

    protected override void PreStart()
    {
        foreach (var path in Managers) Context.ActorSelection(path).Tell(new FSMBase.SubscribeTransitionCallBack(Self));
    }

    protected override void OnReceive(object message)
    {
        if (message is FSMBase.Transition<ClusterSingletonState> { To: ClusterSingletonState.End }) handedOver();
    }
}
