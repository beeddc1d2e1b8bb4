using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>Delivers the fragments of a lane to its endpoint, one <see cref="Push"/> at a time and in order, and
/// enters each result in the queue, the metrics and the log.</summary>
internal sealed class LanePusher : LaneRunner
{
    private readonly BackendContext _lane;
    private readonly PushDriver _driver;
    private readonly LateLineRule _late;

    private LanePusher(BackendContext lane, IPushGate gate)
        : base("writer", lane.Queue, lane.Endpoint, lane.Endpoint.BatchBytes, lane.Writer)
    {
        _lane = lane;
        var controls = new PushingControls(Progress, ResumedAsync, DelayAsync);
        _driver = new PushDriver(lane, gate, controls, BackendList.Create);
        _late = new LateLineRule(lane.Time);
        NextTake = GetTakeLimit();
    }

    public override LaneStatus Status => _lane.Queue.Refusals.AddTo(base.Status) with
    {
        LookupsOffFor = _lane.Endpoint.GetLookup(_lane.Tenant)?.OffFor ?? TimeSpan.Zero,
        NewestSent = _driver.Metrics.NewestSent,
    };

    /// <inheritdoc cref="PushDriver.OutlastsStop"/>
    public bool OutlastsStop => _driver.OutlastsStop;

    /// <summary>Creates the pusher of any queue, with the backend of its endpoint.</summary>
    public static LanePusher Create(
        ILaneQueue queue, EndpointSettings endpoint, PushingContext context, IPushGate gate, Random random) =>
        new(new BackendContext(queue, endpoint, gate.Shared, context, random), gate);

    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        Progress.Sending(InFlight.Count);
        var result = await _driver.RunAsync(InFlight.FindAll(PushBody.IsWhole), IsInDoubt, cancel);
        if (result is null)
        {
            // The queue has taken the fragments back, to leave out a stream that was set aside.
            Progress.Settled(bytes: 0);
            InFlight.Clear();
            return;
        }

        foreach (var damaged in InFlight.Where(fragment => !PushBody.IsWhole(fragment)))
            result.Rejected.Add(new(damaged, new(DropReason.Damaged, 0, $"fragment {damaged.Id} is damaged")));

        var pause = _driver.Backend.EndPush(result);
        Acknowledge(result);
        NextTake = GetTakeLimit();
        if (pause > TimeSpan.Zero) await Task.Delay(pause, _lane.Time, cancel);
    }

    private TakeLimit GetTakeLimit()
    {
        var batchBytes = Math.Min(_lane.Endpoint.BatchBytes, _driver.Link.BytesMax);
        return _late.CreateLimit(batchBytes, _driver.Backend.LateAfter, (long)batchBytes * LateLineRule.Batches);
    }

    private void Acknowledge(PushResult result)
    {
        var letters = result.Rejected.ConvertAll(AddDeadLetter);
        foreach (var expired in result.Expired) CountDropped(DropReason.TooOld, expired.Facts);

        var sent = InFlight.Sum(fragment => result.Expired.Contains(fragment) ? 0L : fragment.Facts.Entries)
            - letters.Sum(letter => letter.Facts.Entries);
        _driver.Metrics.SentEntries.Add(sent);
        if (sent > 0) _lane.Writer.Events.Delivered();

        var isUnverified = _driver.IsUnverified;
        if (isUnverified) NoteUnverified(sent - result.Unverified.Sum(origin => (long)origin.Entries));
        var unverified = isUnverified
            ? ListAccepted(result, letters)
            : result.Unverified.ConvertAll(origin => new UnverifiedLines(origin.Fragment.Account, origin.Entries));
        _lane.Queue.Acknowledge(InFlight, letters,
            fragment => result.Expired.Contains(fragment) ? LedgerOutcome.DroppedPrefix + DropReason.TooOld : null,
            unverified);
        InFlight.Clear();
    }

    /// <summary>Counts lines as unverified that were sent to a URL that accepts any request. The warning about the URL
    /// ends when the URL is corrected, but it stays unknown whether these lines were stored.</summary>
    /// <param name="lines">The number of lines, without those that the backend has already reported as
    /// unverified.</param>
    private void NoteUnverified(long lines)
    {
        if (lines <= 0 || FragmentKinds.Of(_lane.Lane.Destination) != FragmentKind.LokiPush) return;
        _lane.Writer.LookupEvents.EntriesUnverified(
            _lane.Lane.Destination, _lane.Endpoint.Host, _lane.Tenant, lines, hasRejections: false);
    }

    private List<UnverifiedLines> ListAccepted(PushResult result, List<DeadLetter> letters)
    {
        var rejected = letters.ToLookup(letter => letter.Account, letter => letter.Facts.Entries);
        var sent = InFlight.Except(result.Expired)
            .GroupBy(fragment => fragment.Account, fragment => fragment.Facts.Entries);
        var url = FragmentKinds.Of(_lane.Lane.Destination) == FragmentKind.LokiPush ? _lane.Endpoint.Url!.Mark : "";
        return
        [
            .. sent.Select(account =>
                new UnverifiedLines(account.Key, account.Sum() - rejected[account.Key].Sum()) { AcceptedBy = url }),
        ];
    }

    private DeadLetter AddDeadLetter(RejectedEntries rejected)
    {
        var (reason, status, detail) = rejected.Why;
        var facts = rejected.Entries.Facts;
        // Alloy's alerts and dashboards know used-up retries under this reason.
        CountDropped(reason == DropReason.RetriesExhausted ? DropReason.IngesterError : reason, facts);
        _lane.Writer.Refusals.Add(_lane.Lane, reason, status, detail, facts.Entries);

        var key = _lane.Lane with { Endpoint = _lane.Endpoint.Name };
        var body = rejected.Entries.Body.ToArray(); // the letter outlives the fragment's rented memory
        var letter = new DeadLetter(key, facts, body, reason, status, detail, _lane.Time.GetUtcNow())
        {
            Account = ComposedFragment.ListOrigins(rejected.Entries)[0].Fragment.Account,
            IsInDoubt = rejected.Why.IsInDoubt,
        };
        _lane.Queue.Refusals.Add(letter);
        return letter;
    }

    private void CountDropped(string reason, in FragmentFacts facts) => _lane.Writer.LaneEvents.EntriesDropped(
        _lane.Lane.Destination, _lane.Endpoint.Host, _lane.Tenant, reason, facts.Entries, facts.LineBytes);
}
