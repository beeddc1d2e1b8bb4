using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Pattern;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>Hosts one run of a loop. If the loop faults, the actor throws, and its parent, a
/// <see cref="BackoffSupervisor"/>, decides whether and when to start another run. The actor ends only after its loop
/// has, so a successor never overlaps it.</summary>
internal sealed class LoopActor(LoopRun run) : UntypedActor
{
    // The minimum restart delay, because Akka rejects a backoff of zero.
    private static readonly TimeSpan DelayLeast = TimeSpan.FromMilliseconds(1);

    /// <summary>Tells the supervisor to start no further run. The loop itself is stopped through its cancellation
    /// token.</summary>
    public sealed record Stop;

    private sealed record Ended(Task Loop);

    /// <returns>The props of the loop's supervisor, which has the loop actor as its child.</returns>
    public static Props CreateSupervisedProps(LoopRun run)
    {
        var loop = run.Loop;
        var retries = loop.FaultsMax == int.MaxValue ? -1 : loop.FaultsMax;
        var delayMin = loop.DelayMin > DelayLeast ? loop.DelayMin : DelayLeast;
        var delayMax = loop.DelayMax > delayMin ? loop.DelayMax : delayMin;
        // OnStop, because OnFailure misses a Stop that arrives while its child is ending, and then waits for the whole
        // backoff. Akka's logging is off, because the loop's owner logs faults under its own name.
        return BackoffSupervisor.Props(Backoff
            .OnStop(Props.Create<LoopActor>(run), "loop", delayMin, delayMax, randomFactor: 0, retries)
            .WithSupervisorStrategy(new OneForOneStrategy(retries, -1, _ => Directive.Stop, loggingEnabled: false))
            .WithManualReset()
            .WithFinalStopMessage(message => message is Stop));
    }

    protected override void PreStart()
    {
        var self = Self;
        run.StartAsync().ContinueWith(
            loop => self.Tell(new Ended(loop), ActorRefs.NoSender),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Stop: break;
            case Ended { Loop: var loop } when loop.IsCompletedSuccessfully || run.Cancel.IsCancellationRequested:
                run.Ended(loop);
                Context.Parent.Tell(PoisonPill.Instance);
                break;
            case Ended { Loop: var loop }:
                var fault = FaultOf(loop);
                // Reset the restart limit at the first fault after a long healthy run. A crash loop does not reset it.
                if (run.Faulted(fault) == 1) Context.Parent.Tell(BackoffSupervisor.Reset.Instance);
                ExceptionDispatchInfo.Throw(fault);
                break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>Returns the exception of an ended loop. A loop that timed out ends as a cancelled task, which reveals
    /// its exception only when it is awaited.</summary>
    private static Exception FaultOf(Task ended)
    {
        try
        {
            ended.GetAwaiter().GetResult();
        }
        catch (Exception fault)
        {
            return fault;
        }

        throw new ArgumentException("it has no fault", nameof(ended));
    }
}
