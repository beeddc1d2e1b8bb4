using System.Text;
using Weir.Routing.Expressions.Entries;
using Weir.Support;

namespace Weir.Routing.Tests.Expressions.Entries;

public sealed class RoutineHeadersTests
{
    private static readonly string[] Fields =
    [
        "2026-01-31 08:00:00.001", "[2026-02-01T09:10:11Z]", "08:00:00", "7", "[exec-1]", "shop", "-", "INFO", "[info]",
        "DEBUG", "ERROR", "[CONFIG]", "level=error", "java.io.IOException: x", "\"GET / HTTP/1.1\" 500",
    ];

    [Fact]
    public void A_learned_header_matches_other_times_and_no_other_level()
    {
        var headers = new RoutineHeaders();
        headers.TryMatch("2026-01-31 08:00:00 [exec-1] INFO served"u8);

        Assert.True(headers.TryMatch("2026-02-01 09:10:11 [exec-7] INFO an ERROR is ignored"u8));
        Assert.False(headers.TryMatch("2026-02-01 09:10:11 [exec-7] WARN slow"u8));
    }

    [Fact]
    public void A_line_that_matches_begins_an_entry_below_the_level_warn()
    {
        var matches = 0;
        Fuzz.Run(Fuzz.Seeds(20_000, 2_000_000), random =>
        {
            var start = string.Join(' ', random.GetItems(Fields, random.Next(1, 4)));
            byte[] CreateLine() =>
                Encoding.UTF8.GetBytes($"{start} {string.Join(' ', random.GetItems(Fields, random.Next(1, 5)))}");
            var headers = new RoutineHeaders();
            headers.TryMatch(CreateLine());
            var line = CreateLine();
            if (!headers.TryMatch(line)) return;

            matches++;
            var level = LineLevels.OfText(line);
            Assert.True(
                EntryJoiner.BeginsEntry(line) && level is > LineLevel.Unknown and < LineLevel.Warn,
                Encoding.UTF8.GetString(line));
        });

        Assert.InRange(matches, 100, int.MaxValue);
    }
}
