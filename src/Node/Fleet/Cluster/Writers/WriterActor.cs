using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>The dependencies that all writer actors of a node share.</summary>
/// <param name="Address">Where hosts reach this writer.</param>
/// <param name="Streams">The materializer of the node's own actor system, because pushes in flight outlive the
/// cluster's actor system.</param>
internal sealed record WriterActorParts(Intake Intake, string Address, IMaterializer Streams);

/// <summary>The writer actor of one slot. It is an entity of Akka's cluster sharding, or a stand-in, which serves the
/// slot temporarily while the cluster names no owner. It runs the stream from the offers of hosts to the endpoint, and
/// stops only when none of its pushes is in flight.</summary>
/// <param name="open">Opens the slot. Returns null if this writer cannot serve it.</param>
/// <param name="life">The lifetime of a stand-in. Null for a sharded entity, which stops when it is idle.</param>
internal sealed class WriterActor(WriterActorParts parts, Func<Slot?> open, TimeSpan? life) : UntypedActor, IWithTimers
{
    private Slot? _slot;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Asks the actor to close its slot, because the slot moves to another writer, or because the actor serves
    /// the slot only temporarily and that time is over.</summary>
    public sealed record HandOver : INoSerializationVerificationNeeded;

    private sealed record LookWhetherIdle;

    private sealed record Ended;

    public static Props CreateProps(WriterActorParts parts, Func<Slot?> open, TimeSpan? life = null) =>
        Props.Create(() => new WriterActor(parts, open, life));

    protected override void PreStart()
    {
        if ((_slot = open()) is not { } slot) return;
        var (destination, endpoint, tenant, number) = slot.Lane;
        var lane = $"{destination} {DisplayUrl.ShowEndpoint(endpoint)} {tenant}".TrimEnd();
        parts.Intake.Context.Supervisor.CreateChild($"{lane} #{number}", "writer", $"{destination} writer")
            .RunAsync(_ => RunAsync(slot), RestartPolicy.Forever, CancellationToken.None)
            .PipeTo(Self, success: () => new Ended(), failure: _ => new Ended());
        if (life is { } standsFor) Timers.StartSingleTimer(nameof(HandOver), new HandOver(), standsFor);
        else CloseWhenIdle(slot);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LocateSlot:
                Sender.Tell(new SlotLocated { Address = _slot is { IsClosed: false } ? parts.Address : "" });
                if (_slot is null) Context.Stop(Self);
                break;
            case HandOver when _slot is null:
            case Ended:
                Context.Stop(Self);
                break;
            case HandOver when life is not null && parts.Intake.Detours.IsServing(_slot!.Key):
                Timers.StartSingleTimer(nameof(HandOver), message, life.Value);
                break;
            case HandOver: _slot!.Close(); break;
            case LookWhetherIdle: CloseWhenIdle(_slot!); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop()
    {
        if (_slot is null) return;
        _slot.Close();
        parts.Intake.Forget(_slot);
    }

    private void CloseWhenIdle(Slot slot)
    {
        var left = WriterLimits.IdleMax - slot.IdleFor;
        if (left <= TimeSpan.Zero) slot.Close();
        else Timers.StartSingleTimer(nameof(LookWhetherIdle), new LookWhetherIdle(), left);
    }

    /// <summary>Runs the slot's stream. After a fault, the offers go back to their hosts, whose next offers start a new
    /// actor.</summary>
    private async Task RunAsync(Slot slot)
    {
        try
        {
            await WriterGraph.Create(slot).RunWith(Sink.Ignore<IReadOnlyList<Offer>>(), parts.Streams);
        }
        finally
        {
            await slot.CloseAsync();
        }
    }
}
