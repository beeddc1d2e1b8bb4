using Akka;
using Akka.Actor;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Keeps an actor system running after a failed TLS handshake. Akka treats every failed outbound handshake as
/// a wrong certificate and starts its coordinated shutdown, which no setting prevents. But the handshake also fails
/// with a port forwarder in front of a crashed writer. So this gate holds that shutdown in its first phase until the
/// writer leaves.</summary>
internal sealed class ShutdownGate
{
    /// <summary>Makes the timeout of the first shutdown phase practically infinite. Otherwise Akka would go on to the
    /// next phase.</summary>
    public const string Settings = $"akka.coordinated-shutdown.phases.{FirstPhase}.timeout = 3650d";

    private const string FirstPhase = CoordinatedShutdown.PhaseBeforeServiceUnbind;

    /// <summary>Identifies Akka's <c>TlsHandshakeFailureReason</c>, which is not public.</summary>
    private const int TlsFailureExitCode = 79;

    private readonly TaskCompletionSource<Done> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CoordinatedShutdown _shutdown;

    public ShutdownGate(ActorSystem system)
    {
        _shutdown = CoordinatedShutdown.Get(system);
        _shutdown.AddTask(FirstPhase, "outlast-tls-failure", () =>
            _shutdown.ShutdownReason?.ExitCode == TlsFailureExitCode ? _opened.Task : Task.FromResult(Done.Instance));
    }

    /// <summary>Hands over shards and singletons, leaves the cluster and ends the actor system.</summary>
    public Task LeaveAsync()
    {
        _opened.TrySetResult(Done.Instance);
        return _shutdown.Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
    }
}
