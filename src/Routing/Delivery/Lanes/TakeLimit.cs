using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>How much a runner takes for one push or offer. It always gets one fragment.</summary>
internal readonly record struct TakeLimit(int LineBytes)
{
    /// <summary>Each late stream costs one request in every push, so a catch-up takes this many batches at once.
    /// </summary>
    public const int CatchUpBatches = 16;

    /// <summary>Uncompressed.</summary>
    public const int CatchUpBytesMax = 16 * 1024 * 1024;

    /// <summary>Fragments with an entry of this age are late; null if none is.</summary>
    public TimeSpan? LateAfter { get; init; }

    /// <summary>Uncompressed bytes up to which further late fragments are taken.</summary>
    public int CatchUpBytes { get; init; }

    public static implicit operator TakeLimit(int lineBytes) => new(lineBytes);

    public bool IsLate(Fragment fragment, DateTimeOffset now) =>
        LateAfter is not null && fragment.Facts.TimestampMin < UnixNanoseconds.Of(now - LateAfter.Value);
}
