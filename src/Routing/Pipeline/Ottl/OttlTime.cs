using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>A point in time, with the time zone in which its date and hour are expressed.</summary>
/// <param name="Location">The time zone. If it is null, the fixed <paramref name="Offset"/> applies.</param>
/// <param name="Offset">Seconds east of UTC.</param>
internal readonly record struct OttlTime(long UnixNanoseconds, TimeZoneInfo? Location = null, int Offset = 0)
{
    private const long PerSecond = Protocol.Time.UnixNanoseconds.PerSecond;

    public GoTimeFields Fields => Location is null
        ? GoTimeFields.Of(Since(PerSecond), Nanosecond, Offset) : GoTimeFields.Of(UnixNanoseconds, Location);

    private int Nanosecond => (int)((UnixNanoseconds % PerSecond + PerSecond) % PerSecond);

    /// <summary>Whole units since the epoch, rounded down.</summary>
    /// <param name="unit">The length of the unit in nanoseconds.</param>
    public long Since(long unit) => UnixNanoseconds / unit - (UnixNanoseconds % unit < 0 ? 1 : 0);

    /// <returns>A time in the same zone, or a fault.</returns>
    public object Add(Int128 nanoseconds) => OttlNumbers.Fit(UnixNanoseconds + nanoseconds) is { } sum
        ? this with { UnixNanoseconds = sum } : new OttlFault("the time is outside the years 1678 to 2261");
}
