using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Makes one runner take many late lines at once. Loki rejects lines that are too far behind the newest one of
/// their stream, so each stream with late lines is sorted, and needs its own request in every push.</summary>
internal sealed class LateLineRule(TimeProvider time) : ICatchUpRule
{
    /// <summary>A push of late lines is up to this many times as large as a usual one.</summary>
    public const int Batches = 16;

    /// <summary>A fragment with late lines that has at least this many bytes of lines, and spans
    /// <see cref="BulkSpanNanoseconds"/>, probably comes from a first read of existing files.</summary>
    private const int BulkLineBytes = 64 * 1024;

    private const double BulkSpanNanoseconds = 60.0 * UnixNanoseconds.PerSecond;

    /// <summary>How long the runner waits at the beginning of a first read. Lines from the other files can arrive
    /// meanwhile, so that the lines of a stream are sorted together.</summary>
    private static readonly TimeSpan GatherTime = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan GatherAgainAfter = TimeSpan.FromSeconds(30);

    private TimeSpan _lateAfter;
    private long? _gatheredAt;

    /// <summary>Creates the limit for the runner's next take.</summary>
    /// <param name="lateAfter">Fragments with an entry older than this are late. If it is null, none is.</param>
    /// <param name="lateBytes">Uncompressed bytes up to which late fragments are taken.</param>
    public TakeLimit CreateLimit(int lineBytes, TimeSpan? lateAfter, long lateBytes)
    {
        if (lateAfter is null) return lineBytes;
        _lateAfter = lateAfter.Value;
        return new TakeLimit(lineBytes)
        {
            CatchUp = this, CatchUpBytes = (int)Math.Min(lateBytes, TakeLimit.CatchUpBytesMax),
        };
    }

    public bool AppliesTo(in FragmentFacts fragment) =>
        fragment.TimestampMin < UnixNanoseconds.Of(time.GetUtcNow() - _lateAfter);

    public async ValueTask GatherAsync(FragmentFacts first, CancellationToken cancel)
    {
        var isBulk = first.LineBytes >= BulkLineBytes
            && first.TimestampMax - (double)first.TimestampMin > BulkSpanNanoseconds;
        var wasQuiet = _gatheredAt is null || time.GetElapsedTime(_gatheredAt.Value) > GatherAgainAfter;
        if (isBulk && wasQuiet) await Task.Delay(GatherTime, time, cancel);
        _gatheredAt = time.GetTimestamp();
    }
}
