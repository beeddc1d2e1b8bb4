using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Waits between the attempts of one lane, and enters their outcomes in the <see cref="PathOutages"/>.
/// </summary>
internal sealed class LaneBackoff(BackendContext lane, PushingControls writer)
{
    private const int TimeoutsMin = 2;

    /// <summary>The time that a lookup may take before the next attempt.</summary>
    private static readonly TimeSpan LookupMargin = TimeSpan.FromSeconds(10);

    private readonly PathOutages _path = lane.Writer.GetPath(lane.Endpoint);
    private long? _attemptedAt;
    private int _timeouts; // consecutive timeouts
    private int _wakes;

    /// <summary>Whether the endpoint's recovery has cut the last wait short.</summary>
    public bool WasWoken { get; private set; }

    public void NoteStored()
    {
        _attemptedAt = null;
        _timeouts = 0;
        _wakes = 0;
        _path.NoteSuccess(lane.Tenant);
    }

    public async Task WaitAsync(PushStep.Wait wait, CancellationToken cancel)
    {
        var isOutage = wait.Retried is not null && !lane.Lane.IsSetAside && IsOutage(wait.Cause);
        if (isOutage) _path.NoteFailure();
        if (wait.Retried is not null) _timeouts = wait.Cause.Failure == EndpointFaults.Timeout ? _timeouts + 1 : 0;
        NoteTimeouts(nextAttemptIn: wait.Duration);

        WasWoken = false;
        try
        {
            if (isOutage && wait.Cause.RetryAfter == TimeSpan.Zero) await SleepAsync(wait, cancel);
            else await writer.DelayAsync(wait.Duration, cancel, wait.Least);
        }
        finally
        {
            _attemptedAt = lane.Time.GetTimestamp();
            NoteTimeouts(nextAttemptIn: TimeSpan.Zero);
        }
    }

    /// <summary>Whether a response indicates an outage. That includes a 404 or an unusual success, which some gateways
    /// return while they have no backend.</summary>
    private static bool IsOutage(in PushAnswer answer) => answer.IsUnusual
        || (answer.Status is 0 or 404 or 408 or >= 500 && answer.Failure != EndpointFaults.NoCredentials);

    private void NoteTimeouts(TimeSpan nextAttemptIn)
    {
        if (_timeouts >= TimeoutsMin)
            _path.NoteTimingOut(lane.Tenant, nextAttemptIn + LookupMargin + lane.Endpoint.Timeout);
    }

    private async Task SleepAsync(PushStep.Wait wait, CancellationToken cancel)
    {
        using var alarm = new CancellationTokenSource(Timeout.InfiniteTimeSpan, lane.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(alarm.Token, cancel);
        var sleeper = new PathOutages.Sleeper(lane.Tenant, alarm, new Deadline(lane.Time, wait.Least), _wakes);
        _path.Add(sleeper, _attemptedAt);
        try
        {
            await writer.DelayAsync(wait.Duration, either.Token, wait.Least);
        }
        catch (OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            WasWoken = true;
            _wakes++;
        }
        finally
        {
            _path.Remove(sleeper);
        }
    }
}
