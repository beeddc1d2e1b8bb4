using System.Globalization;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Tests.Pipeline.Ottl;

/// <summary>On this day, 01:30 in New York is 05:30 and 06:30 UTC.</summary>
public sealed class RepeatedTimeTests
{
    [Theory]
    [InlineData("", "", "05:30", "05:30")]
    [InlineData("", "", "06:30", "06:30")]
    [InlineData("", "", "20:00", "05:30")]
    [InlineData(" MST", " EDT", "06:30", "05:30")]
    [InlineData(" -0700", " -0400", "06:30", "05:30")]
    public void The_clock_decides_unless_the_text_names_its_zone(string layout, string zone, string now, string time)
    {
        var format = OttlTimeFormat.OfLayout("2006-01-02 15:04" + layout);
        var location = TimeZoneInfo.FindSystemTimeZoneById("America/New_York");

        var parsed = (OttlTime)format.Parse("2024-11-03 01:30" + zone, new ManualTime(At(now)), location, null);

        Assert.Equal(At(time), UnixNanoseconds.ToTime(parsed.UnixNanoseconds));
    }

    private static DateTimeOffset At(string time) =>
        DateTimeOffset.Parse($"2024-11-03T{time}Z", CultureInfo.InvariantCulture);
}
