using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>Takes fragments from a lane until it is stopped. A writer pushes them to an endpoint, a forwarder hands
/// them to the writers or the broker of a fleet.</summary>
/// <remarks>After a fault, the runner starts again with the fragments that were not acknowledged.</remarks>
/// <param name="role">The kind of runner, for the log and the actor tree.</param>
/// <param name="endpoint">The endpoint that the runner pushes to; null for a forwarder, mover or discarder.</param>
internal abstract class LaneRunner(
    string role, ILaneQueue lane, EndpointSettings? endpoint, int lineBytesMax, PushingContext context)
{
    // Before a wait of at least this length, the lane releases its memory for other lanes.
    private static readonly TimeSpan ReleaseAfter = TimeSpan.FromSeconds(1);

    private readonly string _id = LanePauses.IdOf(lane.Key);

    public EndpointSettings? Endpoint => endpoint;

    public virtual LaneStatus Status => Progress.Status();

    /// <summary>The time until the next retry; zero if none is planned.</summary>
    public TimeSpan UntilNextAttempt => Progress.UntilNextAttempt;

    /// <summary>Whether the lane has a backlog and makes progress. A stop may wait for such a lane.</summary>
    public virtual bool IsDraining => !lane.IsEmpty && Progress.State is LaneState.Idle or LaneState.Sending;

    /// <summary>False only if it is known that no operator has paused the lane.</summary>
    public virtual bool MayBePaused => context.Pauses.IsPaused(_id);

    protected LaneProgress Progress { get; } = new(lane, context.LaneEvents, context.Time);

    /// <summary>The limit for the next take from the lane. With 0, one fragment is taken.</summary>
    protected TakeLimit NextTake { get; set; } = lineBytesMax;

    /// <summary>Fragments that were taken and are not acknowledged yet.</summary>
    protected List<Fragment> InFlight { get; } = [];

    /// <summary>Whether the fragments in flight may have been sent before, with an unknown result.</summary>
    protected bool IsInDoubt { get; private set; }

    /// <param name="parent">The runner's parent in the actor tree.</param>
    public async Task RunAsync(Supervisor parent, CancellationToken cancel)
    {
        await Task.Yield(); // the caller may hold a lock
        var (destination, endpoint, tenant, _) = lane.Key;
        var name = $"{destination} {DisplayUrl.ShowEndpoint(endpoint)} {tenant}".TrimEnd();
        await parent.CreateChild(name, role, $"{destination} {role}")
            .RunAsync(RunOnceAsync, RestartPolicy.Forever, cancel);
    }

    /// <summary>Takes the next fragments and delivers them. Fragments that are not acknowledged are returned to the
    /// lane.</summary>
    public async ValueTask DeliverNextAsync(CancellationToken cancel)
    {
        try
        {
            await TakeAsync(cancel);
            await DeliverAsync(cancel);
        }
        finally
        {
            Progress.Waiting();
            GiveBack();
        }
    }

    /// <summary>Delivers the fragments <see cref="InFlight"/>, acknowledges them and clears the list. It may go on
    /// to take and deliver more.</summary>
    protected abstract ValueTask DeliverAsync(CancellationToken cancel);

    /// <summary>Called when the loop has ended, by a stop or a fault. After a fault the loop starts again.</summary>
    protected virtual void Stop()
    {
    }

    /// <summary>Returns at once unless an operator has paused the lane.</summary>
    protected async ValueTask ResumedAsync(CancellationToken cancel)
    {
        if (!context.Pauses.IsPaused(_id)) return;
        Progress.Paused();
        lane.Unload();
        await context.Pauses.ResumedAsync(_id, cancel);
        Progress.Sending(InFlight.Count);
    }

    /// <summary>Waits before a retry.</summary>
    /// <param name="least">The minimum wait, which applies even if an operator ends the delay early.</param>
    protected async Task DelayAsync(TimeSpan delay, CancellationToken cancel, TimeSpan least = default)
    {
        if (delay < ReleaseAfter)
        {
            await Task.Delay(delay, context.Time, cancel); // too short to be worth releasing the lane's memory
            return;
        }

        lane.Unload();
        var started = context.Time.GetTimestamp();
        if (await context.Pauses.DelayAsync(_id, delay, cancel)
            && least - context.Time.GetElapsedTime(started) is var left && left > TimeSpan.Zero)
            await Task.Delay(left, context.Time, cancel);
    }

    /// <summary>Takes the next fragments. While the disk cannot be read, it tries again and shows the problem. The
    /// spool gives up fragments that stay unreadable.</summary>
    protected async ValueTask TakeAsync(CancellationToken cancel)
    {
        for (var failures = 1; ; failures++)
        {
            try
            {
                IsInDoubt = await lane.TakeAsync(InFlight, NextTake, cancel) == SendHistory.InDoubt;
                return;
            }
            catch (IOException fault)
            {
                var delay = RestartPolicy.Forever.Delay(failures);
                var error = fault is SetAsideException
                    ? LaneFaults.SetAsideFull.Create().With(LaneErrors.Answer, fault.Message)
                    : SpoolFaults.Unreadable.Create().With("error", fault.Message);
                Progress.Troubled(LaneState.Retrying, error, delay);
                await DelayAsync(delay, cancel);
            }
        }
    }

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        // 1. Wait for fragments, and take those of one push or offer.
        // 2. Deliver and acknowledge them. Retries happen within this step, which keeps the lane in order.
        // 3. After a stop or a fault, give back the unacknowledged fragments, so that the next run takes them again.
        try
        {
            while (true)
            {
                cancel.ThrowIfCancellationRequested();
                Progress.Waiting();
                await TakeAsync(cancel);
                await DeliverAsync(cancel);
            }
        }
        finally
        {
            Stop();
            GiveBack();
        }
    }

    private void GiveBack()
    {
        lane.Rewind(InFlight);
        InFlight.Clear();
    }
}
