using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class KindFinderTests
{
    private const string Header = "2026-01-02 10:00:00,123 ERROR Payment failed";

    private static readonly string[] Tenants = [""];

    private readonly LabelSets _labels = new();

    [Fact]
    public void Known_errors_allocate_nothing()
    {
        var finder = CreateFinder("level>=error");
        using var batch = CreateBatch(
            ("", Header), ("", "java.io.IOException: full"), ("", "\tat shop.Pay.run(Pay.java:1)"),
            ("", "2026-01-02 10:00:00,124 INFO served"), ("error", """{"msg":"failed"}"""));
        var targets = new int[batch.Count];
        finder.Read(batch, "", "", targets, Tenants, default);

        Allocations.AssertNone(() => finder.Read(batch, "", "", targets, Tenants, default));

        Assert.Equal(2, finder.Found.Count(kind => kind.Key.Fingerprint is not null));
    }

    [Fact]
    public void A_selector_with_a_level_sees_the_other_lines_of_its_service_and_the_whole_trace()
    {
        var finder = CreateFinder("""{app="shop", level="error"} |= "IOException" """);

        Read(finder, ("info", "started"));
        Assert.Null(Assert.Single(finder.Found).Key.Fingerprint);
        Read(finder, ("error", Header), ("", "java.io.IOException: full"), ("info", "2026-01-02 10:00:01 INFO next"));

        Assert.EndsWith("IOException: full", finder.Found[1].Example, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4900, false, 0)]
    [InlineData(5000, false, 1)]
    [InlineData(60_000, true, 0)]
    [InlineData(130_000, true, 1)]
    public void Silence_ends_an_entry_unless_its_source_is_blocked(long afterMs, bool isBlocked, int kinds)
    {
        var finder = CreateFinder("level>=error");
        Read(finder, ("", Header));

        finder.EndSilent(new ReadTime(afterMs, afterMs), _ => isBlocked, isLast: false);

        Assert.Equal(kinds, finder.Found.Count(kind => kind.Key.Fingerprint is not null));
    }

    [Theory]
    [InlineData(9, 1)]
    [InlineData(11, 0)]
    public void A_source_is_forgotten_after_ten_silent_minutes(int silentMinutes, int sources)
    {
        var entries = new OpenEntries();
        var finder = CreateFinder("level>=error", entries);

        for (var minute = 1; minute <= 1 + silentMinutes; minute++)
        {
            using var batch = minute == 1 ? CreateBatch(("", Header)) : CreateBatch();
            var now = minute * TimeSpan.MillisecondsPerMinute;
            finder.Read(batch, "", "", new int[batch.Count], Tenants, new ReadTime(now, now));
        }

        Assert.Equal(sources, entries.All.Count());
    }

    [Fact]
    public void A_unit_of_the_journal_is_a_service_as_in_the_list_of_errors()
    {
        var finder = CreateFinder("service=nginx.service");
        using var batch = new LogBatch();
        var stream = _labels.With(_labels.With(_labels.Empty, "job", "journal"), "unit", "nginx.service");
        batch.Add(1, stream, "started"u8, 0);

        finder.Read(batch, "", "", new int[batch.Count], Tenants, default);

        Assert.Equal("nginx.service", finder.Found[0].Key.Service);
    }

    [Fact]
    public void A_key_is_read_as_it_was_written() => Fuzz.Run(200, random =>
    {
        var service = new string(random.GetItems<char>("a 1\n", random.Next(6)));
        var key = new KindKey(random.Next(), random.Next(2) == 0 ? null : (ulong)random.NextInt64() << 1, service);

        Assert.Equal(key, KindKey.Parse(key.Format()));
        Assert.Null(KindKey.Parse($"x{key.Format()}"));
    });

    private static KindFinder CreateFinder(string filter, OpenEntries? entries = null) => new(
        [new LineCounter(new CounterSpec { Text = filter, WindowMs = 1000, ListsKinds = true, KeepsExample = true })],
        entries ?? new OpenEntries());

    private void Read(KindFinder finder, params (string Level, string Line)[] lines)
    {
        using var batch = CreateBatch(lines);
        finder.Read(batch, "", "", new int[batch.Count], Tenants, default);
    }

    private LogBatch CreateBatch(params (string Level, string Line)[] lines)
    {
        var batch = new LogBatch();
        var shop = _labels.With(_labels.Empty, "app", "shop");
        foreach (var (level, line) in lines)
            batch.Add(1, level.Length > 0 ? _labels.With(shop, "level", level) : shop, Encoding.UTF8.GetBytes(line), 0);
        return batch;
    }
}
