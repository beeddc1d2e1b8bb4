using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki;
using Weir.Routing.Delivery.Writers.Backends.Loki.Composing;
using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Writers.Backends.Prometheus;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Sending;

/// <summary>How a writer shows its state and waits.</summary>
/// <param name="ResumedAsync">Returns when the lane is not paused.</param>
/// <param name="DelayAsync">Waits; an operator can end it early, but not before the last argument has passed.</param>
internal sealed record WriterControls(
    LaneProgress Progress, Func<CancellationToken, ValueTask> ResumedAsync,
    Func<TimeSpan, CancellationToken, TimeSpan, Task> DelayAsync);

/// <summary>Sends one push again and again until the endpoint has decided about it.</summary>
internal sealed class PushSender
{
    // 429 answers in a row after which a push is halved: its size may exceed a burst that the answer does not state.
    private const int ThrottlesBeforeSplit = 8;

    // Only a person can correct this, so the first wait is ten times as long.
    private const int MisconfiguredFactor = 10;

    /// <summary>Longest wait that an endpoint may ask for.</summary>
    private static readonly TimeSpan RetryAfterMax = TimeSpan.FromHours(1);

    /// <summary>How long one entry above a second's rate waits for the burst to fill. It may be above the burst too.
    /// </summary>
    private static readonly TimeSpan BurstWaitMax = TimeSpan.FromMinutes(2);

    private static readonly PushAnswer Unsent = new(PushOutcome.NotSent, 0, default, "");

    private readonly ILaneQueue _queue;
    private readonly LaneKey _lane;
    private readonly WriterContext _context;
    private readonly EndpointSettings _endpoint;
    private readonly string _tenant;
    private readonly FragmentKind _kind;
    private readonly TimeProvider _time;
    private readonly IPushGate _gate;
    private readonly GatewayCheck _gateway;
    private readonly Random _random;
    private readonly WriterControls _writer;
    private readonly Backoff _backoff;
    private readonly Reconciliation _reconciliation;
    private bool _hasLoggedExemplars;

    public PushSender(
        ILaneQueue queue, EndpointSettings endpoint, WriterContext context, IPushGate gate, Random random,
        WriterControls writer)
    {
        var lane = queue.Key;
        (_queue, _lane, _context) = (queue, lane, context);
        _endpoint = endpoint;
        _tenant = lane.Tenant.Length > 0 ? lane.Tenant : endpoint.TenantId;
        _kind = FragmentKinds.Of(lane.Destination);
        _time = context.Time;
        _gate = gate;
        _random = random;
        _writer = writer;
        _backoff = new Backoff(endpoint.BackoffMin, endpoint.BackoffMax);
        _reconciliation = new Reconciliation(lane, endpoint, _tenant, context.LookupEvents, context.Encoders);
        LastAccepted = new LastAccepted(_kind, context.Encoders);
        FailingStreams = new FailingStreamSearch(queue, this, gate, context);
        Metrics = context.LaneEvents.MetricsOf(lane.Destination, endpoint.Host, _tenant);
        Requests = new RequestSender(endpoint, _tenant, gate, writer, Metrics, _time);
        _gateway = new GatewayCheck(Requests, _time);
    }

    /// <summary>That the pushes are sent for.</summary>
    public string Tenant => _tenant;

    public LaneMetrics Metrics { get; }

    public RequestSender Requests { get; }

    public EndpointKnowledge Knowledge => _gate.Knowledge;

    public LastAccepted LastAccepted { get; }

    public FailingStreamSearch FailingStreams { get; }

    /// <summary>Since the lane last acknowledged a push, there was a 500 that single series may have caused.</summary>
    public bool MayHaveFailedSomeSeries { get; set; }

    public bool CanLookUp => _reconciliation.IsOn;

    /// <inheritdoc cref="Reconciliation.OffFor"/>
    public TimeSpan LookupsOffFor => _reconciliation.OffFor;

    /// <summary>When a part of the push is found stored, only the rest is sent again.</summary>
    public ValueTask<Settlement> SettleAsync(PushBody push, Patience patience, CancellationToken cancel) =>
        SettleAsync(push, patience, answered: null, cancel);

    /// <param name="answered">The answer to a first attempt that the caller has made.</param>
    public async ValueTask<Settlement> SettleAsync(
        PushBody push, Patience patience, PushAnswer? answered, CancellationToken cancel)
    {
        if (!TenantChoice.IsSendable(_lane.Tenant))
            return new Settlement(TenantIds.Invalid, 0, TenantIds.DescribeRejection(_lane.Tenant));
        var mayBeSplit = patience.Attempts == Patience.Usual.Attempts; // searches need the answers to their tests
        if (_kind == FragmentKind.RemoteWrite && !patience.IsProbe)
            patience = patience with { Attempts = Patience.Usual.Attempts, Time = Patience.Usual.Time };
        var attempts = new Attempts(push, patience, _time);
        if (answered is null && push.IsInDoubt && CanLookUp && !patience.IsResumed)
            await Task.Delay(_reconciliation.SettleTime, _time, cancel);
        var answer = answered is { } first ? attempts.NoteSent(first) : await PrepareAsync(attempts, cancel);
        while (true)
        {
            if (answer is null && patience.IsOutdated?.Invoke() == true)
                return attempts.End(new(Verdict.Failed), Unsent) with { IsOutdated = true };
            var isTooLarge = attempts.Push.Facts.UncompressedLength > Requests.SizeLimit.Bytes;
            if (answer is null && isTooLarge && mayBeSplit && attempts.Push.CanBeSplit)
                return attempts.End(new(Verdict.TooLarge, DropReason.IngesterError), Unsent);
            answer ??= attempts.NoteSent(await Requests.SendAsync(attempts.Push, attempts.Sent, cancel));
            if (await JudgeAsync(attempts, answer.Value, patience.IsProbe, cancel) is { } settled) return settled;
            if (patience.IsSingleAttempt)
                return attempts.End(Decide(answer.Value), answer.Value) with { IsOutdated = true };
            answer = await PrepareAsync(attempts, cancel);
        }
    }

    /// <summary>Sends empty pushes while the endpoint is down.</summary>
    public async ValueTask AwaitEndpointAsync(CancellationToken cancel)
    {
        if (!TenantChoice.IsSendable(_lane.Tenant)) return;
        for (var failures = 1; _endpoint.RetriesMax == 0 || failures <= _endpoint.RetriesMax; failures++)
        {
            var answer = await Requests.SendAsync(PushBody.Empty, repeats: 0, cancel);
            if (!AnswerTable.IsDown(answer)) return;
            await WaitAsync(PushBody.Empty, LaneState.Retrying, answer, _backoff.Delay(failures, _random), cancel);
        }
    }

    public Decision Decide(in PushAnswer answer)
    {
        var decision = AnswerTable.Decide(_kind, answer, _endpoint.RetryOnRateLimit);
        // The endpoint's own tenant_id can be corrected, unlike a tenant that is stored with the data.
        return decision == TenantIds.Invalid && _lane.Tenant.Length == 0 ? new(Verdict.Misconfigured) : decision;
    }

    /// <summary>Asks the endpoint for the entries of a push.</summary>
    /// <returns>Those that it lacks, as <see cref="PushBody.Places"/>; null when it does not tell.</returns>
    public async ValueTask<int[]?> FindMissingAsync(PushBody push, CancellationToken cancel)
    {
        for (var failures = 1; CanLookUp; failures++)
        {
            var lookup = await LookUpAsync(push, Reconciliation.FailuresMax, cancel);
            if (lookup.Outcome == LookupOutcome.Found) return [];
            if (lookup.Outcome is LookupOutcome.Missing or LookupOutcome.Partly) return (lookup.Rest ?? push).Places;
            if (lookup.IsNotFound) _reconciliation.TurnOff(lookup); // it has just answered a push
            if (!IsServerAway(lookup)) break;
            await WaitAsync(push, LaneState.Retrying, lookup.ToAnswer(), _backoff.Delay(failures, _random), cancel);
        }

        return null;
    }

    /// <summary>Waits, and shows the failure as the lane's state meanwhile.</summary>
    public Task WaitAsync(Settlement failure, TimeSpan delay, CancellationToken cancel)
    {
        var answer = new PushAnswer(PushOutcome.Answered, failure.Status, default, failure.Detail);
        _writer.Progress.Troubled(LaneState.Retrying, AnswerFaults.Create(_lane, answer), delay);
        return _writer.DelayAsync(delay, cancel, delay);
    }

    /// <returns>Null after the wait before the next attempt.</returns>
    private async ValueTask<Settlement?> JudgeAsync(
        Attempts attempts, PushAnswer answer, bool isProbe, CancellationToken cancel)
    {
        var decision = await _gateway.ReviewAsync(Decide(answer), answer, cancel);
        // The check has failed, and the 400 may be Loki's, which stores the valid entries.
        if (decision.Verdict == Verdict.Failed && answer.Status == 400) attempts.NoteDoubt();
        switch (decision.Verdict)
        {
            case Verdict.Throttled:
                return await ThrottleAsync(attempts, answer, cancel) is { } verdict
                    ? attempts.End(decision with { Verdict = verdict }, answer) : null;
            case Verdict.Misconfigured:
                var patient = _backoff with { Min = _backoff.Min * MisconfiguredFactor };
                var delay = patient.Delay(++attempts.Refusals, _random);
                await WaitAsync(attempts.Push, LaneState.Misconfigured, answer, delay, cancel);
                return null;
            case Verdict.Failed when _endpoint.RetriesMax > 0 && attempts.Failures >= _endpoint.RetriesMax:
                return attempts.End(
                    new(Verdict.Refused, DropReason.IngesterError), answer with { Detail = Describe(answer) });
            case Verdict.Failed:
                return await TryAwaitRetryAsync(attempts, answer, isProbe, cancel)
                    ? null : attempts.End(new(Verdict.Stuck, DropReason.ServerError), answer);
            default:
                if (decision.Verdict == Verdict.Accepted && answer.Status >= 400) LogRejectedExemplars(answer);
                Settled(decision, attempts);
                return attempts.End(decision, answer);
        }
    }

    /// <summary>Waits while the lane is paused or held, and looks up a push that may have been stored.</summary>
    /// <returns>Null if the push has to be sent; otherwise the lookup's result as an answer.</returns>
    private async ValueTask<PushAnswer?> PrepareAsync(Attempts attempts, CancellationToken cancel)
    {
        await Requests.AwaitReleaseAsync(cancel);
        if (attempts.Push.IsInDoubt && CanLookUp)
        {
            // After three failures each further attempt asks once.
            var tries = attempts.Lookup.Outcome == LookupOutcome.Failed ? 1 : Reconciliation.FailuresMax;
            var lookup = attempts.Lookup = await LookUpAsync(attempts.Push, tries, cancel);
            if (lookup.Outcome == LookupOutcome.Found)
                return new PushAnswer(PushOutcome.Answered, 204, TimeSpan.Zero, "found stored");
            if (IsServerAway(lookup)) return lookup.ToAnswer();
            if (lookup.Outcome is LookupOutcome.Missing or LookupOutcome.Partly)
                attempts.Push = (lookup.Rest ?? attempts.Push) with { IsInDoubt = false };
        }

        return null;
    }

    /// <summary>A lookup that fails is repeated soon, however long the backoff of the push has become.</summary>
    private async ValueTask<Lookup> LookUpAsync(PushBody push, int tries, CancellationToken cancel)
    {
        while (true)
        {
            var lookup = await _reconciliation.FindAsync(push, cancel);
            if (lookup.Outcome is not (LookupOutcome.Failed or LookupOutcome.Unreachable)
                || IsServerAway(lookup) || --tries == 0) return lookup;
            var delay = _reconciliation.SettleTime;
            _writer.Progress.Troubled(LaneState.Retrying, AnswerFaults.Create(_lane, lookup.ToAnswer()), delay);
            await _writer.DelayAsync(delay, cancel, default);
        }
    }

    /// <summary>A push would fail too, so the lookup is repeated until the server is back.</summary>
    private bool IsServerAway(in Lookup lookup) =>
        lookup.Outcome == LookupOutcome.Unreachable && _endpoint.Lookup!.SharesServer;

    /// <summary>Waits after a failure. Samples and set-aside streams are always retried in order, because a later
    /// sample would make the earlier ones out of order for good.</summary>
    /// <returns>False when the push is stuck, and the caller has to find the cause.</returns>
    private async ValueTask<bool> TryAwaitRetryAsync(
        Attempts attempts, PushAnswer answer, bool isProbe, CancellationToken cancel)
    {
        var isSuspect = AnswerTable.MayBeCausedByData(_kind, answer);
        MayHaveFailedSomeSeries |= isSuspect;
        if (isSuspect && _queue.TryReturnSetAside()) throw new PushAbandonedException();
        if (attempts.Fail(isSuspect ? answer.Detail : null) && !_lane.IsSetAside)
        {
            if (isProbe || _kind == FragmentKind.LokiPush) return false;
            await FailingStreams.RunAsync(attempts.Push, attempts.End(new(Verdict.Stuck), answer), cancel);
        }

        var delay = _lane.IsSetAside ? SetAsideLimits.RetryEvery : _backoff.Delay(attempts.Failures, _random);
        await WaitAsync(attempts.Push, LaneState.Retrying, answer,
            delay > answer.RetryAfter ? delay : answer.RetryAfter, cancel);
        return true;
    }

    /// <summary>Waits after a 429.</summary>
    /// <returns>Null when the same push is to be sent again.</returns>
    private async ValueTask<Verdict?> ThrottleAsync(Attempts attempts, PushAnswer answer, CancellationToken cancel)
    {
        var isOften = ++attempts.Throttles >= ThrottlesBeforeSplit;
        var isLarge = AnswerText.IsAboveRate(answer.Detail);
        var isSplit = attempts.Push.CanBeSplit && (isLarge || isOften);
        if (!isSplit && isLarge && isOften && attempts.Elapsed >= BurstWaitMax) return Verdict.Refused;
        var isAsked = answer.RetryAfter > TimeSpan.Zero;
        if (isAsked || !isSplit)
        {
            await WaitAsync(attempts.Push, LaneState.Throttled, answer,
                isAsked ? answer.RetryAfter : _backoff.Delay(attempts.Throttles, _random), cancel);
        }

        return isSplit ? Verdict.TooLarge : null;
    }

    private async ValueTask WaitAsync(
        PushBody push, LaneState state, PushAnswer answer, TimeSpan delay, CancellationToken cancel)
    {
        // Before that time, a query may not show yet what the endpoint has stored.
        var least = push.IsInDoubt && CanLookUp ? _reconciliation.SettleTime : TimeSpan.Zero;
        delay = delay < least ? least : delay > RetryAfterMax ? RetryAfterMax : delay;
        _writer.Progress.Troubled(state, AnswerFaults.Create(_lane, answer), delay);
        await _writer.DelayAsync(delay, cancel, least);
        Metrics.Retries.Increment();
        Metrics.RetriedEntries?.Add((long)push.Facts.Entries);
    }

    private void Settled(Decision decision, Attempts attempts)
    {
        var body = attempts.Push;
        var isStored = decision.Verdict is Verdict.Accepted or Verdict.Invalid;
        _writer.Progress.Settled(isStored ? body.Bytes : 0);
        if (!isStored) return;
        // It takes pushes and knows no queries: that is no gateway that is still starting.
        if (attempts.Lookup.IsNotFound) _reconciliation.TurnOff(attempts.Lookup);
        Metrics.SentBytes.Add((long)body.Bytes);
        if (decision.Verdict != Verdict.Accepted) return;
        _gate.NoteAccepted();
        LastAccepted.Keep(body);
        Metrics.NewestSent?.Set(body.Facts.TimestampMax / 1e9);
        var age = _time.GetUtcNow() - UnixNanoseconds.ToTime(body.Facts.TimestampMax);
        Metrics.Propagation.Observe(Math.Max(age.TotalSeconds, 0));
    }

    private void LogRejectedExemplars(in PushAnswer answer)
    {
        if (_hasLoggedExemplars) return;
        _hasLoggedExemplars = true;
        _context.Events.Log.Write(LogSeverity.Warn, _lane.Destination,
            "the endpoint stores all samples but rejects some exemplars, which are not kept",
            new("endpoint", _lane.Endpoint), new("tenant", _tenant), new("detail", Describe(answer)));
    }

    private static string Describe(in PushAnswer answer) => LaneErrors.Describe(answer.Status, answer.Detail);

    /// <summary>What has happened to one push so far.</summary>
    private sealed class Attempts(PushBody whole, Patience patience, TimeProvider time)
    {
        private readonly PushBody _whole = whole;
        private readonly long _startedAt = time.GetTimestamp();
        private string? _error; // of the 500s in a row
        private int _errors;
        private long _errorsSince;
        private bool _wasInDoubt = whole.IsInDoubt;

        /// <summary>The part that was not found stored.</summary>
        public PushBody Push { get; set; } = whole;

        /// <summary>The last one.</summary>
        public Lookup Lookup { get; set; } = patience.IsResumed ? new(LookupOutcome.Failed) : default;

        public int Sent { get; private set; } = patience.Failures;

        public int Failures { get; private set; } = patience.Failures;

        public int Throttles { get; set; }

        public int Refusals { get; set; }

        public TimeSpan Elapsed => time.GetElapsedTime(_startedAt);

        public PushAnswer NoteSent(in PushAnswer answer)
        {
            Sent++;
            if (AnswerTable.MayBeStored(answer)) NoteDoubt();
            return RemoteWriteAnswers.Check(answer, Push.Facts.Entries);
        }

        public void NoteDoubt()
        {
            Push = Push with { IsInDoubt = true };
            _wasInDoubt = true;
        }

        /// <param name="error">The text of a failure that the data may have caused; otherwise null.</param>
        /// <returns>Whether the patience has ended.</returns>
        public bool Fail(string? error)
        {
            Failures++;
            if (error is null || error != _error) (_error, _errors, _errorsSince) = (error, 0, time.GetTimestamp());
            return error is not null && ++_errors >= patience.Attempts
                && time.GetElapsedTime(_errorsSince) >= patience.Time;
        }

        public Settlement End(Decision decision, in PushAnswer answer) => new(decision, answer.Status, answer.Detail)
        {
            Rest = ReferenceEquals(Push.Pieces, _whole.Pieces) ? null : Push.Places,
            IsInDoubt = Push.IsInDoubt,
            WasInDoubt = _wasInDoubt,
            Failures = Failures,
        };
    }
}
