using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Tests.Delivery.Tailing;

public sealed class LineTapTests
{
    private const string Failed = "12:00:01 ERROR charge failed";
    private const string Retried = "12:00:03 WARN retrying";
    private const string Thrown = "java.lang.IllegalStateException: no stock";
    private const string Frame = "\tat shop.Cart.pay(Cart.java:1)";
    private const string Error = $"{Failed} / {Thrown} / {Frame}";
    private const string Warning = $"{Retried} / {Thrown} / {Frame}";

    private readonly LabelSets _labels = new();
    private long _timestamp = 1_700_000_000_000_000_000;

    [Theory]
    [InlineData("level=error", Error)]
    [InlineData("Cart", $"{Error} | {Warning}")]
    [InlineData("Cart level=warn", Warning)]
    [InlineData("-retrying -done", Error)]
    [InlineData("done", "12:00:04 INFO done")]
    public void A_match_sends_its_whole_entry_across_batches(string filter, string expected)
    {
        var tap = new LineTap("a", 1, LogFilter.Parse(filter), 0, readsEntries: true);

        foreach (var line in $"{Error} / {Warning} / 12:00:04 INFO done".Split(" / ")) Show(tap, [line]);

        Assert.Equal(expected, Describe(tap.Take()!));
    }

    [Fact]
    public void Without_entries_only_matching_lines_are_sent_and_a_trace_under_a_warning_is_no_error()
    {
        var tap = new LineTap("a", 1, LogFilter.Parse("level=error"), 0);

        Show(tap, $"{Error} / {Warning}".Split(" / "));

        Assert.Equal(Failed, Describe(tap.Take()!));
    }

    [Theory]
    [InlineData("level=error")]
    [InlineData("""{level="error"}""")]
    public void A_level_label_does_not_separate_streams_but_an_output_does(string filter)
    {
        var tap = new LineTap("a", 1, LogFilter.Parse(filter), 0, readsEntries: true);

        Show(tap, [Failed], level: "error");
        Show(tap, ["12:00:02 INFO other", "  item"], level: "info", output: "stdout");
        Show(tap, [Thrown, Frame], level: "info");

        var taken = tap.Take()!;
        Assert.Equal(Error, Describe(taken));
        Assert.Equal([false, true, true], taken.Lines.Select(line => line.IsContext));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_entry_that_has_begun_passes_the_rate_and_the_next_is_lost_whole(bool readsEntries)
    {
        var tap = new LineTap("a", 1, LogFilter.All, 20, readsEntries);

        Show(tap, [Failed, .. Enumerable.Repeat(Frame, 999), Retried, Frame]);

        var taken = tap.Take()!;
        Assert.Equal((1000, 2L), (taken.Lines.Count, taken.Lost));
    }

    [Fact]
    public void A_burst_after_a_quiet_time_passes_and_a_flood_is_held_to_the_rate()
    {
        var tap = new LineTap("a", 1, LogFilter.All, 300);
        for (var sending = 0; sending < 100; sending++) tap.Take();
        var sent = new List<int>();

        for (var sending = 0; sending < 3; sending++)
        {
            Show(tap, [.. Enumerable.Repeat("x", 2000)]);
            sent.Add(tap.Take()!.Lines.Count);
        }

        Assert.Equal([1500, 60, 60], sent);
    }

    [Fact]
    public void Each_line_of_an_entry_keeps_its_metadata_also_if_only_a_later_one_matches()
    {
        var tap = new LineTap("a", 1, LogFilter.Parse("Cart"), 0, readsEntries: true);
        string[] lines = [Failed, Thrown, Frame];
        byte[][] metadata = [.. lines.Select((_, i) => PushRequestWriter.MetadataOf("span", $"{i}"))];
        using var batch = new LogBatch();
        foreach (var (line, pair) in lines.Zip(metadata))
        {
            var start = batch.BytesUsed;
            batch.Append(pair);
            ref var entry = ref batch.Add(++_timestamp, _labels.Empty, Encoding.UTF8.GetBytes(line), 0);
            entry.MetadataStart = start;
            entry.MetadataLength = pair.Length;
        }

        LineTaps.Show([tap], batch, "d", new int[lines.Length], _ => "");

        var taken = tap.Take()!;
        Assert.Equal(Error, Describe(taken));
        Assert.Equal(metadata, taken.Lines.Select(line => line.Metadata.ToByteArray()));
    }

    private static string Describe(TailLines taken) => string.Join(" | ", taken.Lines
        .GroupBy(line => line.Entry, line => line.Line.ToStringUtf8()).Select(entry => string.Join(" / ", entry)));

    private void Show(LineTap tap, string[] lines, string level = "", string output = "stderr")
    {
        using var batch = new LogBatch();
        var labels = _labels.Of([new Label("job", "api"), new Label("level", level), new Label("stream", output)]);
        foreach (var line in lines) batch.Add(++_timestamp, labels, Encoding.UTF8.GetBytes(line), 0);
        LineTaps.Show([tap], batch, "d", new int[lines.Length], _ => "");
    }
}
