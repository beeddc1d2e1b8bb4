using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Pattern;

namespace Weir.Node.Platform.Actors;

/// <summary>One run of a loop. At a fault it throws, and its parent, a <see cref="BackoffSupervisor"/>, decides whether
/// and when another one starts. It ends only after its loop, so a successor never overlaps it.</summary>
internal sealed class LoopActor(LoopRun run) : UntypedActor
{
    // Akka refuses a backoff of zero.
    private static readonly TimeSpan DelayLeast = TimeSpan.FromMilliseconds(1);

    /// <summary>For the supervisor: start no further run. The loop itself is told by its token.</summary>
    public sealed record Stop;

    private sealed record Ended(Task Loop);

    /// <returns>The loop's supervisor, with the loop below it.</returns>
    public static Props CreateSupervisedProps(LoopRun run)
    {
        var loop = run.Loop;
        var retries = loop.FaultsMax == int.MaxValue ? -1 : loop.FaultsMax;
        var delayMin = loop.DelayMin > DelayLeast ? loop.DelayMin : DelayLeast;
        var delayMax = loop.DelayMax > delayMin ? loop.DelayMax : delayMin;
        // OnStop, not OnFailure: that one overlooks a Stop that comes while its child ends, and waits out the backoff.
        // A fault is logged by the loop's owner, under its name.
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
                // A long healthy run earns a fresh budget of restarts, a crash loop does not.
                if (run.Faulted(fault) == 1) Context.Parent.Tell(BackoffSupervisor.Reset.Instance);
                ExceptionDispatchInfo.Throw(fault);
                break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>A loop that met a timeout ends as a cancelled task, which has its cause only for an await.</summary>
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
