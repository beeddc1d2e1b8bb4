using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki;
using Weir.Routing.Delivery.Writers.Backends.Prometheus;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Searching;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>Sends the fragments of a lane, one push at a time and in order, until each entry is proven stored or is a
/// dead letter.</summary>
/// <remarks>A push to Loki goes through a <see cref="LineDelivery"/>. Another one that is not accepted goes to an
/// <see cref="EntrySearch"/>.</remarks>
/// <seealso href="docs/reference/answers.md"/>
internal sealed class LaneWriter : LaneRunner
{
    // A lane counts lines, an endpoint also labels and metadata. Loki takes 4 MiB, with a level added to each entry.
    private const long RequestBytesMax = 2 * 1024 * 1024;

    // After a kill, later samples at the endpoint are the sign that earlier ones were stored. So they must not get
    // there before a dead letter of the earlier ones is durable, which takes a group commit of 100 ms.
    private static readonly TimeSpan LetterCommitTime = TimeSpan.FromMilliseconds(250);

    private readonly ILaneQueue _lane;
    private readonly EndpointSettings _endpoint;
    private readonly WriterContext _context;
    private readonly FragmentKind _kind;
    private readonly PushSender _sender;
    private readonly RefusalMemory _memory;
    private readonly PushResult _result;
    private readonly LineDelivery? _lines; // null unless the endpoint is Loki
    private readonly HashSet<Fragment> _old = []; // of the current push: too old to be sent

    public LaneWriter(
        ILaneQueue lane, EndpointSettings endpoint, WriterContext context, IPushGate gate, Random random)
        : base("writer", lane, endpoint, endpoint.BatchBytes, context)
    {
        _lane = lane;
        _endpoint = endpoint;
        _context = context;
        _kind = FragmentKinds.Of(lane.Key.Destination);
        _sender = new PushSender(
            lane, endpoint, context, gate, random, new WriterControls(Progress, ResumedAsync, DelayAsync));
        _memory = new RefusalMemory(context.Time);
        _result = new PushResult(lane, endpoint, _sender.Tenant, context);
        if (_kind == FragmentKind.LokiPush) _lines = new LineDelivery(endpoint, _sender, _memory, _result, context);
    }

    public override LaneStatus Status =>
        _lane.Refusals.AddTo(base.Status) with { LookupsOffFor = _sender.LookupsOffFor };

    /// <inheritdoc cref="LineDelivery.IsSplit"/>
    public bool IsSplit => _lines is { IsSplit: true };

    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        Progress.Sending(InFlight.Count);
        var resumed = _lines?.Resume(InFlight) ?? [];
        _result.Reset(resumed);
        _old.Clear();
        AddDamagedLetter();
        var fragments = InFlight.FindAll(PushBody.IsWhole);
        try
        {
            await DeliverAsync(fragments.FindAll(fragment => !resumed.Contains(fragment)), IsInDoubt, cancel);
            if (_lines is not null)
            {
                using var grace = new StopGrace(IsFinishing, _context.Time, cancel);
                await _lines.SendAsync(fragments, grace.Token);
            }
        }
        catch (PushAbandonedException)
        {
            Progress.Settled(bytes: 0);
            InFlight.Clear();
            return;
        }

        Acknowledge();
        NextLineBytesMax = Math.Min(_endpoint.BatchBytes, _sender.Requests.SizeLimit.Bytes);
        if (_result.Letters.Count > 0 && _kind == FragmentKind.RemoteWrite)
            await Task.Delay(LetterCommitTime, _context.Time, cancel);
    }

    private async ValueTask DeliverAsync(List<Fragment> fragments, bool isInDoubt, CancellationToken cancel)
    {
        var agesAt = _endpoint.AgeMax > TimeSpan.Zero ? DropOld(fragments) : null;
        if (fragments.Count == 0) return;
        var body = PushBody.Join(fragments, isInDoubt);
        if (fragments.Count > 1 && IsTooLarge(body.Facts))
        {
            await DeliverHalvesAsync(fragments, isInDoubt, cancel);
            return;
        }

        if (_lines is not null)
        {
            _lines.Add(fragments, isInDoubt);
            return;
        }

        _memory.Resends.Earn(body.Facts.Entries);
        if (_kind == FragmentKind.RemoteWrite && !isInDoubt && _memory.ExpectsRefusals
            && Decode(fragments) is { } samples
            && await new SampleSearch(samples, _sender, _memory, IsInDoubt).TrySendApartAsync(cancel))
        {
            Conclude(samples);
            return;
        }

        var patience = Patience.Usual with { IsOutdated = () => _context.Time.GetUtcNow() > agesAt };
        var settled = await _sender.SettleAsync(body, patience, cancel);
        if (settled.Verdict == Verdict.Accepted) return;
        // The first half of stored samples would be out of order, which only a search of the whole can explain.
        var canBeHalved = fragments.Count > 1 && !(settled.IsInDoubt && _kind == FragmentKind.RemoteWrite);
        if (settled.IsOutdated) await DeliverAsync(fragments, settled.IsInDoubt, cancel);
        else if (canBeHalved && settled is { Verdict: Verdict.TooLarge, Rest: null })
            await DeliverHalvesAsync(fragments, settled.IsInDoubt, cancel);
        else if (settled is not { Verdict: Verdict.Refused, Rest: null } && Decode(fragments) is { } entries)
        {
            await SearchOf(entries).RunAsync(settled, cancel);
            Conclude(entries);
        }
        else
            foreach (var fragment in fragments) _result.AddDeadLetter(fragment, settled);
    }

    private async ValueTask DeliverHalvesAsync(List<Fragment> fragments, bool isInDoubt, CancellationToken cancel)
    {
        var half = fragments.Count / 2;
        await DeliverAsync(fragments[..half], isInDoubt, cancel);
        await DeliverAsync(fragments[half..], isInDoubt, cancel);
    }

    private bool IsFinishing() => IsSplit && IsProgressing && _sender.Requests.CanContinue;

    private bool IsTooLarge(in FragmentFacts facts) => facts.Entries > _endpoint.EntriesMax
        || facts.UncompressedLength > Math.Max(RequestBytesMax, 2L * _endpoint.BatchBytes);

    private PushEntries? Decode(List<Fragment> fragments) => PushEntries.Read(_kind, fragments, _context.Encoders);

    private EntrySearch SearchOf(PushEntries entries) => _kind switch
    {
        FragmentKind.RemoteWrite => new SampleSearch(entries, _sender, _memory, isRetaken: IsInDoubt),
        _ => new EntrySearch(entries, _sender, _memory),
    };

    /// <returns>When the first of those that stay is too old.</returns>
    private DateTimeOffset? DropOld(List<Fragment> fragments)
    {
        var keptFrom = UnixNanoseconds.Of(_context.Time.GetUtcNow() - _endpoint.AgeMax);
        foreach (var fragment in fragments)
        {
            if (fragment.Facts.TimestampMax >= keptFrom) continue;
            _old.Add(fragment);
            _context.LaneEvents.EntriesDropped(_lane.Key.Destination, _endpoint.Host, _sender.Tenant,
                DropReason.TooOld, fragment.Facts.Entries, fragment.Facts.LineBytes);
        }

        fragments.RemoveAll(_old.Contains);
        return fragments.Count == 0 ? null
            : UnixNanoseconds.ToTime(fragments.Min(fragment => fragment.Facts.TimestampMax)) + _endpoint.AgeMax;
    }

    private void AddDamagedLetter()
    {
        foreach (var fragment in InFlight)
        {
            if (PushBody.IsWhole(fragment)) continue;
            _result.AddDeadLetter(fragment, new Settlement(
                new(Verdict.Refused, DropReason.Damaged), 0, $"fragment {fragment.Id} is damaged"));
        }
    }

    private void Conclude(PushEntries entries)
    {
        foreach (var (part, account, why) in entries.GetRefused())
            _result.AddDeadLetter(part.Pieces[0], part.Facts, account, why);
    }

    private void Acknowledge()
    {
        _sender.MayHaveFailedSomeSeries = false;
        var entries = 0;
        foreach (var fragment in InFlight) entries += fragment.Facts.Entries;
        foreach (var fragment in _old) entries -= fragment.Facts.Entries;
        foreach (var letter in _result.Letters) entries -= letter.Facts.Entries;
        _sender.Metrics.SentEntries.Add((long)entries);
        if (entries > 0) _context.Events.Delivered();
        if (_result.Unverified.Count > 0)
        {
            _context.LookupEvents.EntriesUnverified(_lane.Key.Destination, _endpoint.Host, _sender.Tenant,
                _result.Unverified.Sum(one => (long)one.Lines), _sender.Knowledge.HasRejections);
        }

        _lane.Acknowledge(InFlight, [.. _result.Letters],
            fragment => _old.Contains(fragment) ? LedgerOutcome.DroppedPrefix + DropReason.TooOld : null,
            _result.Unverified);
        InFlight.Clear();
    }
}
