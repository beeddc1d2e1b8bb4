using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Appends batches to the open fragment. Seals it when it is full or has waited long enough.</summary>
/// <remarks>After a quiet period, an entry waits only <see cref="GatherWait"/>. While lines keep arriving, fragments
/// are sealed <c>batch_wait</c> apart. A large fragment waits only a fraction of that, because a longer wait would not
/// make pushes cheaper. The fragment after a large one is also sealed sooner, so that the last lines of a burst are not
/// delayed.</remarks>
internal sealed class BuilderBehavior : IBehavior<BuilderMessage>
{
    /// <summary>Most uncompressed bytes of a fragment. A single larger entry gets a fragment of its own.</summary>
    public const int FragmentBytesMax = 1024 * 1024;

    /// <summary>Longest line that is sent: 8 MiB, 32 times Loki's default. A longer one
    /// becomes a dead letter.</summary>
    public const int LineBytesMax = 8 * 1024 * 1024;

    /// <summary>How long a fragment stays open after a quiet period, or when a sender waits for the commit. Lines that
    /// arrive in this time share the fragment and its commit.</summary>
    public static readonly TimeSpan GatherWait = TimeSpan.FromMilliseconds(20);

    // A fragment with this many uncompressed bytes is large: per byte, its push costs little more than that of a full
    // one. So it is sealed after a tenth of batch_wait, and the fragment after it after four tenths.
    private const int LargeBytes = 256 * 1024;
    private const double LargeWaitPart = 0.1;
    private const double AfterLargeWaitPart = 0.4;

    // AlignGap changes only gaps of at least this many ReadTick intervals, so that it shortens a gap by a quarter at
    // most.
    private const int AlignedTicksMin = 4;

    private readonly FragmentKey _key;
    private readonly string _source;
    private readonly string _endpoint;
    private readonly bool _isSurplus;
    private readonly EndpointChoice? _choice;
    private readonly bool _keepsEndpoints;
    private readonly Destination _destination;
    private readonly DeliveryContext _context;
    private readonly OpenFragment _open = new();
    private readonly StreamGroups _groups = new();
    // The streams of the open fragment. Tracked only if their number is limited.
    private readonly HashSet<LabelSet> _streams = [];
    private readonly ITimer _timer;
    private readonly ReadTick _tick;
    private long _openedAt;
    private long? _sealedAt;
    private bool _isAfterLarge; // the fragment sealed last was large
    private long? _awaitedAt; // when a sender began to wait for the open fragment
    // The inputs from which the timer's due time was computed.
    private (bool IsLarge, long? AwaitedAt, DestinationLimits Limits)? _timedFor;

    public BuilderBehavior(BuilderKey key, Destination destination, DeliveryContext context, Action onTimer)
    {
        (_key, _source, _endpoint) = key;
        _isSurplus = key.IsSurplus;
        _choice = key.Choice;
        _keepsEndpoints = key.KeepsEndpoints;
        _destination = destination;
        _context = context;
        _tick = ReadTick.For(context.Time);
        _timer = context.Time.CreateTimer(_ => onTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public async ValueTask HandleAsync(BuilderMessage message, CancellationToken cancel)
    {
        // A message has a batch, a request to seal, or neither if it is the timer's tick.
        // 1. Append the batch, which seals each fragment that becomes full.
        // 2. Seal the open fragment if the committer asks for it.
        // 3. Seal it if its time is up, or else set the timer.
        if (message.Batch is { } batch) await AppendAsync(batch, message.ReadAhead, cancel);
        if (message.Sealed is { } done)
        {
            try
            {
                await SealAsync(cancel);
            }
            finally
            {
                done.TrySetResult();
            }
        }

        if (_open.IsEmpty) return;
        var left = GetTimeLeft();
        if (left <= TimeSpan.Zero) await SealAsync(cancel);
        else SetTimer(left); // the fragment may now be due earlier
    }

    /// <summary>Appends a small batch and takes ownership of it, if the whole batch fits into the open fragment. Never
    /// waits.</summary>
    /// <returns>False if the batch was not appended. The caller then still owns it.</returns>
    public bool TryAppend(LogBatch batch)
    {
        var limits = _destination.Limits;
        if (limits.StreamsMax > 0) return false;
        var grouped = GroupEntries(batch, 0, limits);
        if (grouped < batch.Count || _groups.Entries == 0) return false;
        if (_open.IsEmpty) Open(limits);
        else if (!Fits(limits, _groups.BytesMax, _groups.LineBytes, _groups.Entries)) return false;
        batch.Checkpoint?.MarkSent();
        _open.Append(_groups, batch, _context.Encoders);
        NoteAwaited(batch);
        batch.Dispose();
        if (_timedFor != (IsLarge, _awaitedAt, limits)) SetTimer(GetTimeLeft());
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _open.Abandon(); // empty after an orderly stop, which seals first
    }

    private IReadOnlyList<string> Endpoints
    {
        get
        {
            if (_endpoint.Length > 0) return [_endpoint];
            if (_choice is null) return _destination.Limits.Endpoints;
            return _choice.Endpoints.Count > 0 ? _choice.Endpoints : [LaneKey.Unrouted];
        }
    }

    private bool IsLarge => _open.BytesUsed >= LargeBytes;

    /// <summary>Returns the time until the open fragment must be sealed.</summary>
    private TimeSpan GetTimeLeft()
    {
        var limits = _destination.Limits;
        var time = _context.Time;
        var waitPart = 1.0;
        if (IsLarge) waitPart = LargeWaitPart;
        else if (_isAfterLarge) waitPart = AfterLargeWaitPart;
        var wait = limits.BatchWait * waitPart;
        var gather = GatherWait < wait ? GatherWait : wait;
        var left = gather - time.GetElapsedTime(_awaitedAt ?? _openedAt);
        // Two fragments are normally sealed at least "wait" apart. That minimum gap does not apply to the first
        // fragment, or while a sender waits for the commit.
        if (_awaitedAt is not null || _sealedAt is null) return left;
        var sealedAt = _sealedAt.Value;
        var leftOfGap = AlignGap(wait, sealedAt) - time.GetElapsedTime(sealedAt);
        return leftOfGap > left ? leftOfGap : left;
    }

    /// <summary>Shortens the minimum gap between two fragments so that it ends just after a <see cref="ReadTick"/>, at
    /// which the node wakes its paused readers together. Their lines arrive at ticks, so waiting until shortly before
    /// the next tick would add latency but no lines. The gap is unchanged while these readers have no data.</summary>
    private TimeSpan AlignGap(TimeSpan gap, long sealedAt)
    {
        if (gap < AlignedTicksMin * ReadTick.Interval || _tick.IsQuiet) return gap;
        var start = _context.Time.GetElapsedTime(0, sealedAt);
        return ReadTick.RoundDown(start + gap - GatherWait) + GatherWait - start;
    }

    private async ValueTask AppendAsync(IBatch batch, ByteGate? readAhead, CancellationToken cancel)
    {
        var charge = Destination.ChargeOf(batch);
        var done = false;
        try
        {
            if (batch is EncodedPart part)
            {
                await AppendPartAsync(part, cancel);
            }
            else
            {
                var isSplit = await AppendEntriesAsync((LogBatch)batch, cancel);
                // The parts of one batch become durable together, so the last part should not wait for more lines.
                if (isSplit) await SealAsync(cancel);
            }

            NoteAwaited(batch);
            done = true;
        }
        finally
        {
            _destination.Gate.Exit(charge);
            readAhead?.Exit(charge);
            if (done) batch.Dispose();
            else FanOut.Abandon(batch);
        }
    }

    private async ValueTask AppendPartAsync(EncodedPart part, CancellationToken cancel)
    {
        var limits = _destination.Limits;
        var facts = part.Facts;
        if (!_open.IsEmpty && !Fits(limits, facts.UncompressedLength, facts.LineBytes, facts.Entries))
            await SealAsync(cancel);
        if (_open.IsEmpty) Open(limits);
        _open.Append(part, _key, _context.Encoders);
    }

    /// <summary>Appends the entries of a batch.</summary>
    /// <returns>Whether the batch is spread over several fragments.</returns>
    private async ValueTask<bool> AppendEntriesAsync(LogBatch batch, CancellationToken cancel)
    {
        var isSplit = false;
        var next = 0;
        while (next < batch.Count)
        {
            var limits = _destination.Limits;
            next = GroupEntries(batch, next, limits);
            isSplit |= next < batch.Count;
            if (!_open.IsEmpty && !Fits(limits, _groups.BytesMax, _groups.LineBytes, _groups.Entries))
                await SealAsync(cancel);
            if (_open.IsEmpty && _groups.Entries > 0) Open(limits);
            _open.Append(_groups, batch, _context.Encoders);
        }

        return isSplit;
    }

    /// <summary>Groups entries from <paramref name="next"/> on, as many as fit into one fragment.</summary>
    /// <returns>The first entry that did not fit.</returns>
    private int GroupEntries(LogBatch batch, int next, DestinationLimits limits)
    {
        _groups.Begin(batch);
        var limited = 0;
        var limitedBytes = 0L;
        var entries = batch.Entries;
        for (; next < entries.Length; next++)
        {
            ref var entry = ref entries[next];
            if (entry.LineLength > LineBytesMax)
            {
                DeadLetterLongLine(batch, next);
                continue;
            }

            if (limits.StreamsMax > 0 && !_streams.Contains(entry.Labels))
            {
                if (_streams.Count >= limits.StreamsMax)
                {
                    limited++;
                    limitedBytes += entry.LineLength;
                    continue;
                }

                _streams.Add(entry.Labels);
            }

            if (!_groups.TryAdd(next, entry, FragmentBytesMax, limits.BatchBytes)) break;
        }

        _destination.Drop(batch, _key.Tenant, DropReason.StreamLimited, limited, limitedBytes, hasArrived: true);
        return next;
    }

    private bool Fits(DestinationLimits limits, int bytes, int lineBytes, int entries) =>
        _open.BytesUsed + bytes <= FragmentBytesMax
        && _open.LineBytes + lineBytes <= limits.BatchBytes
        && (long)_open.Entries + entries <= limits.EntriesMax;

    private void Open(DestinationLimits limits)
    {
        _streams.Clear();
        if (limits.StreamsMax > 0) _groups.AddStreamsTo(_streams);
        _openedAt = _context.Time.GetTimestamp();
        _timedFor = null;
    }

    private void NoteAwaited(IBatch batch)
    {
        if (batch.Checkpoint is { IsAwaited: true } && !_open.IsEmpty) _awaitedAt ??= _context.Time.GetTimestamp();
    }

    /// <remarks>Timers have millisecond resolution. Rounding up keeps a short remaining time from becoming
    /// zero.</remarks>
    private void SetTimer(TimeSpan left)
    {
        _timedFor = (IsLarge, _awaitedAt, _destination.Limits);
        var milliseconds = Math.Max(0, Math.Ceiling(left.TotalMilliseconds));
        _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }

    private async ValueTask SealAsync(CancellationToken cancel)
    {
        _streams.Clear();
        _awaitedAt = null;
        if (_open.IsEmpty) return;
        _sealedAt = _context.Time.GetTimestamp();
        _isAfterLarge = IsLarge;
        var pending = _open.Seal(_key, _source, Endpoints, _context.Encoders);
        pending.Fragment.RoutedBy = _choice?.Routes.Text ?? "";
        pending.Fragment.KeepsEndpoints = _keepsEndpoints;
        if (_isSurplus)
        {
            pending.Fragment.IsSurplus = true;
            // Count them under one name, because a series for each surplus tenant would never be removed.
            var facts = pending.Fragment.Facts;
            _destination.Dropped(
                TenantChoice.Overflow, DropReason.TooManyTenants, facts.Entries, facts.LineBytes, _endpoint);
        }

        try
        {
            await _context.Committer.SubmitAsync(pending, cancel);
        }
        catch (OperationCanceledException)
        {
            pending.Abandon();
            throw;
        }
    }

    /// <summary>Turns a line that is too long into a dead letter for each endpoint. The letters are committed before
    /// the line's position.</summary>
    private void DeadLetterLongLine(LogBatch batch, int index)
    {
        var alone = new StreamGroups();
        alone.Begin(batch);
        alone.TryAdd(index, batch[index], int.MaxValue, int.MaxValue);
        var fragment = new OpenFragment();
        fragment.Append(alone, batch, _context.Encoders);
        var pending = fragment.Seal(_key, _source, Endpoints, _context.Encoders);
        var body = pending.Fragment.Body.ToArray();
        var at = _context.Time.GetUtcNow();
        var detail = $"a line of {batch[index].LineLength} bytes; the limit is {LineBytesMax}";
        _context.Committer.Acknowledge([],
        [
            .. pending.Fragment.Endpoints.Select(endpoint => new DeadLetter(
                new LaneKey(_key.Destination, endpoint, _key.Tenant, _key.Partition),
                pending.Fragment.Facts, body, DropReason.LineTooLong, 0, detail, at) { Source = _source }),
        ]);
        foreach (var note in pending.Notes) _context.Events.Ledger.Add(note);
        _destination.Dropped(_key.Tenant, DropReason.LineTooLong, 1, batch[index].LineLength);
        foreach (var checkpoint in pending.Checkpoints) checkpoint.Release();
        pending.Fragment.Release();
    }
}
