using System.Globalization;
using Weir.Node.Operate.Search;
using Weir.Protocol.Time;

namespace Weir.Node.Tests.Operate.Search;

public sealed class SearchTimeTests
{
    private static readonly DateTimeOffset Now = new(2024, 7, 1, 23, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("now", "2024-07-01T23:00:00")]
    [InlineData("10min", "2024-07-01T22:50:00")]
    [InlineData("now-1h", "2024-07-01T22:00:00")]
    [InlineData("1 hour 30 minutes ago", "2024-07-01T21:30:00")]
    [InlineData("5000ms", "2024-07-01T22:59:55")]
    [InlineData("today", "2024-07-01T22:00:00")]
    [InlineData("yesterday", "2024-06-30T22:00:00")]
    [InlineData("00:30", "2024-07-01T22:30:00")]
    [InlineData("2024-01-31 08:00", "2024-01-31T07:00:00")]
    [InlineData("2024-01-31T08:00:00Z", "2024-01-31T08:00:00")]
    [InlineData("0001-01-01", "1970-01-01T00:00:00")]
    [InlineData("1700000000", "2023-11-14T22:13:20")]
    [InlineData("1700000000.5", "2023-11-14T22:13:20")]
    [InlineData("1700000000000", "2023-11-14T22:13:20")]
    [InlineData("1700000000000000", "2023-11-14T22:13:20")]
    [InlineData("1700000000000000000", "2023-11-14T22:13:20")]
    [InlineData("0000000001700000000", "1970-01-01T00:00:01")]
    [InlineData("15", null)]
    [InlineData("1 month", null)]
    public void A_time_is_read_in_the_given_zone(string text, string? utc) => Assert.Equal(
        utc,
        SearchTime.Parse(text, Now, SearchTime.FindZone("Europe/Berlin")!) is { } time
            ? UnixNanoseconds.ToTime(time.Nanoseconds).ToString("s", CultureInfo.InvariantCulture) : null);

    [Fact]
    public void Random_text_is_a_time_in_range_or_none()
    {
        var random = new Random(39);
        string[] parts = ["now", "-", "+", ":", ".", " ", "1", "12", "9999", "99999999", "y", "min", "T", "Z"];
        for (var i = 0; i < 10_000; i++)
        {
            var text = string.Concat(random.GetItems(parts, random.Next(8)));
            Assert.False(SearchTime.Parse(text, Now, TimeZoneInfo.Utc)?.Nanoseconds < 0, text);
        }
    }
}
