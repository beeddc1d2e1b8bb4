using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The retry rules: a state machine that sends one request until the endpoint has decided about it. If a
/// lookup finds a part of it stored, only the rest is sent again. No I/O.</summary>
/// <remarks>Its state is the <see cref="Step"/> that it waits for. Times are readings of a monotonic clock.</remarks>
internal sealed class RequestAttempts
{
    // Consecutive 429s after which a push is halved, because it may exceed a burst limit that the response omits.
    private const int ThrottlesBeforeSplit = 8;

    // A misconfiguration needs an operator, so the first backoff is ten times as long.
    private const int MisconfiguredFactor = 10;

    private const int ErrorsBeforeStuck = 4;

    /// <summary>How long the same 500 must last before a request counts as stuck. It is longer than an ingester's
    /// restart, during which some streams fail and others do not.</summary>
    private static readonly TimeSpan StuckAfter = TimeSpan.FromMinutes(1);

    /// <summary>The longest wait that an endpoint may ask for.</summary>
    private static readonly TimeSpan RetryAfterMax = TimeSpan.FromHours(1);

    /// <summary>How long a single entry that exceeds one second's rate limit is retried while the burst refills. It may
    /// exceed the burst too.</summary>
    private static readonly TimeSpan BurstWaitMax = TimeSpan.FromMinutes(2);

    private static readonly PushAnswer Unsent = new(PushOutcome.NotSent, 0, default, "");
    private static readonly PushAnswer FoundStored = new(PushOutcome.Answered, 204, default, "found stored");

    private readonly PushContext _context;
    private readonly PushBody _whole;
    private readonly RetryPolicy _policy;
    private readonly TimeSpan _startedAt;
    private readonly Queue<PushStep> _steps = new();
    private PushBody _body; // the entries that were not found stored
    private PushAnswer _answer = Unsent;
    private Decision _decision = new(Verdict.Failed);
    private Lookup _lookup;
    private bool _wasInDoubt;
    private bool _hasTestedReceiver; // an invalid test request was sent since the last wait
    private TestPurpose _test;
    private int _sent;
    private int _failures;
    private int _throttles;
    private int _refusals;
    private ErrorStreak? _streak;

    /// <param name="answer">The response to a first attempt that was sent in parallel with other requests; null if
    /// there was none.</param>
    public RequestAttempts(PushContext context, PushBody body, RetryPolicy policy, PushAnswer? answer, TimeSpan now)
    {
        _context = context;
        _whole = body;
        _body = body;
        _policy = policy;
        _startedAt = now;
        _wasInDoubt = body.IsInDoubt;
        _sent = policy.Failures;
        _failures = policy.Failures;
        if (policy.IsResumed) _lookup = new Lookup(LookupOutcome.Failed);

        var tenant = context.Lane.Tenant;
        if (!TenantChoice.IsSendable(tenant))
        {
            _answer = Unsent with { Detail = TenantIds.DescribeRejection(tenant) };
            Finish(TenantIds.Invalid);
        }
        else if (answer is not null) Receive(answer.Value, now);
        else
        {
            if (NeedsLookup && !policy.IsResumed) _steps.Enqueue(new PushStep.Pace(context.Backend.Lookup!.SettleTime));
            _steps.Enqueue(new PushStep.AwaitRelease());
        }
    }

    /// <summary>Why a request without entries is sent.</summary>
    private enum TestPurpose : byte
    {
        /// <summary>Does a gateway give the same error to every request?</summary>
        Gateway,

        /// <summary>Has a 2xx response come from a real receiver, and not from another site?</summary>
        Receiver,

        /// <summary>Does a URL that has accepted invalid requests still do so?</summary>
        Hold,
    }

    public PushStep Step => _steps.Peek();

    /// <summary>Whether the next step sends the entries, and not a test.</summary>
    public bool SendsEntries => Step is PushStep.Send send && ReferenceEquals(send.Body, _body);

    /// <summary>Whether the endpoint has given its final response, so that no further attempt is planned.</summary>
    public bool IsAnswered => !AnswerTable.IsRetried(_decision.Verdict);

    /// <summary>The outcome so far. It is final at <see cref="PushStep.Finish"/>.</summary>
    public Settlement Result => new(_decision, _answer.Status, _answer.Detail)
    {
        Rest = ReferenceEquals(_body.Pieces, _whole.Pieces) ? null : _body.Places,
        IsInDoubt = _body.IsInDoubt,
        WasInDoubt = _wasInDoubt,
        LongDetail = _answer.LongDetail,
        Failures = _failures,
    };

    private bool NeedsLookup => _body.IsInDoubt && _context.CanLookUp;

    /// <summary>Ends a step that has no result.</summary>
    public void OnDone()
    {
        if (_steps.Dequeue() is not PushStep.AwaitRelease) return;
        if (_context.Receiver.IsHeld) SendTest(TestPurpose.Hold);
        else if (NeedsLookup) _steps.Enqueue(new PushStep.LookUp(_body, _lookup.Outcome == LookupOutcome.Failed));
        else Send();
    }

    /// <summary>Records that the backoff was cut short because the endpoint seems to have recovered. The next attempt
    /// then does not count as a further retry.</summary>
    public void OnWoken()
    {
        if (_decision.Verdict == Verdict.Failed) _failures--;
        else if (_decision.Verdict == Verdict.Misconfigured) _refusals--;
    }

    public void OnLookup(Lookup lookup, TimeSpan now)
    {
        _steps.Dequeue();
        _lookup = lookup;
        if (lookup.Outcome == LookupOutcome.Found || lookup.IsServerDown)
        {
            _answer = lookup.IsServerDown ? lookup.ToAnswer() : FoundStored;
            Apply(_context.Decide(_answer), now);
            return;
        }

        if (lookup.Outcome is LookupOutcome.Missing or LookupOutcome.Partly)
            _body = (lookup.Rest ?? _body) with { IsInDoubt = false };
        Send();
    }

    public void OnAnswer(PushAnswer answer, TimeSpan now)
    {
        var isAboutEntries = SendsEntries;
        _steps.Dequeue();
        if (isAboutEntries) Receive(answer, now);
        else if (_test == TestPurpose.Receiver) ReceiveTest(answer, now);
        else if (_test == TestPurpose.Hold) ReceiveHoldTest(answer, now);
        else ReceiveGatewayTest(answer, now);
    }

    private void ReceiveGatewayTest(PushAnswer empty, TimeSpan now)
    {
        var decision = _context.Gateway.Review(_decision, _answer, empty, now);
        // If the empty test push failed too, the entries are in doubt: the server may have stored the valid ones.
        if (decision.Verdict == Verdict.Failed) NoteDoubt();
        Apply(decision, now);
    }

    private void Send()
    {
        // Do not split the probe of a search: it needs a response, whatever its size.
        var mayBeSplit = _policy.Mode == RetryMode.UntilStuck && _body.CanBeSplit;
        if (mayBeSplit && _body.Facts.UncompressedLength > _context.Link.BytesMax)
        {
            _answer = Unsent;
            Finish(new Decision(Verdict.TooLarge, DropReason.IngesterError));
        }
        else _steps.Enqueue(new PushStep.Send(_body, _sent));
    }

    private void Receive(PushAnswer answer, TimeSpan now)
    {
        _sent++;
        _answer = answer;
        if (answer.IsUntested)
        {
            // Test the URL with an invalid request. Meanwhile the entries count as answered, so if the writer stops
            // during the test, they are in doubt.
            _decision = _context.Backend.Decide(answer);
            SendTest(TestPurpose.Receiver);
            return;
        }

        _decision = _context.Decide(answer);
        if (AnswerTable.MayBeStored(answer)) NoteDoubt();
        if (answer.IsUnusual && !_hasTestedReceiver) SendTest(TestPurpose.Receiver);
        else if (_context.Gateway.IsNeeded(_decision, answer, now)) SendTest(TestPurpose.Gateway);
        else Apply(_decision, now);
    }

    private void SendTest(TestPurpose purpose)
    {
        _test = purpose;
        var body = purpose == TestPurpose.Gateway ? PushBody.Empty : PushBody.Undecodable;
        _steps.Enqueue(new PushStep.Send(body, Repeats: 0));
    }

    /// <summary>Handles the response to an invalid test request, at a URL that has accepted such requests before. If
    /// the URL no longer gives that suspicious success, the entries are sent, and their response shows what has
    /// changed.</summary>
    private void ReceiveHoldTest(PushAnswer test, TimeSpan now)
    {
        if (test.Shape is null || test.Status == SuccessRules.NoContent) Send();
        else Hold(test, now);
    }

    private void Hold(PushAnswer success, TimeSpan now)
    {
        _answer = _context.Receiver.Hold(success);
        Apply(_context.Decide(_answer), now);
    }

    private void ReceiveTest(PushAnswer test, TimeSpan now)
    {
        _hasTestedReceiver = true;
        switch (_context.Receiver.NoteTest(_answer, test, now))
        {
            case ReceiverTest.Incomplete:
                SendTest(TestPurpose.Receiver);
                break;
            case ReceiverTest.Passed:
                // Send the entries again: another site may have answered them, just before the receiver returned.
                Send();
                break;
            case ReceiverTest.Failed when _answer.IsUntested:
                NoteDoubt();
                Hold(_answer, now);
                break;
            default:
                Apply(_decision, now);
                break;
        }
    }

    private void Apply(Decision decision, TimeSpan now)
    {
        _decision = decision;
        var retriesMax = _context.Endpoint.RetriesMax;
        switch (decision.Verdict)
        {
            case Verdict.Throttled:
                Throttle(now);
                break;
            case Verdict.Misconfigured:
                var slow = _context.Backoff with { Min = _context.Backoff.Min * MisconfiguredFactor };
                Retry(LaneState.Misconfigured, slow.Delay(++_refusals, _context.Random));
                break;
            case Verdict.Failed when retriesMax > 0 && _failures >= retriesMax:
                _answer = _answer with { Detail = LaneErrors.Describe(_answer.Status, _answer.Detail) };
                Finish(new Decision(Verdict.Refused, DropReason.RetriesExhausted));
                break;
            case Verdict.Failed:
                Fail(now);
                break;
            default:
                _steps.Enqueue(new PushStep.Report(_body, Result, _lookup));
                Finish(decision);
                break;
        }
    }

    private void Throttle(TimeSpan now)
    {
        var isOften = ++_throttles >= ThrottlesBeforeSplit;
        var isLarge = AnswerText.IsAboveRate(_answer.Detail);
        var asked = _answer.RetryAfter;
        if (_body.CanBeSplit && (isLarge || isOften))
        {
            if (asked > TimeSpan.Zero) Wait(LaneState.Throttled, asked);
            Finish(_decision with { Verdict = Verdict.TooLarge });
        }
        else if (isLarge && isOften && now - _startedAt >= BurstWaitMax)
            Finish(_decision with { Verdict = Verdict.Refused });
        else if (asked > TimeSpan.Zero) Retry(LaneState.Throttled, asked);
        else Retry(LaneState.Throttled, _context.Backoff.Delay(_throttles, _context.Random));
    }

    private void Fail(TimeSpan now)
    {
        _failures++;
        var rule = _context.Backend.ServerErrors;
        var isSetAside = _context.Lane.IsSetAside;
        if (rule == ServerErrorRule.Retry || !AnswerTable.MayBeCausedByData(_answer)) _streak = null;
        else
        {
            var isStuck = CountError(now) && !isSetAside;
            var isProbe = _policy.Mode == RetryMode.Probe;
            var searchesStreams = isStuck && !isProbe && rule == ServerErrorRule.RetryInOrder;
            _steps.Enqueue(new PushStep.SetAside(_body, searchesStreams ? Result : null));
            if (isStuck && !searchesStreams && (isProbe || _policy.Mode == RetryMode.UntilStuck))
            {
                Finish(new Decision(Verdict.Stuck, DropReason.ServerError));
                return;
            }
        }

        var delay = isSetAside ? SetAsideLimits.RetryEvery : _context.Backoff.Delay(_failures, _context.Random);
        Retry(LaneState.Retrying, delay > _answer.RetryAfter ? delay : _answer.RetryAfter);
    }

    /// <returns>Whether the same 500 has lasted long enough to suspect the entries.</returns>
    private bool CountError(TimeSpan now)
    {
        _streak = _streak?.Text == _answer.Detail
            ? _streak with { Count = _streak.Count + 1 } : new ErrorStreak(_answer.Detail, Count: 1, now);
        return _policy.Mode == RetryMode.Probe
            || (_streak.Count >= ErrorsBeforeStuck && now - _streak.Since >= StuckAfter);
    }

    private void Retry(LaneState state, TimeSpan delay)
    {
        _hasTestedReceiver = false;
        Wait(state, delay);
        if (_policy.Mode == RetryMode.Once) Finish(_decision);
        else _steps.Enqueue(new PushStep.AwaitRelease());
    }

    private void Wait(LaneState state, TimeSpan delay)
    {
        // If a lookup follows, wait at least until a query can show what the endpoint has stored.
        var least = NeedsLookup ? _context.Backend.Lookup!.SettleTime : TimeSpan.Zero;
        var duration = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, least.Ticks, RetryAfterMax.Ticks));
        _steps.Enqueue(new PushStep.Wait(duration, _answer, state)
        {
            Least = least, Retried = _body,
            IsFirstFailure = state == LaneState.Retrying && _failures == 1 && !_context.Lane.IsSetAside,
        });
    }

    private void NoteDoubt()
    {
        _body = _body with { IsInDoubt = true };
        _wasInDoubt = true;
    }

    private void Finish(Decision decision)
    {
        _decision = decision;
        _steps.Enqueue(new PushStep.Finish());
    }

    /// <summary>A run of consecutive 500 responses with the same text.</summary>
    private sealed record ErrorStreak(string Text, int Count, TimeSpan Since);
}
