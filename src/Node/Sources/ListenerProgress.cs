using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources;

/// <summary>Records what a listener does with its senders' data, and decides when that is a fault. Any thread.
/// </summary>
internal sealed class ListenerProgress(TimeProvider time)
{
    /// <summary>Fewer rejections in a row are somebody's experiment.</summary>
    private const int RejectionsMin = 3;

    /// <summary>Longer than a burst or a port scan.</summary>
    private static readonly TimeSpan Sustained = TimeSpan.FromMinutes(1);

    /// <summary>The longest backoff of Loki's clients.</summary>
    private static readonly TimeSpan RejectionGapMax = TimeSpan.FromMinutes(5);

    /// <summary>A sender that was rejected for a minute and then pauses has not recovered. Accepted data ends its
    /// problem at once.</summary>
    private static readonly TimeSpan SustainedRejectionGapMax = TimeSpan.FromHours(1);

    /// <summary>The longest backoff of OpenTelemetry's exporters.</summary>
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

    /// <summary>Data has arrived and was understood.</summary>
    public void Accept()
    {
        lock (_gate) (_acceptedAt, _rejected, _unconnected) = (Now, null, null);
    }

    /// <summary>A request had data, and none of it was stored.</summary>
    public void Reject(Fault fault) => Extend(ref _rejected, fault, RejectionGapMax, SustainedRejectionGapMax);

    /// <summary>Port scans cause this too, so it counts only when it continues.</summary>
    public void FailHandshake(string sender, string? error = null) => Extend(
        ref _unconnected, ListenerFaults.HandshakeFailed.Create(sender).With("error", error), RejectionGapMax);

    /// <summary>A sender was told to retry, because the pipeline is behind.</summary>
    public void Defer() => Extend(ref _deferred, ComponentFaults.Lagging.Create(), DeferralGapMax);

    /// <summary>A connection was closed unread, because too many are open.</summary>
    public void Overflow(string address, int limit) =>
        Extend(ref _overflowed, ListenerFaults.TooManyConnections.Create(address).With("limit", limit), Sustained);

    /// <summary>Includes a connection or a queue until the result is disposed.</summary>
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
