using Akka.Actor;
using Akka.Configuration;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>The node's own actor system, which has no network. All loops are supervised below its root actor,
/// <c>agent</c>.</summary>
/// <seealso href="docs/decisions/0033-actor-tree.md"/>
internal sealed class NodeActors : ISupervision, IAsyncDisposable
{
    // No message leaves this system, so it needs no serializer, and any of Akka's would bring Newtonsoft.Json into the
    // native build. It needs no shutdown phases either, because owners stop their loops themselves, in the order that
    // the data needs.
    private static readonly string Settings = $"""
        akka.actor.serializers.json = "{ActorSystems.NameOf<RefusingSerializer>()}"
        akka.actor.serializers.bytes = "{ActorSystems.NameOf<RefusingSerializer>()}"
        akka.actor.serializers.akka-stream-ref = "{ActorSystems.NameOf<RefusingSerializer>()}"
        akka.actor.default-mailbox.mailbox-type = "{ActorSystems.NameOf<LinkedMailbox>()}"
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        """;

    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationToken _end;
    private readonly TimeProvider _time;
    private readonly IActorRef _agent;

    public NodeActors(IProcessLog log, TimeProvider time)
    {
        (_time, _end) = (time, _ended.Token);
        System = ActorSystems.Create("weir", ConfigurationFactory.ParseString(Settings), log, time);
        _agent = System.ActorOf(BranchActor.CreateProps(depth: 0), "agent");
    }

    public ActorSystem System { get; }

    /// <exception cref="OperationCanceledException">The loop was cancelled, or the actor system ended before the
    /// loop.</exception>
    public Task RunAsync(SupervisedLoop supervised, CancellationToken cancel)
    {
        var run = new LoopRun(supervised, _time, cancel);
        _agent.Tell(new BranchActor.Start(run, LoopActor.CreateSupervisedProps(run)), ActorRefs.NoSender);
        return run.Completion.WaitAsync(_end);
    }

    /// <summary>Terminates the actor system without waiting for loops. A loop that still runs has been abandoned by its
    /// owner.</summary>
    public async ValueTask DisposeAsync()
    {
        await System.Terminate();
        await _ended.CancelAsync();
        _ended.Dispose();
    }
}
