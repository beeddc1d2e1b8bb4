using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Limits how much a runner takes for one push or offer. It always gets at least one fragment.</summary>
internal readonly record struct TakeLimit(int LineBytes)
{
    /// <summary>A runner takes up to this many times its usual push size at once if the lines are older than
    /// <see cref="LateAfter"/>. That saves requests, because each stream with such lines needs its own request in every
    /// push.</summary>
    public const int CatchUpBatches = 16;

    /// <summary>The most uncompressed bytes of late lines that a runner takes at once.</summary>
    public const int CatchUpBytesMax = 16 * 1024 * 1024;

    /// <summary>Fragments with an entry older than this count as late. If it is null, no fragment does.</summary>
    public TimeSpan? LateAfter { get; init; }

    /// <summary>Uncompressed bytes up to which further late fragments are taken.</summary>
    public int CatchUpBytes { get; init; }

    public static implicit operator TakeLimit(int lineBytes) => new(lineBytes);

    public bool IsLate(Fragment fragment, DateTimeOffset now) =>
        LateAfter is not null && fragment.Facts.TimestampMin < UnixNanoseconds.Of(now - LateAfter.Value);
}
