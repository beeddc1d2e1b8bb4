using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>The callbacks through which a push shows its writer's state and waits.</summary>
/// <param name="ResumedAsync">Returns when the lane is not paused.</param>
/// <param name="DelayAsync">Waits for a delay. An operator can end it early, but not before the time in the last
/// argument has passed.</param>
internal sealed record PushingControls(
    LaneProgress Progress, Func<CancellationToken, ValueTask> ResumedAsync,
    Func<TimeSpan, CancellationToken, TimeSpan, Task> DelayAsync);

/// <summary>Does the I/O that the pushes of one lane ask for, on a node, a writer or a RabbitMQ consumer.</summary>
internal sealed class PushDriver : IPushPort
{
    private readonly ILaneQueue _queue;
    private readonly PushingControls _writer;
    private readonly TimeProvider _time;
    private readonly long _createdAt;
    private readonly RequestSender _requests;
    private readonly PushContext _context;
    private readonly FailingStreamSearch _failingStreams;
    private bool _isTakenBack; // the queue has the fragments of the current push again
    private volatile StopRule _stopRule;

    public PushDriver(
        BackendContext lane, IPushGate gate, PushingControls writer,
        Func<BackendContext, IPushPort, IBackend> createBackend)
    {
        _queue = lane.Queue;
        _writer = writer;
        _time = lane.Time;
        _createdAt = _time.GetTimestamp();
        Backend = createBackend(lane, this);
        _requests = new RequestSender(lane, Backend, gate, writer);
        _failingStreams = new FailingStreamSearch(lane, Backend, this, gate);
        _context = new PushContext
        {
            Lane = lane.Lane, Endpoint = lane.Endpoint, Backend = Backend, Link = _requests, Decode = lane.Decode,
            Random = lane.Random,
        };
    }

    public IBackend Backend { get; }

    public IEndpointLink Link => _requests;

    public LaneMetrics Metrics => _requests.Metrics;

    /// <summary>Whether the current push may keep sending requests after a stop. Safe to read from any
    /// thread.</summary>
    public bool OutlastsStop => _stopRule == StopRule.Requests;

    /// <inheritdoc cref="ReceiverCheck.IsUnverified"/>
    public bool IsUnverified => _context.Receiver.IsUnverified;

    private PushTime Now => new(_time.GetElapsedTime(_createdAt), _time.GetUtcNow());

    /// <summary>Runs one push. If it does not finish, the queue gets its progress.</summary>
    /// <returns>Null if the queue has taken the fragments back, to leave a set-aside stream out.</returns>
    public async ValueTask<PushResult?> RunAsync(List<Fragment> fragments, bool isInDoubt, CancellationToken stop)
    {
        Backend.BeginPush(fragments);
        var push = new Push(_context, fragments, isInDoubt ? Doubt.Open : Doubt.None, _queue.GetProgress, Now)
        {
            IsResumable = _queue.KeepsProgress,
        };
        using var grace = new StopGrace(IsFinishing, _time, stop);
        try
        {
            var last = await RunStepsAsync(push, stop, grace.Token);
            Backend.ConcludePush(push.Result);
            if (last is PushStep.Finish) return push.Result;

            // Also keep the progress of an unsplit push if the age of entries matters to the backend. By the next
            // start, the entries can be so old that Loki rejects a repeat of them and a query cannot show them, so they
            // should not be in doubt needlessly.
            if (push.IsSplit || Backend.LateAfter is not null) _queue.NoteProgress(push.GetProgress());
            stop.ThrowIfCancellationRequested();
            return null;
        }
        finally
        {
            _isTakenBack = false;
            _stopRule = StopRule.Nothing;
            _failingStreams.KeepAnswered(null);
        }
    }

    public async ValueTask<Settlement> SettleAsync(PushBody body, RetryPolicy policy, CancellationToken cancel)
    {
        var attempts = new RequestAttempts(_context, body, policy, answer: null, Now.Elapsed);
        while (attempts.Step is not PushStep.Finish)
        {
            await RunAttemptStepAsync(attempts, onSent: null, cancel);
            EndSearchIfTakenBack();
        }

        return attempts.Result;
    }

    public async ValueTask WaitAsync(PushStep.Wait wait, CancellationToken cancel)
    {
        var fault = AnswerFaults.Create(_queue.Key, wait.Cause).With(LaneErrors.FirstFailure, wait.IsFirstFailure);
        _writer.Progress.Troubled(wait.State, fault, wait.Duration);
        await _requests.Backoff.WaitAsync(wait, cancel);
        if (wait.Retried is null) return;
        Metrics.Retries.Increment();
        Metrics.RetriedEntries?.Add((long)wait.Retried.Facts.Entries);
    }

    public async ValueTask SetAsideAsync(StuckPart stuck, CancellationToken cancel)
    {
        _isTakenBack = await _failingStreams.TrySetAsideAsync(stuck, cancel);
        EndSearchIfTakenBack();
    }

    /// <summary>Cancels the running search if the push's fragments were returned to the queue, to set a stream aside.
    /// Unlike a <see cref="Push"/>, a search is not a state machine but an async method, so only an exception can end
    /// it.</summary>
    private void EndSearchIfTakenBack()
    {
        if (_isTakenBack) throw new OperationCanceledException();
    }

    /// <returns>The last step: Finish or Stop.</returns>
    private async ValueTask<PushStep> RunStepsAsync(Push push, CancellationToken stop, CancellationToken overdue)
    {
        // The push decides, and this loop does the I/O:
        // 1. Tell the push whether it has to stop. After a request, it may still finish; once overdue, it may not.
        // 2. Ask it for the next step, such as a request, a lookup or a wait.
        // 3. Carry out the step, and report the result to the push.
        while (true)
        {
            if (_isTakenBack) push.OnStop(StopState.TakenBack);
            else if (overdue.IsCancellationRequested) push.OnStop(StopState.Overdue);
            else if (stop.IsCancellationRequested) push.OnStop(StopState.Requested);

            var step = push.Next(Now);
            if (step is PushStep.Finish or PushStep.Stop) return step;
            _stopRule = push.StopRule;
            try
            {
                await RunStepAsync(push, step, overdue);
            }
            catch (OperationCanceledException) when (overdue.IsCancellationRequested || _isTakenBack)
            {
                return new PushStep.Stop(); // the step has no result, so the push cannot continue
            }
        }
    }

    private bool IsFinishing() => _stopRule switch
    {
        StopRule.Answers => _requests.ExpectsAnswer,
        StopRule.Requests => _writer.Progress.IsProgressing && _requests.CanContinue,
        _ => false,
    };

    private async ValueTask RunStepAsync(Push push, PushStep step, CancellationToken cancel)
    {
        switch (step)
        {
            case PushStep.Attempt attempt:
                await RunAttemptStepAsync(attempt.Attempts, push.OnSent, cancel);
                break;
            case PushStep.SendAll all:
                var bodies = all.Parts.ConvertAll(part => part.CreateBody());
                var answers = await _requests.SendAllAsync(bodies, push.OnSent, cancel);
                push.OnAnswers(all, answers.ConvertAll(
                    answer => answer is null ? answer : _context.Review(answer.Value, Now.Elapsed, isParallel: true)));
                break;
            case PushStep.LookUpAll lookUp:
                var missing = await Backend.Lookup!.FindMissingAsync(lookUp.Body, cancel);
                push.OnLookup(lookUp, missing);
                break;
            case PushStep.Search search:
                var conclusion = await SearchAsync(push, search, cancel);
                push.OnConclusion(search, conclusion, Now);
                break;
            case PushStep.Save save:
                _queue.NoteProgress(save.Progress);
                await _queue.FlushProgressAsync(cancel);
                break;
            case PushStep.AwaitEndpoint:
                await AwaitEndpointAsync(cancel);
                break;
            case PushStep.Pace pace:
                await Task.Delay(pace.Duration, _time, cancel);
                break;
        }
    }

    private async ValueTask RunAttemptStepAsync(RequestAttempts attempts, Action<int>? onSent, CancellationToken cancel)
    {
        switch (attempts.Step)
        {
            case PushStep.Send send:
                var answer = await _requests.SendAsync(send.Body, send.Repeats, onSent, cancel);
                attempts.OnAnswer(send.Body.IsTest ? answer : _context.Review(answer, Now.Elapsed), Now.Elapsed);
                return;
            case PushStep.LookUp lookUp:
                var found = await Backend.Lookup!.FindAsync(lookUp.Body, lookUp.HasFailed, cancel);
                attempts.OnLookup(found, Now.Elapsed);
                return;
            case PushStep.AwaitRelease:
                await _requests.AwaitReleaseAsync(cancel);
                break;
            case PushStep.Pace pace:
                await Task.Delay(pace.Duration, _time, cancel);
                break;
            case PushStep.Wait wait:
                await WaitAsync(wait, cancel);
                if (_requests.Backoff.WasWoken) attempts.OnWoken();
                break;
            case PushStep.SetAside setAside:
                _isTakenBack = _queue.TryReturnSetAside();
                if (_isTakenBack) break;
                var stuck = _failingStreams.FindDue(setAside);
                if (stuck is not null) _isTakenBack = await _failingStreams.TrySetAsideAsync(stuck, cancel);
                break;
            case PushStep.Report report:
                _requests.Report(report);
                break;
        }

        attempts.OnDone();
    }

    private async ValueTask<Conclusion?> SearchAsync(Push push, PushStep.Search search, CancellationToken cancel)
    {
        var (part, settled) = search;
        var conclusion = settled is null
            ? await Backend.SendApartAsync(part, cancel)
            : await Backend.ConcludeAsync(part, settled.Value, cancel);
        if (push.IsSplit && conclusion?.Resent.Count == 0) _failingStreams.KeepAnswered(part.Request.Fragments[^1]);
        return conclusion;
    }

    private async ValueTask AwaitEndpointAsync(CancellationToken cancel)
    {
        if (!TenantChoice.IsSendable(_queue.Key.Tenant)) return;
        var retriesMax = _context.Endpoint.RetriesMax;
        for (var failures = 1; retriesMax == 0 || failures <= retriesMax; failures++)
        {
            var answer = await _requests.SendAsync(PushBody.Empty, repeats: 0, onSent: null, cancel);
            if (!AnswerTable.IsDown(answer)) return;
            var delay = _context.Backoff.Delay(failures, _context.Random);
            var wait = new PushStep.Wait(delay, answer) { Retried = PushBody.Empty, IsFirstFailure = failures == 1 };
            await WaitAsync(wait, cancel);
        }
    }
}
