using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <param name="Elapsed">A reading of a monotonic clock.</param>
/// <param name="Clock">The wall clock, to which the timestamps of entries refer.</param>
internal readonly record struct PushTime(TimeSpan Elapsed, DateTimeOffset Clock);

/// <summary>A state machine that delivers some fragments of a lane, until each entry is stored, unverified or rejected.
/// It returns the next step, and is given that step's result. It does no I/O.</summary>
/// <remarks>Only first attempts run in parallel. Retries, lookups and searches run one at a time.</remarks>
/// <seealso href="ARCHITECTURE.md"/>
internal sealed class Push
{
    private readonly PushContext _context;
    private readonly List<Fragment> _fragments;
    private readonly PushPlan _plan;
    private readonly Queue<PushStep> _steps = new();
    private readonly Queue<AnsweredPart> _answered = new(); // responses to the last parallel requests
    private PushStep.Attempt? _attempt;
    private List<PushPart> _parallel = []; // the parts of the last SendAll
    private List<PushPart> _savedAsBegun = [];
    private Settlement _stuck; // the response for which parts were postponed
    private SaveState _save;
    private LookupMode _lookups;
    private EndpointTestState _endpointTest;
    private StopState _stop;

    /// <param name="doubt">The doubt about those fragments that have no saved progress.</param>
    public Push(
        PushContext context, List<Fragment> fragments, Doubt doubt, Func<Fragment, FragmentProgress?> getProgress,
        PushTime now)
    {
        _context = context;
        _fragments = fragments;
        _plan = new PushPlan(context, Result);
        ApplyAgeLimit(now);

        // Consecutive fragments form a group if all of them are new, or all have saved progress.
        var first = 0;
        while (first < fragments.Count)
        {
            var isNew = getProgress(fragments[first]) is null;
            var end = fragments.FindIndex(first, fragment => (getProgress(fragment) is null) != isNew);
            if (end < 0) end = fragments.Count;
            var group = fragments[first..end];
            if (isNew)
            {
                _plan.Add(group, doubt);
            }
            else
            {
                PushProgress.Restore(group, getProgress, context.Decode, _plan, Result);
                _save = SaveState.Saved;
            }

            first += group.Count;
        }

        IsSplit = _save == SaveState.Saved;
    }

    public PushResult Result { get; } = new();

    /// <summary>Whether the push takes several requests, so that starting over would repeat some that were
    /// answered.</summary>
    public bool IsSplit { get; private set; }

    /// <summary>Whether the push records in the spool which requests it is about to send. After a kill, only those
    /// requests are then in doubt, and not the whole push.</summary>
    public bool SavesProgress => _save != SaveState.Unneeded;

    /// <summary>Whether the queue stores the progress of a stopped push. Otherwise the next push would start
    /// over.</summary>
    public bool IsResumable { get; init; } = true;

    /// <summary>What a stop has to wait for during the step that <see cref="Next"/> returned last.</summary>
    public StopRule StopRule { get; private set; }

    /// <summary>Whether responses have arrived that are not evaluated yet. An interruption would put their parts in
    /// doubt.</summary>
    private bool HasAnswers => _attempt?.Attempts.IsAnswered ?? _answered.Count > 0;

    public PushStep Next(PushTime now)
    {
        if (_stop == StopState.TakenBack) return new PushStep.Stop();
        var step = TakeStep(now);
        if (step is PushStep.Finish) return step;

        var isEvaluating = HasAnswers || step is PushStep.Search { Settled: not null };
        StopRule = ChooseStopRule(isEvaluating || step is PushStep.Search);
        var mayContinue = _stop switch
        {
            StopState.None => true,
            StopState.Requested => isEvaluating || StopRule == StopRule.Requests,
            _ => isEvaluating,
        };
        return mayContinue ? step : new PushStep.Stop();
    }

    public void OnStop(StopState state) => _stop = state;

    /// <summary>Records that a request of the current step is being sent.</summary>
    /// <param name="index">The request's index among the parts of that step.</param>
    public void OnSent(int index)
    {
        var part = _attempt?.Part ?? _parallel[index];
        part.State = PartState.Sent;
    }

    /// <param name="answers">The responses for the first parts of the step, with null for a cancelled request. The
    /// remaining parts were not sent.</param>
    public void OnAnswers(PushStep.SendAll step, IReadOnlyList<PushAnswer?> answers)
    {
        var rejected = new List<AnsweredPart>();
        AnsweredPart? failed = null;
        for (var i = 0; i < answers.Count; i++)
        {
            var part = step.Parts[i];
            if (answers[i] is not PushAnswer answer)
            {
                Requeue(part, mayBeStored: true);
                continue;
            }

            var verdict = _context.Decide(answer).Verdict;
            if (verdict == Verdict.Accepted)
            {
                _answered.Enqueue(new AnsweredPart(part, answer));
            }
            else if (!AnswerTable.IsRetried(verdict))
            {
                rejected.Add(new AnsweredPart(part, answer));
            }
            else
            {
                Requeue(part, AnswerTable.MayBeStored(answer));
                failed ??= new AnsweredPart(part, answer);
            }
        }

        rejected.ForEach(_answered.Enqueue);
        // One of the failed requests backs off for all of them.
        if (failed is not null) _answered.Enqueue(failed);
    }

    /// <param name="missing">The indexes of the missing entries in the step's body; null if the lookup failed.</param>
    public void OnLookup(PushStep.LookUpAll step, int[]? missing)
    {
        var places = missing?.ToHashSet();
        var first = 0;
        for (var i = 0; i < step.Parts.Count; i++)
        {
            var part = step.Parts[i];
            var entries = step.Entries[i];
            part.Doubt = places is null ? Doubt.Unresolved : Doubt.NotFound;
            if (places is null || entries is null) continue;

            // If the endpoint has some of the part's entries, only the others are sent again.
            var absent = Array.FindAll(entries.All, place => places.Contains(first + place));
            if (absent.Length < entries.Count) _plan.Replace(part, absent.Length == 0 ? [] : [[entries.Cut(absent)]]);
            first += entries.Count;
        }
    }

    /// <param name="conclusion">Null if the backend was asked to send the part, and did not.</param>
    public void OnConclusion(PushStep.Search step, Conclusion? conclusion, PushTime now)
    {
        if (conclusion is null)
        {
            BeginAttempts(step.Part, answer: null, now);
            return;
        }

        _lookups = step.Settled?.Verdict == Verdict.TooLarge ? LookupMode.OneByOne : LookupMode.Together;
        _plan.Conclude(step.Part, conclusion);
    }

    /// <summary>Returns the state of each entry, from which a later push of the same fragments continues if this one
    /// ends now.</summary>
    public Dictionary<Fragment, FragmentProgress> GetProgress() =>
        PushProgress.Capture(_fragments, _plan, Result, MayBeStored);

    private static void Requeue(PushPart part, bool mayBeStored)
    {
        part.State = PartState.Queued;
        if (mayBeStored) part.Doubt = Doubt.Open;
    }

    private static bool MayBeStored(PushPart part) =>
        part.Doubt != Doubt.None || part.State is PartState.Sent or PartState.Searching;

    /// <returns>The parts that the step sends. Empty for a wait, and null for a step that does not change which parts
    /// count as being sent, such as a lookup.</returns>
    private static List<PushPart>? ListBegun(PushStep step) => step switch
    {
        PushStep.SendAll all => all.Parts,
        PushStep.Search { Settled: null or { Verdict: Verdict.TooLarge or Verdict.Stuck } } search => [search.Part],
        PushStep.Attempt { Attempts.SendsEntries: true } attempt => [attempt.Part],
        PushStep.Attempt { Attempts.Step: PushStep.Wait } or PushStep.Pace or PushStep.AwaitEndpoint => [],
        _ => null,
    };

    private PushStep TakeStep(PushTime now)
    {
        ApplyAgeLimit(now);
        while (_steps.Count == 0)
        {
            if (_attempt is not null) ContinueAttempt(_attempt);
            else if (_answered.TryDequeue(out var answered)) BeginAttempts(answered.Part, answered.Answer, now);
            else if (_plan.Parts.Count == 0) _steps.Enqueue(new PushStep.Finish());
            else Schedule(_plan.Parts[0], now);
        }

        var begun = ListBegun(_steps.Peek());
        if (begun is not null && NeedsSave(begun))
        {
            _save = SaveState.Saved;
            _savedAsBegun = begun;
            return new PushStep.Save(
                PushProgress.Capture(_fragments, _plan, Result, part => MayBeStored(part) || begun.Contains(part)));
        }

        var step = _steps.Dequeue();
        _endpointTest = step is PushStep.AwaitEndpoint ? EndpointTestState.Done : EndpointTestState.Due;
        if (step is PushStep.SendAll all) _parallel = all.Parts;
        if (step is PushStep.Search search) search.Part.State = PartState.Searching;
        return step;
    }

    private bool NeedsSave(List<PushPart> begun) => _save switch
    {
        SaveState.Unneeded => false,
        SaveState.Unsaved => begun.Count != _plan.Parts.Count || _plan.HasResults,
        _ => !_savedAsBegun.SequenceEqual(begun),
    };

    private StopRule ChooseStopRule(bool isSearching)
    {
        if (!IsSplit && !SavesProgress) return StopRule.Nothing;
        return isSearching || (IsSplit && !IsResumable) ? StopRule.Requests : StopRule.Answers;
    }

    private void ApplyAgeLimit(PushTime now)
    {
        var ageMax = _context.Endpoint.AgeMax;
        if (ageMax > TimeSpan.Zero) _plan.KeptFrom = UnixNanoseconds.Of(now.Clock - ageMax);
    }

    private bool NeedsLookup(PushPart part) =>
        part.Doubt == Doubt.Open && part.State == PartState.Queued && _context.CanLookUp;

    /// <summary>Whether an empty request must test the endpoint first, because a failure would put the part in
    /// doubt.</summary>
    private bool NeedsEndpointTest(PushPart part) =>
        part.Request.AvoidsDoubt && !_context.Link.IsResponsive && _endpointTest == EndpointTestState.Due;

    private void Schedule(PushPart first, PushTime now)
    {
        if (!SavesProgress && _plan.Parts.Any(part => part.Request.IsRepeatHarmful)) _save = SaveState.Unsaved;
        IsSplit |= _plan.Parts.Count > 1 || first.Request.AvoidsDoubt;
        if (first.State == PartState.Postponed)
        {
            // Streams that keep failing are searched together, because a search takes minutes.
            _steps.Enqueue(new PushStep.Search(_plan.JoinFirst(), _stuck with { Rest = null }));
        }
        else if (NeedsEndpointTest(first))
        {
            _steps.Enqueue(new PushStep.AwaitEndpoint());
        }
        else if (_lookups == LookupMode.Together && NeedsLookup(first))
        {
            _steps.Enqueue(PlanLookup());
        }
        else
        {
            ScheduleRequests(first, now);
        }
    }

    private void ScheduleRequests(PushPart first, PushTime now)
    {
        // An endpoint that may be down gets one request at a time, so that a failure leaves few entries in doubt.
        var backend = _context.Backend;
        var maySendInParallel = _context.Link.IsResponsive && _context.Receiver.AllowsParallel;
        var parts = maySendInParallel
            ? _plan.ListParallel(part => !NeedsLookup(part) && !backend.ExpectsRejection(part))
            : [first];
        var wait = backend.Reserve(parts);
        if (wait > TimeSpan.Zero) _steps.Enqueue(new PushStep.Pace(wait));

        if (parts.Count > 1) _steps.Enqueue(new PushStep.SendAll(parts));
        else if (backend.ExpectsRejection(first)) _steps.Enqueue(new PushStep.Search(first, Settled: null));
        else BeginAttempts(first, answer: null, now);
    }

    private PushStep.LookUpAll PlanLookup()
    {
        var parts = new List<PushPart>();
        var bytes = 0L;
        foreach (var part in _plan.Parts.Where(NeedsLookup))
        {
            bytes += part.Request.Bytes;
            if (bytes > ILookup.BytesMax && parts.Count > 0) break;
            parts.Add(part);
        }

        // Count the decoded entries: hosts declare their own counts, and one wrong count must not shift the indexes of
        // other hosts' entries.
        var decoded = parts.ConvertAll(part => _context.Decode(part.Request.Fragments));
        int[] places = [.. Enumerable.Range(0, decoded.Sum(entries => entries?.Count ?? 0))];
        var body = PushBody.Join([.. parts.SelectMany(part => part.Request.Fragments)], isInDoubt: false);
        return new PushStep.LookUpAll(parts, decoded, body with { Places = places });
    }

    private void BeginAttempts(PushPart part, PushAnswer? answer, PushTime now)
    {
        // If another part has already been postponed because it kept getting a 500, give up on this one at its first
        // 500. Otherwise each part would retry for a minute.
        var hasPostponed = _plan.Parts[^1].State == PartState.Postponed;
        var policy = hasPostponed ? part.Retry with { Mode = RetryMode.Probe } : part.Retry;
        var attempts = new RequestAttempts(_context, part.CreateBody(), policy, answer, now.Elapsed);
        _attempt = new PushStep.Attempt(part, attempts);
    }

    private void ContinueAttempt(PushStep.Attempt attempt)
    {
        var (part, attempts) = attempt;
        var settled = attempts.Result;
        part.Doubt = PushPart.Combine(part.Doubt, settled);
        part.State = attempts.IsAnswered ? PartState.Sent : PartState.Queued;
        if (attempts.SendsEntries && _plan.IsStale(part))
        {
            // The request has become stale while it waited, so its remaining entries are composed again.
            _attempt = null;
            _lookups = LookupMode.OneByOne;
            var fragments = part.Request.Fragments;
            part.Retry = part.Retry with { Failures = settled.Failures, IsResumed = true };
            _plan.Replace(part, [settled.Rest is null ? fragments : [_context.Decode(fragments)!.Cut(settled.Rest)]]);
        }
        else if (attempts.Step is not PushStep.Finish)
        {
            _steps.Enqueue(attempt);
        }
        else if (settled.Verdict == Verdict.Stuck && _plan.Parts.Count > 1)
        {
            // A part that keeps failing must not delay the others, so it goes last.
            _attempt = null;
            _lookups = LookupMode.Together;
            _stuck = settled;
            _plan.Postpone(part);
        }
        else
        {
            _attempt = null;
            _steps.Enqueue(new PushStep.Search(part, settled with { IsAbsent = part.Doubt == Doubt.None }));
        }
    }

    private sealed record AnsweredPart(PushPart Part, PushAnswer Answer);
}
