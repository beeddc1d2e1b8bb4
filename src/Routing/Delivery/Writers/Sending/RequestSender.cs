using System.Globalization;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Sending;

/// <summary>Sends single requests of a lane through its gate, and notes what each answer shows about the endpoint. It
/// never retries.</summary>
internal sealed class RequestSender(
    EndpointSettings endpoint, string tenant, IPushGate gate, WriterControls writer, LaneMetrics metrics,
    TimeProvider time)
{
    /// <summary>The weight of the latest request in <see cref="Latency"/>.</summary>
    private const double LatencyWeight = 0.2;

    private static readonly TimeSpan ResponsiveFor = TimeSpan.FromSeconds(10);

    private readonly Func<bool> _mayLeave = () => gate.IsOpen;
    private long? _answeredAt; // null after a failure
    private int _inFlight;

    public RequestSizeLimit SizeLimit { get; } = new(endpoint.Timeout);

    /// <summary>A moving average over answered requests.</summary>
    public TimeSpan Latency { get; private set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The last request was recent, and did not fail.</summary>
    public bool IsResponsive => _answeredAt is { } at && time.GetElapsedTime(at) < ResponsiveFor;

    /// <summary>A request is in flight, or the lease allows another. Any thread may read it.</summary>
    public bool CanContinue => Volatile.Read(ref _inFlight) > 0 || gate.IsOpen;

    /// <param name="repeats">Earlier attempts with this body.</param>
    public async ValueTask<PushAnswer> SendAsync(PushBody body, int repeats, CancellationToken cancel)
    {
        await writer.ResumedAsync(cancel);
        await EnterAsync(body.Facts.LineBytes, cancel);
        return Note(body, await ExchangeAsync(body, repeats, cancel));
    }

    /// <summary>Sends requests at the same time, and returns when all have ended, also after a cancellation.</summary>
    /// <returns>The answers of the first requests. A cancellation kept the others from being sent.</returns>
    public async ValueTask<List<PushAnswer>> SendAllAsync(List<PushBody> bodies, CancellationToken cancel)
    {
        await writer.ResumedAsync(cancel);
        var exchanges = new List<Task<Exchange>>();
        try
        {
            foreach (var body in bodies)
            {
                await EnterAsync(body.Facts.LineBytes, cancel);
                exchanges.Add(ExchangeAsync(body, repeats: 0, cancel));
            }
        }
        catch (OperationCanceledException) when (exchanges.Count > 0)
        {
            // The answers of those that have left still count.
        }

        foreach (Task exchange in exchanges)
        {
            await exchange.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        var answers = new List<PushAnswer>();
        var interrupted = new PushAnswer(PushOutcome.Unknown, 0, default, "the request was cancelled");
        foreach (var exchange in exchanges)
            answers.Add(exchange.IsCanceled ? interrupted : Note(bodies[answers.Count], await exchange));
        return answers;
    }

    /// <summary>Returns when the lane is neither paused nor held.</summary>
    public async ValueTask AwaitReleaseAsync(CancellationToken cancel)
    {
        await writer.ResumedAsync(cancel);
        if (endpoint.GetRule(tenant) == TenantRule.Send) return;
        await EnterAsync(0, cancel);
        gate.Leave(0);
    }

    private async ValueTask EnterAsync(int lineBytes, CancellationToken cancel)
    {
        for (var turn = gate.Enter(lineBytes); turn.Wait > TimeSpan.Zero; turn = gate.Enter(lineBytes))
        {
            if (turn.Reason is not null) writer.Progress.Troubled(turn.State, turn.Reason, turn.Wait);
            await writer.DelayAsync(turn.Wait, cancel, default);
        }
    }

    /// <summary>The only step that runs for several requests at a time.</summary>
    private async Task<Exchange> ExchangeAsync(PushBody body, int repeats, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        Interlocked.Increment(ref _inFlight);
        try
        {
            var answer = await (endpoint.Client switch
            {
                IPlainPushClient client when body.Plain.Count > 0 =>
                    client.PushPlainAsync(body.Plain, tenant, cancel, _mayLeave),
                var client when repeats > 0 => client.PushAgainAsync(body.Pieces, tenant, repeats, cancel, _mayLeave),
                var client => client.PushAsync(body.Pieces, tenant, cancel, _mayLeave),
            });
            return new Exchange(answer, time.GetElapsedTime(started));
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
            gate.Leave(body.Facts.LineBytes);
        }
    }

    private PushAnswer Note(PushBody body, Exchange exchange)
    {
        var (answer, elapsed) = exchange;
        metrics.RequestDuration(answer.Status == 0 ? "failed" : answer.Status.ToString(CultureInfo.InvariantCulture))
            .Observe(elapsed.TotalSeconds);
        metrics.RequestSize.Observe(body.Bytes);
        SizeLimit.Note(answer, body.Facts.UncompressedLength, elapsed);
        _answeredAt = answer.Status is > 0 and < 500 ? time.GetTimestamp() : null;
        if (_answeredAt is not null) Latency += (elapsed - Latency) * LatencyWeight;
        if (answer.Status is >= 200 and < 300) gate.Knowledge.ReportsEveryError = answer.CoversAllStreams;
        if (answer.Status != AnswerTable.TooManyRequests) return answer;

        var limit = StreamRateLimit.Read(answer.Detail);
        if (limit is null) return answer;
        gate.Knowledge.NoteRateLimit(limit.Streams, limit.Rate);
        // Loki sends no Retry-After. A retry before its bucket has refilled would again be stored only in part.
        return answer.RetryAfter > TimeSpan.Zero ? answer
            : answer with { RetryAfter = limit.GetRefillTime(body.Facts.UncompressedLength) };
    }

    private sealed record Exchange(PushAnswer Answer, TimeSpan Elapsed);
}
