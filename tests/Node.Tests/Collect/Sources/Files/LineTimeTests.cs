using System.Globalization;
using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class LineTimeTests
{
    private static readonly DateTimeOffset Written = new(2026, 1, 1, 0, 2, 3, TimeSpan.Zero);

    [Theory]
    [InlineData("2026-01-01T00:02:03.123456789Z stdout F ready")]
    [InlineData("2026-01-01T05:47:03+05:45 host sshd[1]: ready")]
    [InlineData("2025-12-31 19:01:00,123 INFO ready")]
    [InlineData("2026/01/01 05:32:03 [error] 7#7: ready")]
    [InlineData("192.0.2.7 - - [31/Dec/2025:16:02:03 -0800] \"GET / HTTP/1.1\" 200")]
    [InlineData("Dec 31 23:59:59 host cron[1]: ready")]
    [InlineData("Jan  1 01:02:03 host cron[1]: ready")]
    [InlineData("[Thu Jan 01 00:02:03.000001 2026] [core:notice] ready")]
    [InlineData("Dec 31, 2025 7:02:03 PM org.example.Main start")]
    [InlineData("1:M 01 Jan 2026 00:02:03.001 * Ready")]
    [InlineData("I0101 00:02:03.000001 1 main.go:1] ready")]
    [InlineData("31.12.2025 23:02:03 ready")]
    [InlineData("12/31/25 23:02:03 ready")]
    [InlineData("260101  0:02:03 [Note] ready")]
    [InlineData("1767225723.001 12 192.0.2.7 TCP_MISS/200")]
    [InlineData("type=LOGIN msg=audit(1767225723.001:7): pid=1")]
    [InlineData("""{"level":30,"time":1767225723001,"msg":"ready"}""")]
    [InlineData("""{"log":"ready\n","stream":"stdout","time":"2026-01-01T00:02:03.1Z"}""")]
    public void A_common_format_shows_when_the_line_was_written(string line)
    {
        Assert.True(IsLog([line], Written));
        Assert.False(IsLog([line], Written.AddDays(2)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("the backup of 2026-01-01 is missing")]
    [InlineData("took 00:02:03")]
    [InlineData("order 1767225723 failed")]
    [InlineData("last backup: 2025-12-31T21:02:03Z")]
    [InlineData("last backup: 2025-12-31 23:42:03")]
    [InlineData("[Wed Jan 01 00:02:03 2025] last year")]
    [InlineData("2026-01-01 00:02:03 report|billing failed|orders failed")]
    [InlineData("expires 2026-03-01 00:02:03|expires 2026-01-01 00:02:03")]
    public void A_report_is_no_log(string lines) => Assert.False(IsLog(lines.Split('|'), Written));

    [Fact]
    public void Stack_frames_do_not_count() =>
        Assert.True(IsLog(["2026-01-01 00:02:03 failed", "\tat a.B()", "\tat a.C()", ""], Written));

    [Fact]
    public void Random_times_are_read_and_damaged_ones_do_not_throw() => Fuzz.Run(1000, random =>
    {
        string[] formats = ["O", "R", "dd/MMM/yyyy:HH:mm:ss zzz", "MMM d HH:mm:ss zzz", "M/d/yyyy h:mm:ss tt zzz"];
        var time = Written.AddSeconds(random.Next(300_000_000));
        var text = time.ToString(formats[random.Next(formats.Length)], CultureInfo.InvariantCulture).ToCharArray();

        Assert.Equal(time.ToUnixTimeSeconds(), LineTime.Find(new string(text), time)?.Seconds);
        for (var i = random.Next(4); i >= 0; i--) text[random.Next(text.Length)] = "09 :-/\u0663"[random.Next(7)];
        LineTime.Find(new string(text), time);
    });

    private static bool IsLog(string[] lines, DateTimeOffset lastWrite) =>
        DatedLines.FindEvidence(lines, [], lastWrite) != SkipEvidence.None;
}
