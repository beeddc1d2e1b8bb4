using System.Collections.Concurrent;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Delivery.Tailing;

/// <summary>One live tail on the node that reads the lines. It copies matching lines into a bounded buffer, and never
/// blocks a source.</summary>
/// <param name="linesPerSecond">The average rate that the requester can use; 0 for as many lines as fit.</param>
/// <param name="readsEntries">If true, the whole multi-line entry of each matching line is sent.</param>
internal sealed class LineTap(string asker, ulong id, LogFilter filter, int linesPerSecond, bool readsEntries = false)
{
    // The overhead of a line besides its bytes: its object and the fields of the message.
    private const int LineCost = 64;

    // The most streams whose selector result is cached, and the most sources that are tracked.
    private const int KnownMax = 10_000;

    /// <summary>The number of send intervals, 30 s in total, after which a source without lines is forgotten.</summary>
    private const int IdleSendingsMax = 150;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<LabelSet, TappedStream> _known = new();
    private readonly ConcurrentDictionary<(string Destination, string Tenant, ulong Key), TappedSource> _sources = [];
    private List<TailLine> _pending = [];
    private int _pendingBytes;
    private long _lost;
    private long _parsed; // lines that needed the filter's parsers since the last send
    private long _sendings;

    // A token bucket, in lines. A tail of whole entries starts with a full bucket. A tail that samples lines starts
    // with one interval's tokens, so that its lines are spread evenly.
    private long _allowance = CountLines(linesPerSecond, readsEntries ? TailLimits.BurstMax : TailLimits.SendEvery);

    public string Asker => asker;

    public ulong Id => id;

    /// <summary>When the tail expires unless it is renewed, as a timestamp of the monotonic clock.</summary>
    public long ExpiresAt { get; set; }

    /// <summary>The tenants whose lines the tail may see; null for all.</summary>
    public HashSet<string>? Tenants { get; init; }

    /// <summary>Creates a matcher for one batch. Matchers are not shared, because sources call the tail
    /// concurrently.</summary>
    public FilterMatcher CreateMatcher() => new(filter)
    {
        MayRunStages = () => Interlocked.Increment(ref _parsed) <= TailLimits.ParsedLinesMax,
        IgnoresLevel = readsEntries,
    };

    /// <summary>Filters a run of consecutive lines that have the same labels and source, and buffers the
    /// matches.</summary>
    /// <param name="matcher">Created on first use, and kept by the caller for the rest of the batch.</param>
    public void Show(
        string destination, string tenant, LogBatch batch, ReadOnlySpan<Entry> run, ref FilterMatcher? matcher)
    {
        var stream = Describe(run[0].Labels);
        var key = (destination, tenant, Source: stream.Key + EntrySource.GetKey(batch.Metadata(run[0])));
        // Skip a stream that the selector does not match, unless its source is already tracked. In that case, its lines
        // may continue a multi-line entry that began in a selected stream.
        if (!_sources.TryGetValue(key, out var source))
        {
            if (!stream.IsSelected) return;
            var pod = PodLabels.GetPod(batch.Metadata(run[0]));
            var podName = pod.Length <= PodNames.NameLengthMax ? Encoding.UTF8.GetString(pod) : "";
            source = _sources.GetOrAdd(key, new TappedSource(destination, tenant, key.Source) { Pod = podName });
        }

        matcher ??= CreateMatcher();
        lock (source.Gate)
        {
            source.SeenAt = Volatile.Read(ref _sendings);
            foreach (ref readonly var entry in run) Read(source, stream, batch, entry, matcher);
        }
    }

    /// <summary>Counts lines that could not be sent to the requester.</summary>
    public void Lost(long lines)
    {
        lock (_gate) _lost += lines;
    }

    /// <summary>Takes the buffered lines and refills the token bucket. Call it once per send interval.</summary>
    /// <returns>The buffered lines and the count of lost ones; null if there are neither.</returns>
    public TailLines? Take()
    {
        ForgetSources(Interlocked.Increment(ref _sendings));
        lock (_gate)
        {
            _allowance = Math.Min(
                _allowance + CountLines(linesPerSecond, TailLimits.SendEvery),
                CountLines(linesPerSecond, TailLimits.BurstMax));
            _lost += Math.Max(0, Interlocked.Exchange(ref _parsed, 0) - TailLimits.ParsedLinesMax);
            if (_pending.Count == 0 && _lost == 0) return null;
            var taken = new TailLines
            {
                Id = id, Lost = _lost, Lines = { _pending }, IsLimitedToTenants = Tenants is not null,
            };
            _pending = [];
            _pendingBytes = 0;
            _lost = 0;
            return taken;
        }
    }

    private static long CountLines(int linesPerSecond, TimeSpan period) =>
        linesPerSecond <= 0 ? int.MaxValue : Math.Max(1, (long)(linesPerSecond * period.TotalSeconds));

    private TappedStream Describe(LabelSet labels)
    {
        if (_known.TryGetValue(labels, out var known)) return known;
        if (_known.Count >= KnownMax) _known.Clear();
        return _known[labels] = new(filter.Selects(labels), LineLevels.OfStream(labels), EntrySource.GetKey(labels));
    }

    private void Read(TappedSource source, TappedStream stream, LogBatch batch, in Entry entry, FilterMatcher matcher)
    {
        var text = batch.Line(entry);
        var level = source.Read(entry.Timestamp, stream.Level, batch.Metadata(entry), text);
        if (readsEntries && !source.Continues && matcher.Excludes(text)) source.State = TappedEntry.Excluded;
        if (source.State == TappedEntry.Excluded) return;

        matcher.Level = level;
        matcher.Timestamp = entry.Timestamp;
        var isMatch = stream.IsSelected && matcher.IsMatch(entry.Labels, batch.Metadata(entry), text);
        if (isMatch) text = matcher.TextOf(text);
        source.HasMatch |= isMatch;
        var line = new TappedLine(entry.Labels, entry.Timestamp, level, isMatch && filter.Wants(level));
        var isWanted = !readsEntries ? isMatch
            : source.State != TappedEntry.Undecided || (source.HasMatch && filter.Wants(source.EntryLevel));
        var metadata = entry.MetadataLength <= TailLimits.LineBytesMax ? batch.Metadata(entry) : [];
        if (isWanted) Offer(source, line, text, metadata);
        else if (readsEntries && source.IsOpen) source.Hold(line, text, metadata);
    }

    /// <summary>Buffers a line for sending, or counts it as lost. The rate limit and
    /// <see cref="TailLimits.PendingBytesMax"/> are checked once for each multi-line entry, so that they do not cut an
    /// entry in two. Only <see cref="TailLimits.PendingEntryBytesMax"/> can do that.</summary>
    private void Offer(TappedSource source, in TappedLine line, ReadOnlySpan<byte> text, ReadOnlySpan<byte> metadata)
    {
        lock (_gate)
        {
            if (source.State == TappedEntry.Undecided)
            {
                var fits = _allowance > 0 && _pendingBytes + CostOf(line, text) <= TailLimits.PendingBytesMax;
                source.State = fits ? TappedEntry.Sent : TappedEntry.Lost;
                for (var i = 0; i < source.HeldCount; i++)
                {
                    var held = source.GetHeld(i, out var heldText, out var heldMetadata);
                    Add(source, held, heldText, heldMetadata);
                }

                source.ClearHeld();
            }

            Add(source, line, text, metadata);
        }
    }

    /// <summary>Buffers one line, or counts it as lost. Call it under the lock.</summary>
    private void Add(TappedSource source, in TappedLine line, ReadOnlySpan<byte> text, ReadOnlySpan<byte> metadata)
    {
        var cost = CostOf(line, text) + source.Pod.Length + metadata.Length;
        if (source.State == TappedEntry.Lost || _pendingBytes + cost > TailLimits.PendingEntryBytesMax)
        {
            _lost++;
            return;
        }

        if (readsEntries && source.EntryId == 0)
            source.EntryId = EntrySource.GetEntryId(source.Key, line.Timestamp, text);
        var kept = text[..Math.Min(text.Length, TailLimits.LineBytesMax)];
        _allowance--;
        _pendingBytes += cost;
        _pending.Add(new TailLine
        {
            Timestamp = line.Timestamp,
            Stream = UnsafeByteOperations.UnsafeWrap(line.Stream.StreamMemory),
            Line = ByteString.CopyFrom(kept),
            Cut = text.Length - kept.Length,
            Destination = source.Destination,
            Tenant = source.Tenant,
            Level = LineLevels.NameOf(line.Level),
            Entry = source.EntryId,
            IsContext = !line.IsMatch,
            Pod = source.Pod,
            Metadata = ByteString.CopyFrom(metadata),
        });
    }

    private static int CostOf(in TappedLine line, ReadOnlySpan<byte> text) =>
        Math.Min(text.Length, TailLimits.LineBytesMax) + line.Stream.Stream.Length + LineCost;

    /// <summary>Forgets idle sources, and those beyond the limits. A forgotten source's next line begins a new
    /// entry.</summary>
    private void ForgetSources(long sending)
    {
        var (count, bytes) = (0, 0L);
        foreach (var (key, source) in _sources)
        {
            var isKept = sending - source.SeenAt <= IdleSendingsMax && count < KnownMax
                && bytes + source.HeldBytes <= TailLimits.HeldBytesMax;
            if (isKept) (count, bytes) = (count + 1, bytes + source.HeldBytes);
            else _sources.TryRemove(key, out _);
        }
    }

    private sealed record TappedStream(bool IsSelected, LineLevel? Level, ulong Key);
}
