using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>Counts the entries of an open fragment by stream and hour, for audits.</summary>
/// <remarks>It costs a few instructions per entry, and one table lookup for each run of entries in the same stream and
/// ten-second slot.</remarks>
internal sealed class StreamTally
{
    private readonly Dictionary<(LabelSet Labels, int Hour), HourTally> _counts = [];
    private LabelSet? _labels;
    private long _start; // the start of the current ten-second slot, exclusive
    private int _entries;
    private long _hash;
    private long _oldest = long.MaxValue;
    private long _newest = long.MinValue;
    private int _bytes;
    private int _lineBytes;

    /// <summary>Sets the stream of the entries that are added next.</summary>
    public void Begin(LabelSet labels, int encodedBytes = 0)
    {
        Flush();
        _labels = labels;
        _bytes = encodedBytes;
    }

    public void Add(long timestamp, int lineBytes)
    {
        if ((ulong)(timestamp - _start - 1) >= StreamEdge.SlotNanoseconds)
        {
            Flush();
            _start = StreamEdge.GetSlotStart(timestamp);
        }

        _entries++;
        _lineBytes += lineBytes;
        _oldest = Math.Min(_oldest, timestamp);
        _newest = Math.Max(_newest, timestamp);
        _hash = unchecked(_hash + StreamCount.HashOf(timestamp));
    }

    /// <summary>Returns the counts, and resets the tally.</summary>
    public StreamCount[] Take()
    {
        Flush();
        var taken = new StreamCount[_counts.Count];
        var next = 0;
        foreach (var ((labels, hour), tally) in _counts)
        {
            taken[next++] = new StreamCount(labels, hour, (int)tally.Edge.Entries, tally.Hash)
            {
                EncodedBytes = tally.Bytes, Edge = tally.Edge, LineBytes = tally.LineBytes,
            };
        }

        Clear();
        return taken;
    }

    public void Clear()
    {
        _counts.Clear();
        _labels = null;
        BeginRun();
    }

    private void Flush()
    {
        if (_entries == 0) return;
        var key = (_labels!, (int)(_start / StreamCount.HourNanoseconds));
        ref var tally = ref CollectionsMarshal.GetValueRefOrAddDefault(_counts, key, out _);
        tally.Edge = tally.Edge.Append(new StreamEdge(_entries, _oldest, _newest, _entries, _hash, Unordered: 0));
        tally.Hash = StreamCount.Add(tally.Hash, _hash);
        tally.Bytes += _bytes;
        tally.LineBytes += _lineBytes;
        _bytes = 0;
        BeginRun();
    }

    private void BeginRun()
    {
        _entries = 0;
        _lineBytes = 0;
        _hash = 0;
        _oldest = long.MaxValue;
        _newest = long.MinValue;
    }

    private struct HourTally
    {
        public StreamEdge Edge;
        public long Hash;
        public int Bytes;
        public int LineBytes;
    }
}
