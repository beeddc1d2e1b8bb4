using System.Globalization;

namespace Weir.Routing.RabbitMq;

/// <summary>Creates an id for each period in which a lane is parked, that is, diverted to its own queue. The id
/// contains the start time, so that any node can tell its age.</summary>
/// <remarks>16 hexadecimal digits: 44 bits for the milliseconds since the Unix epoch, and 20 random bits. A stored id
/// can also be all random.</remarks>
internal static class ParkingId
{
    private const int ChanceBits = 20;

    // The oldest plausible age of an id. One that decodes to an older time is all random.
    private static readonly TimeSpan AgeMax = TimeSpan.FromDays(90);

    public static string New(DateTimeOffset now, Random random) =>
        ((now.ToUnixTimeMilliseconds() << ChanceBits) | random.NextInt64(1L << ChanceBits))
        .ToString("x16", CultureInfo.InvariantCulture);

    /// <returns>Zero when the id has no time.</returns>
    public static TimeSpan AgeOf(string id, DateTimeOffset now)
    {
        if (!long.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number))
            return TimeSpan.Zero;
        var age = TimeSpan.FromMilliseconds(now.ToUnixTimeMilliseconds() - (number >> ChanceBits));
        return age > TimeSpan.Zero && age < AgeMax ? age : TimeSpan.Zero;
    }
}
