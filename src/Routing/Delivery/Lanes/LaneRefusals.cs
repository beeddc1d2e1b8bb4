using Weir.Protocol.Fragments;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Counts the entries of a lane that its endpoint has rejected, in total and in the last few
/// minutes. Thread-safe.</summary>
internal sealed class LaneRefusals(LaneKey lane, TimeProvider time)
{
    private const string PartlyStored = "are partly stored, and all of them become dead letters";
    private const int ExampleLengthMax = 200;

    private static readonly TimeSpan BucketTime = TimeSpan.FromMinutes(1);

    private static readonly int Buckets = (int)(LaneStatus.Lately / BucketTime);

    private readonly Lock _gate = new();
    private readonly long[] _lately = new long[Buckets];
    private readonly List<Tally> _kinds = []; // recent rejections by kind, the latest first
    private readonly long _startedAt = time.GetTimestamp();
    private long _bucket;
    private long _all;

    /// <summary>Whether the letters are stored in this node's spool, from which they are retried.</summary>
    public bool RetriesLetters { get; init; }

    public void Add(DeadLetter letter)
    {
        // For duplicate samples, name a series: Prometheus's response has none, and it helps to find the second sender.
        var isDuplicate = FragmentKinds.Of(lane.Destination) == FragmentKind.RemoteWrite
            && Rejections.Classify(letter.Detail) == RejectionFaults.DuplicateSamples;
        var example = isDuplicate ? FindSeries(letter) : null;
        // Whether a lookup is possible is not known here, so unconfirmed letters stay an error until theirs.
        var isRetried = RetriesLetters
            && LetterRules.Decide(letter).Step is not (LetterStep.AwaitOperator or LetterStep.LookUp);
        Add(letter.Facts.Entries, letter.Reason, letter.StatusCode, letter.Detail, example, isRetried);
    }

    /// <param name="detail">The text of the endpoint's response.</param>
    /// <param name="example">One of the rejected series, for the fault to name.</param>
    /// <param name="isRetried">Whether the entries are sent again without an operator.</param>
    public void Add(
        int entries, string reason, int status, string detail, string? example = null, bool isRetried = false)
    {
        lock (_gate)
        {
            Advance();
            _all += entries;
            _lately[_bucket % Buckets] += entries;
            var answer = LaneErrors.Describe(status, detail.AsSpan().Trim().IsEmpty ? reason : detail);
            var wire = FragmentKinds.Of(lane.Destination);
            var isPartial = reason == DropReason.PartlyStored && wire != FragmentKind.LokiPush;
            var fate = isPartial ? PartlyStored : "become dead letters";
            var kind = Rejections.Classify(lane.Tenant, reason, detail);
            // Report lines that may be stored as unconfirmed, because the remedy for "too far behind" could duplicate
            // them.
            var isLookedUp = reason == DropReason.Unconfirmed && wire == FragmentKind.LokiPush;
            if (isLookedUp && kind == RejectionFaults.TooFarBehind) kind = RejectionFaults.Unconfirmed;
            if (wire == FragmentKind.OtlpLogs && kind == RejectionFaults.TooFarBehind)
                kind = RejectionFaults.RecordsTooFarBehind;
            var content = FragmentKinds.ContentOf(lane.Destination);
            if (example is not null) content += $" such as {FaultText.Cut(example, ExampleLengthMax)}";
            var fault = kind.Create().With("is_partial", isPartial)
                .With(LaneErrors.Answer, $"{content} {fate} ({answer})");
            if (isRetried) fault = fault.With("is_retried", true) with { Level = FaultLevel.Warning };
            var earlier = _kinds.Find(tally => tally.Fault.Kind == kind && tally.Fault.Level == fault.Level);
            if (kind == RejectionFaults.StreamLimit)
                fault = fault.With("keeps_labels", isLookedUp || _kinds.Exists(KeepsLabels));
            if (earlier is not null) _kinds.Remove(earlier);
            _kinds.Insert(0, new Tally(fault, (earlier?.Entries ?? 0) + entries, _bucket));
        }
    }

    /// <summary>Subtracts a dead letter that is being resent, so that its entries do not count twice if they are
    /// rejected again.</summary>
    public void TakeBack(RefusedLetter letter)
    {
        lock (_gate)
        {
            Advance();
            _all = Math.Max(_all - letter.Entries, 0);
            // Reset the tallies, so that the status shows the reason of rejections after the resend first.
            for (var i = 0; i < _kinds.Count; i++) _kinds[i] = _kinds[i] with { Entries = 0 };
            long rest = time.GetUtcNow() - letter.At < LaneStatus.Lately ? letter.Entries : 0;
            for (var age = 1; age <= Buckets; age++) // subtract from the oldest minute first
            {
                ref var bucket = ref _lately[(_bucket + age) % Buckets];
                var taken = Math.Min(bucket, rest);
                (bucket, rest) = (bucket - taken, rest - taken);
            }
        }
    }

    public LaneStatus AddTo(LaneStatus status)
    {
        lock (_gate)
        {
            if (_all == 0) return status;
            Advance();
            var lately = _lately.Sum();
            var main = lately > 0 ? _kinds.MaxBy(GetWeight)?.Fault : null;
            main = main?.With("is_mixed", _kinds.Count(tally => tally.Entries > 0) > 1);
            // Show the rejections instead of a rate limit, because throttling can last for hours and would hide them.
            return (status.Fault is null || status.Fault.Kind == EndpointFaults.RateLimited
                ? status.With(main) : status) with
            {
                RefusedEntries = _all, RefusedLately = lately, LastRefusal = main?[LaneErrors.Answer] ?? "",
            };
        }
    }

    private static bool KeepsLabels(Tally tally) => tally.Fault["keeps_labels"].Length > 0;

    /// <summary>Rejections that need an operator outweigh any number of those that are retried.</summary>
    private static (FaultLevel Level, long Entries) GetWeight(Tally tally) =>
        (tally.Entries > 0 ? tally.Fault.Level : FaultLevel.Note, tally.Entries);

    /// <returns>The first series of a dead letter with samples; null if it is damaged.</returns>
    private static string? FindSeries(DeadLetter letter)
    {
        var request = new byte[letter.Facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(letter.Body.Span, request, out _)) return null;
        var reader = new WriteRequestReader(request);
        return reader.Read() == WriteToken.Series ? SeriesText.Of(reader.Labels) : null;
    }

    /// <summary>Advances to the current minute, and drops the counts that are no longer recent.</summary>
    private void Advance()
    {
        var now = (long)(time.GetElapsedTime(_startedAt) / BucketTime);
        for (var passed = Math.Min(now - _bucket, Buckets); passed > 0; passed--)
            _lately[(now - passed + 1) % Buckets] = 0;
        _bucket = now;
        _kinds.RemoveAll(tally => now - tally.Bucket >= Buckets);
    }

    /// <param name="Bucket">The minute bucket of the latest rejection of this kind.</param>
    private sealed record Tally(Fault Fault, long Entries, long Bucket);
}
