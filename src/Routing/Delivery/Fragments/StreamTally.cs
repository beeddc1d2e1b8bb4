using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>Counts the entries of an open fragment by stream and hour, for audits.</summary>
/// <remarks>Costs a few instructions an entry, and a look at a table for each run of entries of one stream and
/// hour.</remarks>
internal sealed class StreamTally
{
    private readonly Dictionary<(LabelSet Labels, int Hour), (int Entries, long Hash, int Bytes)> _counts = [];
    private LabelSet? _labels;
    private long _start; // of the hour, not in it
    private int _entries;
    private long _hash;
    private int _bytes;

    /// <summary>The entries that follow are of this stream.</summary>
    public void Begin(LabelSet labels, int encodedBytes = 0)
    {
        Flush();
        _labels = labels;
        _bytes = encodedBytes;
    }

    public void Add(long timestamp)
    {
        if ((ulong)(timestamp - _start - 1) >= StreamCount.HourNanoseconds)
        {
            Flush();
            _start = StreamCount.HourOf(timestamp) * StreamCount.HourNanoseconds;
        }

        _entries++;
        _hash = unchecked(_hash + StreamCount.HashOf(timestamp));
    }

    /// <summary>Gives the counts, and begins anew.</summary>
    public StreamCount[] Take()
    {
        Flush();
        var taken = new StreamCount[_counts.Count];
        var next = 0;
        foreach (var ((labels, hour), (entries, hash, bytes)) in _counts)
            taken[next++] = new StreamCount(labels, hour, entries, hash) { EncodedBytes = bytes };
        Clear();
        return taken;
    }

    public void Clear()
    {
        _counts.Clear();
        _labels = null;
        _entries = 0;
        _hash = 0;
    }

    private void Flush()
    {
        if (_entries == 0) return;
        var key = (_labels!, (int)(_start / StreamCount.HourNanoseconds));
        var (entries, hash, bytes) = _counts.GetValueOrDefault(key);
        _counts[key] = (entries + _entries, StreamCount.Add(hash, _hash), bytes + _bytes);
        _bytes = 0;
        (_entries, _hash) = (0, 0);
    }
}
