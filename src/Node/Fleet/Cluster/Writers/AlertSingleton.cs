using Akka.Actor;
using Akka.Cluster.Tools.Singleton;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The cluster singleton of alerting. The writer on which it lives evaluates the rules and notifies.</summary>
internal static class AlertSingleton
{
    /// <summary>The Akka role of the writers that can run the singleton. Every writer has it.</summary>
    public const string Role = "alerts";

    /// <param name="ready">Completes when the writer knows its inventory of hosts.</param>
    /// <returns>A function that returns whether the singleton runs on this writer.</returns>
    public static Func<bool> Register(WriterCluster cluster, Task ready)
    {
        var instances = 0; // a count, because the actor of a replaced system can stop late
        Action<int> add = change => Interlocked.Add(ref instances, change);
        cluster.Starting += system => system.ActorOf(
            ClusterSingletonManager.Props(
                Props.Create(() => new Marker(add)), PoisonPill.Instance,
                ClusterSingletonManagerSettings.Create(system).WithRole(Role)),
            Role);
        return () => ready.IsCompleted && Volatile.Read(ref instances) > 0;
    }

    internal sealed class Marker(Action<int> count) : UntypedActor
    {
        protected override void PreStart() => count(1);

        protected override void OnReceive(object message) => Unhandled(message);

        protected override void PostStop() => count(-1);
    }
}
