using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>Records whether a listener accepts its senders' data, and decides when failures become a fault.
/// Thread-safe.</summary>
internal sealed class ListenerProgress(TimeProvider time)
{
    /// <summary>Minimum number of consecutive rejections for a fault. Fewer are probably a manual test.</summary>
    private const int RejectionsMin = 3;

    /// <summary>Failures count as sustained after this time, which is longer than a burst or a port scan.</summary>
    private static readonly TimeSpan Sustained = TimeSpan.FromMinutes(1);

    /// <summary>A streak of rejections ends after a gap this long, which is the longest backoff of Loki's
    /// clients.</summary>
    private static readonly TimeSpan RejectionGapMax = TimeSpan.FromMinutes(5);

    /// <summary>The longer gap that ends a sustained streak, because a sender that only pauses has not recovered.
    /// Accepted data ends the streak at once.</summary>
    private static readonly TimeSpan SustainedRejectionGapMax = TimeSpan.FromHours(1);

    /// <summary>A streak of deferrals ends after a gap this long, which is the longest backoff of OpenTelemetry's
    /// exporters.</summary>
    private static readonly TimeSpan DeferralGapMax = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly HashSet<Reader> _readers = [];
    private Streak? _rejected, _unconnected, _deferred, _overflowed;
    private TimeSpan? _acceptedAt;

    public bool HasAccepted
    {
        get
        {
            lock (_gate) return _acceptedAt is not null;
        }
    }

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Records that data has arrived and was understood. This ends any streak of rejections or failed
    /// handshakes.</summary>
    public void Accept()
    {
        lock (_gate) (_acceptedAt, _rejected, _unconnected) = (Now, null, null);
    }

    /// <summary>Records a request that had data, none of which was stored.</summary>
    public void Reject(Fault fault) => Extend(ref _rejected, fault, RejectionGapMax, SustainedRejectionGapMax);

    /// <summary>Records a failed handshake. Port scans cause these too, so only sustained failures are a
    /// fault.</summary>
    public void FailHandshake(string sender, string? error = null) => Extend(
        ref _unconnected, ListenerFaults.HandshakeFailed.Create(sender).With("error", error), RejectionGapMax);

    /// <summary>Records that a sender was told to retry, because the pipeline is behind.</summary>
    public void Defer() => Extend(ref _deferred, ComponentFaults.Lagging.Create(), DeferralGapMax);

    /// <summary>Records that a connection was closed, because too many are open.</summary>
    public void Overflow(string address, int limit) =>
        Extend(ref _overflowed, ListenerFaults.TooManyConnections.Create(address).With("limit", limit), Sustained);

    /// <summary>Adds the unread data of a connection or queue to the progress, until the result is disposed.</summary>
    /// <param name="measure">Returns null if nothing is unread. Calls never overlap.</param>
    public IDisposable Track(Func<UnreadData?> measure)
    {
        var reader = new Reader(this, measure);
        lock (_gate) _readers.Add(reader);
        return reader;
    }

    public SourceProgress Read()
    {
        lock (_gate)
        {
            var now = Now;
            List<Fault> faults = [];
            if (_acceptedAt is null || now - _acceptedAt >= Sustained)
            {
                if (now < _rejected?.Expiry && _rejected.Count >= RejectionsMin) faults.Add(_rejected.Fault);
                if (now < _unconnected?.Expiry && _unconnected.IsSustained) faults.Add(_unconnected.Fault);
            }

            if (now < _deferred?.Expiry && _deferred.IsSustained)
                faults.Add(_deferred.Fault.With("lag", now - _deferred.First));
            if (now < _overflowed?.Expiry) faults.Add(_overflowed.Fault);
            var unread = _readers.Select(reader => reader.Measure()).OfType<UnreadData>();
            return new SourceProgress([.. unread], time.GetUtcNow() - (now - _acceptedAt)) { Faults = faults };
        }
    }

    /// <param name="sustainedGapMax">Replaces <paramref name="gapMax"/> once the streak is sustained.</param>
    private void Extend(ref Streak? streak, Fault fault, TimeSpan gapMax, TimeSpan? sustainedGapMax = null)
    {
        lock (_gate)
        {
            var now = Now;
            var (first, count) = now < streak?.Expiry ? (streak.First, streak.Count) : (now, 0);
            streak = new Streak(fault, count + 1, first, now, now + gapMax);
            if (streak.IsSustained && sustainedGapMax is { } longer) streak = streak with { Expiry = now + longer };
        }
    }

    /// <summary>Failures without a long gap between them.</summary>
    private sealed record Streak(Fault Fault, long Count, TimeSpan First, TimeSpan Last, TimeSpan Expiry)
    {
        public bool IsSustained => Count >= RejectionsMin && Last - First >= Sustained;
    }

    private sealed class Reader(ListenerProgress owner, Func<UnreadData?> measure) : IDisposable
    {
        public UnreadData? Measure() => measure();

        public void Dispose()
        {
            lock (owner._gate) owner._readers.Remove(this);
        }
    }
}
