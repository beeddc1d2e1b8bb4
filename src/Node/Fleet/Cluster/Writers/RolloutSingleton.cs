using Akka.Actor;
using Akka.Cluster.Tools.Singleton;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The cluster singleton. The writer on which it lives coordinates the rollouts.</summary>
internal sealed class RolloutSingleton(RolloutCoordinator coordinator) : UntypedActor
{
    /// <summary>The Akka role of the writers that can run the singleton. Every writer has it.</summary>
    public const string Role = "rollouts";

    public static Props CreateManagerProps(ActorSystem system, RolloutCoordinator coordinator) =>
        ClusterSingletonManager.Props(
            Props.Create(() => new RolloutSingleton(coordinator)), PoisonPill.Instance,
            ClusterSingletonManagerSettings.Create(system).WithRole(Role));

    protected override void PreStart() => coordinator.Activate(this);

    protected override void OnReceive(object message) => Unhandled(message);

    protected override void PostStop() => coordinator.Deactivate(this);
}
