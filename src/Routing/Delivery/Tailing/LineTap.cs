using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Delivery.Tailing;

/// <summary>One order for lines on the node where they are born: what matches is copied, as far as there is room. Never
/// waits.</summary>
/// <param name="linesPerSecond">What the asker can use; 0: as many as there is room for.</param>
internal sealed class LineTap(string asker, ulong id, LogFilter filter, int linesPerSecond)
{
    // Beside its bytes a line costs its object and the fields of the message.
    private const int LineCost = 64;

    // Remembered answers of the selector.
    private const int KnownMax = 10_000;

    /// <summary>At each sending.</summary>
    private readonly int _linesMax = linesPerSecond <= 0
        ? int.MaxValue : Math.Max(1, (int)(linesPerSecond * TailLimits.SendEvery.TotalSeconds));

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<LabelSet, bool> _known = new();
    private List<TailLine> _pending = [];
    private int _pendingBytes;
    private long _lost;
    private long _parsed; // or asked to be, since the last sending

    public string Asker => asker;

    public ulong Id => id;

    /// <summary>By the clock that the node's taps are given.</summary>
    public long ExpiresAt { get; set; }

    /// <summary>Null: all.</summary>
    public HashSet<string>? Tenants { get; init; }

    /// <summary>Whether the selector takes the stream; asked once a stream, mostly.</summary>
    public bool Selects(LabelSet stream)
    {
        if (_known.TryGetValue(stream, out var isSelected)) return isSelected;
        if (_known.Count >= KnownMax) _known.Clear();
        return _known[stream] = filter.Selects(stream);
    }

    /// <summary>One for each batch: sources show theirs at the same time.</summary>
    public FilterMatcher CreateMatcher() =>
        new(filter) { MayRunStages = () => Interlocked.Increment(ref _parsed) <= TailLimits.ParsedLinesMax };

    /// <summary>The line that the matcher has just taken.</summary>
    public void Offer(string destination, string tenant, LogBatch batch, in Entry entry, FilterMatcher matcher)
    {
        var line = matcher.TextOf(batch.Line(entry));
        var kept = line[..Math.Min(line.Length, TailLimits.LineBytesMax)];
        var cost = kept.Length + entry.Labels.Stream.Length + LineCost;
        lock (_gate)
        {
            if (_pending.Count >= _linesMax || _pendingBytes + cost > TailLimits.PendingBytesMax)
            {
                _lost++;
                return;
            }

            _pendingBytes += cost;
            _pending.Add(new TailLine
            {
                Timestamp = entry.Timestamp,
                Stream = UnsafeByteOperations.UnsafeWrap(entry.Labels.StreamMemory),
                Line = ByteString.CopyFrom(kept),
                Cut = line.Length - kept.Length,
                Destination = destination,
                Tenant = tenant,
                Level = LineLevels.NameOf(matcher.LevelOf(batch.Metadata(entry), batch.Line(entry))),
            });
        }
    }

    /// <summary>They could not be sent.</summary>
    public void Lost(long lines)
    {
        lock (_gate) _lost += lines;
    }

    /// <returns>What waits, or null when nothing does.</returns>
    public TailLines? Take()
    {
        lock (_gate)
        {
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
}
