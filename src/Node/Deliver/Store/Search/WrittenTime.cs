using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Time;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Recognizes old lines by the time in their header. A line of a file is stamped when it is read, so at a
/// first start the whole file looks current.</summary>
internal static partial class WrittenTime
{
    private const int HeaderBytesMax = 160;

    private static readonly TimeSpan AgeMin = TimeSpan.FromHours(1);

    /// <summary>A local time can be this far behind UTC.</summary>
    private static readonly TimeSpan OffsetMax = TimeSpan.FromHours(12);

    /// <param name="timestamp">The entry's timestamp, in Unix nanoseconds like the result.</param>
    /// <returns>The time in the line's header if the line was certainly written long before its timestamp; otherwise
    /// 0.</returns>
    public static long FindIfOld(ReadOnlySpan<byte> line, long timestamp)
    {
        var header = Header().Match(Encoding.UTF8.GetString(line[..Math.Min(line.Length, HeaderBytesMax)]));
        if (!header.Success) return 0;
        var readAt = UnixNanoseconds.ToTime(timestamp);
        var parts = header.Groups;
        var date = parts["date"].Value;
        if (parts["day"].Success) date = $"{parts["day"]} {(parts["year"].Success ? parts["year"] : readAt.Year)}";
        if (!DateTimeOffset.TryParse(
            $"{date} {parts["clock"]}{parts["zone"]}", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var written)) return 0;
        // Syslog has no year, and the turn of a year can lie between the two times in either direction.
        if (parts["day"].Success && !parts["year"].Success)
            written = written.AddYears((int)Math.Floor((readAt.AddDays(2) - written).TotalDays / 365));
        var isOld = readAt - written > (parts["zone"].Success ? AgeMin : AgeMin + OffsetMax);
        return isOld && written > DateTimeOffset.UnixEpoch ? UnixNanoseconds.Of(written) : 0;
    }

    /// <summary>Matches a time at the start of a line, in a time field, or in an access log. A time anywhere else is
    /// treated as data.</summary>
    [GeneratedRegex(
        """
        (^\[? | ^\S+\ \S+\ \S+\ \[ | (^|^level=\w+\ )(time|ts|t)="? | ^\{[^{]*?"(time|ts|@?timestamp|@t)":\ ?")
        ( (?<date>20\d\d[-/]\d\d[-/]\d\d)[T\ ] | (?<date>\d\d[-/][A-Z][a-z]{2}[-/]20\d\d)[:\ ]
        | ([A-Z][a-z]{2}\ )?(?<day>[A-Z][a-z]{2}\ +\d\d?)\ )
        (?<clock>\d\d:\d\d:\d\d) ([.,]\d+)? (\ ?(?<zone>Z\b|[+-]\d\d:?\d\d) | \ (?<year>20\d\d)\])?
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Header();
}
