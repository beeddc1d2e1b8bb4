using System.Globalization;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Sends single requests of a lane when its <see cref="IPushGate"/> allows them, and records what each
/// response shows about the endpoint. It never retries.</summary>
internal sealed class RequestSender(BackendContext lane, IBackend backend, IPushGate gate, PushingControls writer)
    : IEndpointLink
{
    /// <summary>The weight of the latest request in <see cref="Latency"/>.</summary>
    private const double LatencyWeight = 0.2;

    private static readonly TimeSpan ResponsiveFor = TimeSpan.FromSeconds(10);

    /// <summary>An answer is overdue after this time plus a few times the usual <see cref="Latency"/>.</summary>
    private static readonly TimeSpan AnswerMargin = TimeSpan.FromSeconds(2);

    private readonly Func<bool> _mayLeave = () => gate.IsOpen;
    private readonly RequestSizeLimit _sizeLimit = new(lane.Endpoint.Timeout);
    private readonly RequestWindow _window = lane.Shared.GetOrAdd(() => new RequestWindow());
    private long? _answeredAt; // null after a failure
    private int _inFlight;
    private long _sentAt;

    public LaneMetrics Metrics { get; } =
        lane.Writer.LaneEvents.MetricsOf(lane.Lane, lane.Endpoint.Host, lane.Tenant);

    public LaneBackoff Backoff { get; } = new(lane, writer);

    public int BytesMax => _sizeLimit.Bytes;

    public int ParallelMax => _window.Room;

    /// <summary>The moving average duration of answered requests.</summary>
    private TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(100);

    public bool IsResponsive => _answeredAt is { } at && lane.Time.GetElapsedTime(at) < ResponsiveFor;

    /// <summary>Whether a request is in flight, or the gate allows another. Safe to read from any thread.</summary>
    public bool CanContinue => Volatile.Read(ref _inFlight) > 0 || gate.IsOpen;

    /// <summary>Whether a request is in flight whose response is not overdue. Safe to read from any thread.</summary>
    public bool ExpectsAnswer => Volatile.Read(ref _inFlight) > 0
        && lane.Time.GetElapsedTime(Volatile.Read(ref _sentAt)) < AnswerMargin + 4 * Latency;

    /// <param name="repeats">The number of earlier attempts with this body.</param>
    /// <param name="onSent">Called with 0 when the gate has let the request pass.</param>
    public async ValueTask<PushAnswer> SendAsync(
        PushBody body, int repeats, Action<int>? onSent, CancellationToken cancel)
    {
        await writer.ResumedAsync(cancel);
        await EnterAsync(body.Facts.LineBytes, cancel);
        onSent?.Invoke(0);
        return Note(body, await ExchangeAsync(body, repeats, cancel));
    }

    /// <summary>Sends requests at the same time, and returns when all have ended, also after a cancellation.</summary>
    /// <param name="onSent">Called with the index of each request that the gate lets pass.</param>
    /// <returns>The answers of the requests that were sent; null for one that was cancelled.</returns>
    public async ValueTask<List<PushAnswer?>> SendAllAsync(
        List<PushBody> bodies, Action<int> onSent, CancellationToken cancel)
    {
        await writer.ResumedAsync(cancel);
        var exchanges = new List<Task<Exchange>>();
        try
        {
            foreach (var body in bodies)
            {
                if (exchanges.Count > 0 && _window.Room <= 0) break; // other lanes have used up the limit
                await EnterAsync(body.Facts.LineBytes, cancel);
                onSent(exchanges.Count);
                exchanges.Add(ExchangeAsync(body, repeats: 0, cancel));
            }
        }
        catch (OperationCanceledException) when (exchanges.Count > 0)
        {
            // The responses to the requests that were already sent still count.
        }

        foreach (Task exchange in exchanges)
        {
            await exchange.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        var answers = new List<PushAnswer?>();
        foreach (var exchange in exchanges)
            answers.Add(exchange.IsCanceled ? null : Note(bodies[answers.Count], await exchange));
        _window.Note(answers);
        return answers;
    }

    /// <summary>Returns when the lane is neither paused nor held.</summary>
    public async ValueTask AwaitReleaseAsync(CancellationToken cancel)
    {
        await writer.ResumedAsync(cancel);
        if (lane.Endpoint.GetRule(lane.Tenant) == TenantRule.Send) return;
        await EnterAsync(0, cancel);
        gate.Leave(0);
    }

    public void Report(PushStep.Report report)
    {
        var (body, settled, lookup) = report;
        var isStored = settled.Verdict is Verdict.Accepted or Verdict.Invalid;
        writer.Progress.Settled(isStored ? body.Bytes : 0);
        if (!isStored) return;
        Backoff.NoteStored();

        // The endpoint accepts pushes, so a 404 for queries did not come from a gateway that was still starting.
        if (lookup.IsNotFound) backend.Lookup!.TurnOff(lookup);
        Metrics.SentBytes.Add((long)body.Bytes);
        if (settled.Verdict != Verdict.Accepted) return;

        gate.NoteAccepted();
        backend.NoteAccepted(body, settled);
        Metrics.NewestSent?.Seconds = body.Facts.TimestampMax / 1e9;
        var age = lane.Time.GetUtcNow() - UnixNanoseconds.ToTime(body.Facts.TimestampMax);
        Metrics.Propagation.Observe(Math.Max(age.TotalSeconds, 0));
    }

    private async ValueTask EnterAsync(int lineBytes, CancellationToken cancel)
    {
        for (var turn = gate.Enter(lineBytes); turn.Wait > TimeSpan.Zero; turn = gate.Enter(lineBytes))
        {
            if (turn.Reason is not null) writer.Progress.Troubled(turn.State, turn.Reason, turn.Wait);
            await writer.DelayAsync(turn.Wait, cancel, default);
        }
    }

    /// <summary>Sends one request and measures its duration. This is the only step that runs for several requests at a
    /// time.</summary>
    private async Task<Exchange> ExchangeAsync(PushBody body, int repeats, CancellationToken cancel)
    {
        var tenant = lane.Tenant;
        var started = lane.Time.GetTimestamp();
        Volatile.Write(ref _sentAt, started);
        Interlocked.Increment(ref _inFlight);
        _window.Enter();
        try
        {
            var answer = await (lane.Endpoint.Client switch
            {
                IPlainPushClient client when body.Plain.Count > 0 =>
                    client.PushPlainAsync(body.Plain, tenant, cancel, _mayLeave),
                var client when repeats > 0 => client.PushAgainAsync(body.Pieces, tenant, repeats, cancel, _mayLeave),
                var client => client.PushAsync(body.Pieces, tenant, cancel, _mayLeave),
            });
            return new Exchange(answer, lane.Time.GetElapsedTime(started));
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
            _window.Leave();
            gate.Leave(body.Facts.LineBytes);
        }
    }

    private PushAnswer Note(PushBody body, Exchange exchange)
    {
        var (answer, elapsed) = exchange;
        Metrics.RequestDuration(answer.Status == 0 ? "failed" : answer.Status.ToString(CultureInfo.InvariantCulture))
            .Observe(elapsed.TotalSeconds);
        Metrics.RequestSize.Observe(body.Bytes);
        _sizeLimit.Note(answer, body.Facts.UncompressedLength, elapsed);
        _answeredAt = answer.Status is > 0 and < 500 ? lane.Time.GetTimestamp() : null;
        if (_answeredAt is not null) Latency += (elapsed - Latency) * LatencyWeight;
        if (answer.Status is < 200 or >= 300 && !body.IsTest) LogFailure(body, answer);
        return backend.Review(body, answer);
    }

    /// <summary>Logs each failed request at debug level. At the usual level, only changes of a lane's state are
    /// logged.</summary>
    /// <remarks>Successes are not logged: a node that collects its own log would never become idle.</remarks>
    private void LogFailure(PushBody body, PushAnswer answer) =>
        lane.Writer.Events.Log.Write(LogSeverity.Debug, lane.Lane.Destination, "push failed",
            new("endpoint", lane.Lane.Endpoint), new("tenant", lane.Tenant), new("entries", body.Facts.Entries),
            new("status", answer.Status), new("error", answer.Detail));

    private sealed record Exchange(PushAnswer Answer, TimeSpan Elapsed);
}
