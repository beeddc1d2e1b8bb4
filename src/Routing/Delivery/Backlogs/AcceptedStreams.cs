using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Estimates how many streams of this node the endpoints have recently accepted. Thread-safe.</summary>
internal sealed class AcceptedStreams(TimeProvider time)
{
    /// <summary>Loki frees an idle stream after this time.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(30);

    private readonly Lock _gate = new();
    private HyperLogLog _current = new();
    private long _previous;
    private long _since = time.GetTimestamp();

    /// <summary>The count of this period or the one before, whichever is higher.</summary>
    public long Count
    {
        get
        {
            lock (_gate)
            {
                Advance();
                return Math.Max(_previous, (long)_current.Estimate());
            }
        }
    }

    /// <summary>Counts the streams of a push without rejections, as far as they are known without decoding.</summary>
    public void Add(List<Fragment> fragments)
    {
        lock (_gate)
        {
            Advance();
            foreach (var fragment in fragments)
            foreach (var element in fragment.Elements ?? [])
                _current.Add(Spread(element.Stream));
        }
    }

    /// <summary>Spreads a checksum over 64 bits, with the finalizer of MurmurHash3.</summary>
    private static ulong Spread(int checksum)
    {
        var hash = (uint)checksum * 0xff51afd7ed558ccdUL;
        hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53UL;
        return hash ^ (hash >> 33);
    }

    private void Advance()
    {
        var elapsed = time.GetElapsedTime(_since);
        if (elapsed < Period) return;
        _previous = elapsed < 2 * Period ? (long)_current.Estimate() : 0;
        _current = new HyperLogLog();
        _since = time.GetTimestamp();
    }
}
