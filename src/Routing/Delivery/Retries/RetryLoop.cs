using System.Collections.Concurrent;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

/// <summary>Carries out the next steps that <see cref="LetterRules"/> gives the dead letters of this node. It sleeps
/// while no letter has one.</summary>
/// <remarks>Each <see cref="LetterGroup"/> has at most one retry in its lane. The next one follows when the lane has
/// settled it, and the rejections in between show whether it has succeeded.</remarks>
/// <param name="tryReadmit">Gives a lane's tenant a place within <c>max_tenants</c>, if there is one.</param>
/// <seealso href="docs/reference/dead-letters.md"/>
internal sealed class RetryLoop(
    ISpool spool, LaneSet lanes, LetterResender resender, DeliveryContext context, Func<LaneKey, bool> tryReadmit)
{
    /// <summary>The most new streams in one retry at the stream limit. Without read access, Loki gets each in its own
    /// request.</summary>
    private const int NewStreamsMax = 32;

    private const int LookupsMax = 8;

    /// <summary>The most groups that take a step in one pass.</summary>
    private const int StepsMax = 16;

    private static readonly TimeSpan PassEvery = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan PollEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookupWaitMax = TimeSpan.FromHours(1);

    private readonly LetterIndex _index = new(spool, context.Time);
    private readonly LetterLookups _lookups = new(spool, lanes, context);
    private readonly StreamQuotas _quotas = new(spool, context.Committer, lanes.AcceptedStreams);
    private readonly ConcurrentQueue<NewLetter> _rejections = new();
    private readonly Signal _changed = new();
    private Dictionary<(string Destination, string Endpoint), long>? _lastDeliveries; // of this pass
    private volatile IReadOnlyList<GroupStatus> _status = [];
    private volatile bool _hasGroups;
    private volatile bool _hasFlights;
    private int _areLettersStale;
    private int _areEndpointsNew;

    /// <summary>The groups whose letters need no operator, as of the last pass.</summary>
    public IReadOnlyList<GroupStatus> Status => _status;

    private DateTimeOffset Now => context.Time.GetUtcNow();

    /// <summary>Call it for each new dead letter, on any thread.</summary>
    public void Note(DeadLetter letter)
    {
        // Unconfirmed lines at the stream limit show that limit too.
        var judged = letter.Reason == DropReason.Unconfirmed ? LetterRules.AsAbsent(letter) : letter;
        var cause = LetterRules.Decide(judged).Cause;
        if (_hasGroups && letter.State != LetterState.Copy)
        {
            var streams = _hasFlights ? LetterStreams.List(letter) : [];
            _rejections.Enqueue(new NewLetter(letter.Lane.Whole, cause, letter.Facts, streams));
        }

        _changed.Set();
    }

    /// <summary>Call it when letters were changed or removed outside this loop.</summary>
    public void NoteLettersChanged()
    {
        Volatile.Write(ref _areLettersStale, 1);
        _changed.Set();
    }

    /// <summary>Call it when an endpoint has got another URL, or an operator has accepted one.</summary>
    public void NoteEndpointsChanged()
    {
        Volatile.Write(ref _areEndpointsNew, 1);
        if (_hasGroups) _changed.Set();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        var usage = spool.Usage;
        var wait = usage.DeadLetters + usage.Copies > 0 ? PassEvery : Timeout.InfiniteTimeSpan;
        while (true)
        {
            // Let the rejections of one push arrive together.
            var isWoken = await _changed.WaitAsync(wait, context.Time, cancel);
            if (isWoken) await Task.Delay(PassEvery, context.Time, cancel);
            try
            {
                await RunPassAsync(cancel);
                wait = _index.Groups.Count == 0 ? Timeout.InfiniteTimeSpan : _index.Groups.Min(GetWait);
            }
            catch (IOException)
            {
                // The committer and the lanes report a disk that fails or is full.
                Volatile.Write(ref _areLettersStale, 1);
                wait = LetterRules.WaitMin;
            }

            _hasFlights = _index.Groups.Any(group => group.Flight is not null);
            _status = [.. _index.Groups.Select(GroupStatus.Create).OfType<GroupStatus>()];
        }
    }

    private async ValueTask RunPassAsync(CancellationToken cancel)
    {
        // 1. Find the retries that their lanes have settled. All their rejections have been announced by then.
        // 2. Read the new letters, and let the rejections close their groups.
        // 3. Take the next step of each group that is due.
        var settled = _index.Groups.Where(IsSettled).ToList();
        await context.Committer.RunBetweenCommitsAsync(() => default, cancel, afterAcknowledgements: true);
        await _index.RefreshAsync(Interlocked.Exchange(ref _areLettersStale, 0) == 1, cancel);
        _hasGroups = _index.Groups.Count > 0;
        _lastDeliveries = null;
        _quotas.Expire(Now);

        var areEndpointsNew = Interlocked.Exchange(ref _areEndpointsNew, 0) == 1;
        foreach (var group in _index.Groups)
        {
            group.Targets = resender.FindTargets(group.Key.Lane);
            group.CheckClock(Now);
            if (areEndpointsNew && group.Key.Step is LetterStep.AwaitReceiver or LetterStep.LookUp)
                group.PauseUntil(Now);
        }

        ApplyRejections();
        settled.ForEach(Land);
        var due = _index.Groups.Where(group => group is { Count: > 0, Flight: null } && group.DueAt <= Now);
        foreach (var group in due.OrderBy(group => group.DueAt).Take(StepsMax).ToList()) await StepAsync(group, cancel);
        _index.RemoveEmptyGroups();
    }

    private TimeSpan GetWait(LetterGroup group)
    {
        var wait = group.Flight is null ? group.DueAt - Now : (Now - group.Flight.StartedAt) / 4;
        var longest = group.Flight is null ? LetterRules.WaitMax : PollEvery;
        return TimeSpan.FromTicks(Math.Clamp(wait.Ticks, PassEvery.Ticks, longest.Ticks));
    }

    /// <summary>The lanes that a group's retries go through. Set-aside lanes have their own schedule.</summary>
    private IEnumerable<Lane> ListLanes(LetterGroup group) =>
        group.Targets.SelectMany(lanes.ListGroup).Where(lane => !lane.Key.IsSetAside);

    private bool IsSettled(LetterGroup group) =>
        group.Flight is not null && ListLanes(group).All(lane => lane.SettledTo >= group.Flight.LastId);

    private void ApplyRejections()
    {
        if (_rejections.IsEmpty) return;
        var groups = _index.Groups.SelectMany(group => group.Targets.Select(lane => (Lane: lane, Group: group)))
            .ToLookup(pair => pair.Lane, pair => pair.Group);
        while (_rejections.TryDequeue(out var letter))
        {
            foreach (var group in groups[letter.Lane])
            {
                group.Flight?.Note(letter, group.Key.Cause);
                if (letter.Cause != group.Key.Cause) continue;
                group.RejectedAt = context.Time.GetTimestamp();

                // Live data has met the stream limit, so it needs every place that becomes free.
                if (letter.Cause != RetryCause.StreamLimit || !group.IsOpen) continue;
                group.Close(Now);
                group.Flight?.Fail();
            }
        }
    }

    private void Land(LetterGroup group)
    {
        var flight = group.Flight!;
        var key = group.Key;
        if (key.Cause == RetryCause.StreamLimit)
            _quotas.Add(key.Lane, flight.Streams.Except(flight.RejectedStreams), Now);
        context.LookupEvents.EntriesRetried(key.Lane.Destination, key.Cause, flight.Entries - flight.RejectedEntries);
        group.Land(Now, isLiveWaiting: ListLanes(group).Any(lane => !lane.IsEmpty));
    }

    private async ValueTask StepAsync(LetterGroup group, CancellationToken cancel)
    {
        if (group.Key.Step == LetterStep.AwaitReceiver) await ExpireCopiesAsync(group, cancel);
        if (group.Count == 0) return;
        if (group.Targets.Length == 0)
        {
            group.PauseUntil(Now + LetterRules.WaitMin);
            return;
        }

        if (group.Key.Step != LetterStep.LookUp && !IsReady(group))
        {
            group.PauseUntil(Now + PollEvery);
            return;
        }

        switch (group.Key.Step)
        {
            case LetterStep.LookUp:
                await LookUpAsync(group, cancel);
                break;
            case LetterStep.Probe:
                await ProbeOrFollowAsync(group, cancel);
                break;
            case LetterStep.AwaitReceiver:
                await ReviewCopiesAsync(group, cancel);
                break;
            case LetterStep.AwaitSuccess when !IsEndpointBack(group):
            case LetterStep.AwaitPlace when !tryReadmit(group.Key.Lane):
                group.PauseUntil(Now + PollEvery);
                break;
            default:
                await SendAsync(group, group.ChoosePortion(Now), takesStream: null, cancel);
                break;
        }
    }

    /// <summary>Whether the lanes can take a retry. It would only wait in a lane that is paused or failing.</summary>
    private bool IsReady(LetterGroup group)
    {
        if (group.Targets.Any(lane => context.Pauses.IsPaused(LanePauses.IdOf(lane)))) return false;

        // An endpoint accepts the samples of a series only in order, so old ones must not get between new ones.
        var hasSamples = FragmentKinds.Of(group.Key.Lane.Destination) == FragmentKind.RemoteWrite;
        return group.Targets.SelectMany(lanes.ReadGroup).Where(lane => !lane.Key.IsSetAside).All(lane =>
            !hasSamples && lane.Runner?.Status.State is LaneState.Idle or LaneState.Sending or LaneState.Throttled);
    }

    private bool IsEndpointBack(LetterGroup group)
    {
        _lastDeliveries ??= lanes.ListLastDeliveries();
        group.IsOpen = group.Targets.Any(lane =>
            _lastDeliveries.GetValueOrDefault((lane.Destination, lane.Endpoint), long.MinValue) > group.RejectedAt);

        // A node without new data makes no push that could succeed.
        return group.IsOpen || context.Time.GetElapsedTime(group.RejectedAt) >= LetterRules.WaitMax;
    }

    private async ValueTask ProbeOrFollowAsync(LetterGroup group, CancellationToken cancel)
    {
        var lane = group.Key.Lane;
        var isAtLimit = group.Key.Cause == RetryCause.StreamLimit;
        var room = isAtLimit ? Math.Min(_quotas.MeasureRoom(lane), NewStreamsMax) : int.MaxValue;
        if (room <= 0)
        {
            group.Close(Now);
            group.PauseUntil(_quotas.GetEnd(lane));
            return;
        }

        var portion = group.IsOpen ? group.ChoosePortion(Now) : [group.ChooseProbe()];
        if (portion.Count == 0)
        {
            group.Close(Now);
            return;
        }

        var taken = new HashSet<int>();
        var isProbe = !group.IsOpen;
        await SendAsync(group, portion, isProbe || isAtLimit ? TakesStream : null, cancel);

        bool TakesStream(int stream)
        {
            if (taken.Contains(stream) || (!isProbe && _quotas.IsCreated(lane, stream))) return true;
            return taken.Count < (isProbe ? 1 : room) && taken.Add(stream);
        }
    }

    private async ValueTask LookUpAsync(LetterGroup group, CancellationToken cancel)
    {
        foreach (var letter in group.Letters.TakeWhile(letter => letter.NotBefore <= Now).Take(LookupsMax).ToList())
        {
            var stored = await spool.FindDeadLetterAsync(letter.Id, cancel);
            var outcome = stored is null
                ? LetterLookup.Emptied : await _lookups.LookUpAsync(stored, group.Targets[0], cancel);
            await _index.RereadAsync([letter.Id], cancel);

            // A letter is looked up again whenever its age has doubled.
            var age = Now - (stored?.Letter.At ?? Now);
            _index.Postpone(letter.Id, Now + TimeSpan.FromTicks(
                Math.Clamp(age.Ticks, LetterRules.WaitMin.Ticks, LookupWaitMax.Ticks)));
            group.IsUnanswered = outcome == LetterLookup.Unanswered;
            if (!group.IsUnanswered) continue;

            group.PauseUntil(Now + LetterRules.WaitMin);
            break;
        }

        await _index.RefreshAsync(isStale: false, cancel);
    }

    private async ValueTask ExpireCopiesAsync(LetterGroup group, CancellationToken cancel)
    {
        // Delete them in steps of a minute, because each deletion is a commit.
        var expiredTo = Now - LetterRules.CopyKeptFor;
        if (group.Letters.First().NotBefore > expiredTo - TimeSpan.FromMinutes(1)) return;
        await DeleteCopiesAsync(group.Letters.TakeWhile(copy => copy.NotBefore <= expiredTo), cancel);
    }

    private async ValueTask DeleteCopiesAsync(IEnumerable<PendingLetter> copies, CancellationToken cancel)
    {
        await spool.DiscardDeadLettersAsync([.. copies.Select(copy => copy.Id)], cancel);
        await _index.RefreshAsync(isStale: false, cancel);
    }

    private async ValueTask ReviewCopiesAsync(LetterGroup group, CancellationToken cancel)
    {
        var target = group.Targets[0];
        var verdict = await lanes.JudgeCopiesAsync(target, group.Key.AcceptedBy, cancel);
        group.IsOpen = verdict == CopyVerdict.Send;
        if (verdict == CopyVerdict.Free) await DeleteCopiesAsync(group.Letters, cancel);
        if (!group.IsOpen)
        {
            group.PauseUntil(Now + LetterRules.WaitMin);
            return;
        }

        // The push looks the copies up. But it assumes that they were just sent, and so that old lines may be hidden.
        var portion = group.ChoosePortion(Now);
        var visibleFrom = UnixNanoseconds.Of(Now - LokiVisibility.IngesterWindow + LetterRules.WaitMax);
        foreach (var copy in portion.Where(copy => copy.Facts.TimestampMin < visibleFrom))
        {
            var stored = await spool.FindDeadLetterAsync(copy.Id, cancel);
            var outcome = stored is null ? LetterLookup.Emptied : await _lookups.LookUpAsync(stored, target, cancel);
            if (outcome == LetterLookup.Unanswered) break;
        }

        await SendAsync(group, portion, takesStream: null, cancel);
    }

    private async ValueTask SendAsync(
        LetterGroup group, List<PendingLetter> portion, Func<int, bool>? takesStream, CancellationToken cancel)
    {
        var ids = portion.ConvertAll(letter => letter.Id);
        var flight = new Flight(Now);
        _hasFlights = true;
        try
        {
            var resend = new Resend(ids) { TakesStream = takesStream, IncludesCopies = true, Stored = flight.Add };
            await resender.ResendAsync(resend, cancel);
        }
        finally
        {
            if (flight.Entries > 0) group.Flight = flight;
        }

        await _index.RereadAsync(ids, cancel);

        // Nothing was sent if the letters are gone, or their files are.
        if (flight.Entries > 0) return;
        foreach (var id in ids) _index.Postpone(id, Now + LookupWaitMax);
    }
}
