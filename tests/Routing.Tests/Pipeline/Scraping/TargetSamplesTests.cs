using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Scraping;
using Weir.Support;

namespace Weir.Routing.Tests.Pipeline.Scraping;

public sealed class TargetSamplesTests
{
    private const string Target = "instance=\"i\", job=\"j\"";

    private readonly LabelSets _sets = new();
    private readonly PageReader _reader = new();
    private long _now;

    [Fact]
    public void A_series_that_ends_is_marked_stale_once_and_may_come_back()
    {
        var samples = Samples();

        var pages = new[] { "a 1\nb 2\n", "a 1\n", "a 1\n", "b 3\na 1\n" }.Select(page => Read(samples, page)).ToList();

        Assert.Equal([$"{{__name__=\"a\", {Target}}} 1 1", $"{{__name__=\"b\", {Target}}} 2 1"], pages[0]);
        Assert.Equal([$"{{__name__=\"a\", {Target}}} 1 2", $"{{__name__=\"b\", {Target}}} stale 2"], pages[1]);
        Assert.Equal([$"{{__name__=\"a\", {Target}}} 1 3"], pages[2]);
        Assert.Equal([$"{{__name__=\"b\", {Target}}} 3 4", $"{{__name__=\"a\", {Target}}} 1 4"], pages[3]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(500)]
    public void A_target_with_new_series_in_every_page_does_not_pile_them_up(int sampleLimit)
    {
        var samples = Samples(new ScrapeRules { SampleLimit = sampleLimit });

        for (var page = 0; page < 20; page++)
        {
            Read(samples, string.Concat(Enumerable.Range(0, 1000).Select(i => $"a{{b=\"{page}-{i}\"}} 1\n")));

            Assert.InRange(samples.SeriesKnown, 0, 3024);
        }
    }

    [Theory]
    [InlineData(1, 900_000, true)]
    [InlineData(1, 1_000_000, false)]
    [InlineData(20_000, 1, true)]
    [InlineData(20_000, 100, false)]
    public void A_large_series_and_a_large_page_count_against_the_memory(int series, int labelBytes, bool fits)
    {
        var memory = new KeptMemory(new HeapRoom(heapBytes: 16 << 20), guaranteedBytes: 0);
        var target = _sets.Of([new Label("job", "j")]);
        var samples = new TargetSamples(_sets, target, new ScrapeRules()) { Memory = memory };
        var value = new string('x', labelBytes);
        var page = string.Concat(Enumerable.Range(0, series).Select(i => $"a{{b=\"{i}{value}\"}} 1\n"));

        samples.Begin(++_now, page.Length);
        Parse(samples, page);
        _ = samples.HasTooMany ? samples.Fail() : samples.End();

        Assert.Equal(fits ? series : 0, Take(samples).Count);
        Assert.Equal(fits, samples is { SeriesSizeLimit: null, SeriesFitted: 0 });
        Assert.Equal((long)samples.SeriesKnown * MemoryCosts.ScrapedSeries, memory.Bytes);
        if (samples.SeriesFitted > 0) Assert.Equal(4L * page.Length, samples.DescribeSeriesLimit().OtherBytes);
    }

    [Fact]
    public void A_page_that_cannot_be_used_sends_nothing_and_marks_all_series_stale()
    {
        var samples = Samples();
        Read(samples, "a 1\n");

        var broken = Read(samples, "a 2\nnew 1\nbad\n");
        var again = Read(samples, "bad\n");
        var later = Read(samples, "a 3\n");

        Assert.Equal([$"{{__name__=\"a\", {Target}}} stale 2"], broken);
        Assert.Empty(again);
        Assert.Equal([$"{{__name__=\"a\", {Target}}} 3 4"], later);
    }

    [Fact]
    public void The_end_of_a_target_ends_its_series_and_its_reports()
    {
        var samples = Samples();
        samples.Begin(1);
        samples.Report("up", 1);
        Take(samples);
        Read(samples, "a 1\n");

        samples.EndTarget(9);

        Assert.Equal(
            [$"{{__name__=\"a\", {Target}}} stale 9", $"{{__name__=\"up\", {Target}}} stale 9"], Take(samples));
    }

    [Fact]
    public void Samples_that_repeat_a_series_or_are_far_off_are_left_out_and_counted()
    {
        var samples = Samples();
        var (now, day) = (DateTimeOffset.UnixEpoch.AddYears(50).ToUnixTimeMilliseconds(), 86_400_000L);
        _now = now;

        samples.Begin(now);
        Parse(samples, $"a 1\na 2\nb 1 {now + day}\nc 1 {now - 31 * day}\nd 1 {now - day}\n");
        var counts = samples.End();

        Assert.Equal((5, 2, 1, 2), (counts.Scraped, counts.Kept, counts.Duplicates, counts.OutOfBounds));
        Assert.Equal(2, Take(samples).Count);
    }

    [Fact]
    public void Labels_in_another_order_are_the_same_series()
    {
        var samples = Samples();

        var pages = new[]
        {
            "a{x=\"1\",y=\"2\"} 1\na{y=\"2\",x=\"1\"} 2\n", "a{y=\"2\",x=\"1\"} 3\n", "a{x=\"1\",y=\"2\"} 4\n", "",
        }.Select(page => Assert.Single(Read(samples, page))).ToList();

        Assert.Equal(
            new[] { "1 1", "3 2", "4 3", "stale 4" }.Select(
                sample => $"{{__name__=\"a\", {Target}, x=\"1\", y=\"2\"}} {sample}"),
            pages);
    }

    [Fact]
    public void Series_with_times_of_their_own_are_marked_stale_only_where_that_is_wanted()
    {
        var (without, with) = (Samples(), Samples(new ScrapeRules { TracksTimestampsStaleness = true }));

        var ends = new[] { without, with }.Select(samples =>
        {
            Read(samples, "a 1 1\n");
            return Read(samples, "").Count;
        });

        Assert.Equal([0, 1], ends);
    }

    [Fact]
    public void A_series_whose_sample_was_left_out_still_ends()
    {
        var samples = Samples();
        _now = DateTimeOffset.UnixEpoch.AddYears(50).ToUnixTimeMilliseconds();

        var pages = new[] { "a 1\n", "a 1 5\n", "" }.Select(page => Read(samples, page).Count).ToList();

        Assert.Equal([1, 0, 1], pages);
    }

    [Fact]
    public void An_exemplar_is_sent_when_it_is_new()
    {
        var samples = Samples();

        var wires = new[] { "x", "x", "y" }.Select(trace => Read(
            samples, $"a 1 # {{trace=\"{trace}\"}} 1 1\n# EOF\n", ExpositionFormat.OpenMetrics)[0].Contains("+wire"));

        Assert.Equal([true, false, true], wires);
    }

    [Theory]
    [InlineData("a{job=\"x\",exported_job=\"y\"} 1\n", false,
        "{__name__=\"a\", exported_exported_job=\"x\", exported_job=\"y\", instance=\"i\", job=\"j\"}")]
    [InlineData("a{job=\"x\"} 1\n", true, "{__name__=\"a\", instance=\"i\", job=\"x\"}")]
    [InlineData("a{instance=\"\"} 1\n", true, "{__name__=\"a\", job=\"j\"}")]
    [InlineData("a{instance=\"\"} 1\n", false, "{__name__=\"a\", instance=\"i\", job=\"j\"}")]
    [InlineData("a{b=\"\",c=\"\\\"\"} 1\n", false, "{__name__=\"a\", c=\"\"\", instance=\"i\", job=\"j\"}")]
    [InlineData("# TYPE a histogram\na_bucket{le=\"1000000\"} 1\n", false,
        "{__name__=\"a_bucket\", instance=\"i\", job=\"j\", le=\"1e+06\"}")]
    [InlineData("# TYPE a summary\na{quantile=\"1\"} 1\n", false,
        "{__name__=\"a\", instance=\"i\", job=\"j\", quantile=\"1.0\"}")]
    [InlineData("# TYPE a gauge\na{le=\"1\"} 1\n", false, "{__name__=\"a\", instance=\"i\", job=\"j\", le=\"1\"}")]
    public void Labels_of_the_page_and_the_target_are_joined_as_Prometheus_joins_them(
        string page, bool honors, string labels)
    {
        var samples = Samples(new ScrapeRules { HonorsLabels = honors });

        Assert.Equal([$"{labels} 1 1"], Read(samples, page));
    }

    [Theory]
    [InlineData("#  TYPE a histogram\na_bucket{le=\"1\"} 1", "1.0")]
    [InlineData("# TYPE \"rpc.duration\" histogram\n{\"rpc.duration_bucket\",le=\"1\"} 1", "1.0")]
    [InlineData("# TYPE a histogram\n# HELP b Of no type.\nb_bucket{le=\"1\"} 1", "1.0")]
    [InlineData("# TYPE a histogram\na_bucket{x=\"y\" le=\"inf\"} 1", "+Inf")]
    [InlineData("# TYPE a histogram\na_bucket{le=\"-0\"} 1", "0.0")]
    [InlineData("# TYPE a histogram\na_bucket{le=\" 1\"} 1", " 1")]
    public void Bounds_are_written_as_Prometheus_writes_them(string page, string bound)
    {
        var sample = Assert.Single(Read(Samples(new ScrapeRules { TakesUtf8Names = true }), page));

        Assert.Contains($"le=\"{bound}\"", sample, StringComparison.Ordinal);
    }

    [Fact]
    public void Types_and_units_become_labels_where_that_is_wanted()
    {
        var samples = Samples(new ScrapeRules { AddsTypeAndUnit = true });

        var read = Read(samples, "# TYPE a counter\n# UNIT a s\na 1\n# EOF", ExpositionFormat.OpenMetrics);

        Assert.Equal(["{__name__=\"a\", __type__=\"counter\", __unit__=\"s\", instance=\"i\", job=\"j\"} 1 1"], read);
    }

    [Theory]
    [InlineData("a{x=\"1\",x=\"2\"} 1", "the label x occurs twice: a{x=\"1\",x=\"2\"}")]
    [InlineData("{x=\"1\"} 1", "it has no name: {x=\"1\"}")]
    [InlineData("a.b 1", "\"a.b\" is not a name unless metric_name_validation_scheme is \"utf8\": a.b")]
    [InlineData("a{b=\"\u00ff\"} 1", "a label is not UTF-8: a{b=\"\ufffd\"}")]
    [InlineData("a{b=\"1\",c=\"2\",d=\"3\"} 1", "label_limit exceeded: 6 labels, the limit is 5")]
    [InlineData("a{long_name=\"1\"} 1", "label_name_length_limit exceeded: long_name has more than 8 bytes")]
    [InlineData("a{b=\"0123456789\"} 1", "label_value_length_limit exceeded: b has more than 9 bytes")]
    [InlineData("a 1\nb 1\nc 1", "sample_limit exceeded: more than 2 samples")]
    public void A_page_with_a_series_that_cannot_be_taken_is_refused_as_a_whole(string page, string problem)
    {
        var samples = Samples(new ScrapeRules
        {
            SampleLimit = 2, LabelLimit = 5, LabelNameLengthLimit = 8, LabelValueLengthLimit = 9,
        });
        samples.Begin(1);
        _reader.TryRead(
            Encoding.Latin1.GetBytes(page), ExpositionFormat.Text, new PageOptions(1), samples, out _);

        Assert.StartsWith(problem, samples.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Series_that_come_and_go_do_not_pile_up()
    {
        var samples = Samples();

        for (var i = 0; i < 50; i++)
            Read(samples, string.Concat(Enumerable.Range(0, 100).Select(series => $"a{{x=\"{i}/{series}\"}} 1\n")));

        Assert.InRange(samples.SeriesKnown, 100, 1_500);
    }

    [Fact]
    public void Ended_series_are_forgotten_but_those_of_alternating_pages_are_kept()
    {
        var samples = Samples();
        Read(samples, "a 1\nb 1\nended 1\n");

        for (var i = 0; i < 40; i++)
        {
            Read(samples, i % 2 == 0 ? "a 1\n" : "b 1\n");
            Assert.InRange(samples.SeriesKnown, 2, i < 16 ? 3 : 2);
        }
    }

    [Fact]
    public void A_series_with_reordered_labels_stays_live_while_others_are_forgotten()
    {
        const string Reordered = "a{y=\"2\",x=\"1\"} 1\n";
        var samples = Samples();
        Read(samples, "ended 1\na{x=\"1\",y=\"2\"} 1\n");
        Read(samples, Reordered);

        for (var i = 0; i < 40; i++) Assert.DoesNotContain("stale", Assert.Single(Read(samples, Reordered)));

        Assert.Contains("stale", Assert.Single(Read(samples, "")));
    }

    [Fact]
    public void A_page_of_known_series_allocates_nothing()
    {
        var samples = Samples();
        var page = Encoding.UTF8.GetBytes(string.Concat(
            Enumerable.Range(0, 100).Select(series => $"a{{x=\"{series}\"}} {series}.5\n")));
        samples.Report("up", 1); // begins the batch that all pages of this test fit into

        Allocations.AssertNone(() =>
        {
            samples.Begin(++_now);
            _reader.TryRead(page, ExpositionFormat.Text, new PageOptions(_now), samples, out _);
            if (samples.End().Kept != 100) throw new InvalidOperationException("not all were kept");
        });
    }

    [Fact]
    public void No_page_is_too_broken_to_be_taken_or_refused()
    {
        const string Valid = "# TYPE a histogram\na_bucket{le=\"0.1\",x=\"\\n\"} 1 1\n{\"b.c\",\"d e\"=\"f\"} 2\ng 3\n";
        string[] pieces = ["{", "}", "\"", "\\", "=", ",", " ", "\n", "job=\"x\"", "le=\"1e9\"", "exported_", "\ufffd"];
        var samples = Samples(new ScrapeRules { TakesUtf8Names = true, LabelLimit = 10 });

        Fuzz.Run(3_000, random => Read(samples, Fuzz.Damage(random, Valid, pieces)));

        Assert.Equal(3, Read(samples, "a 1\nb 1\nc 1\n").Count(sample => !sample.Contains("stale")));
    }

    [Fact]
    public void Scraped_series_are_not_in_the_table_of_label_sets_but_equal_those_that_are()
    {
        var samples = Samples();
        samples.Begin(++_now);
        Parse(samples, "a{b=\"c\",empty=\"\"} 1\n");
        samples.End();
        var scraped = samples.Take().Single()[0].Labels;
        var routes = new LabelSetTable<int>();
        routes.Add(scraped, 7);

        var listed = _sets.Of([new("job", "j"), new("instance", "i"), new("b", "c"), new Label("__name__", "a")]);

        Assert.NotSame(listed, scraped);
        Assert.True(routes.TryGet(listed, out var route));
        Assert.Equal(7, route);
    }

    [Fact]
    public void A_new_series_allocates_less_than_400_bytes()
    {
        const int Series = 1000;
        var lines = Enumerable.Range(0, Series).Select(i => $"a{{b=\"{i}\"}} 1\n");
        var page = Encoding.UTF8.GetBytes(string.Concat(lines));
        var targets = 0;

        var bytes = Allocations.CountBytes(() =>
        {
            var samples = new TargetSamples(_sets, _sets.With(_sets.Empty, "instance", $"{++targets}"), new());
            samples.Begin(1);
            _reader.TryRead(page, ExpositionFormat.Text, new PageOptions(1), samples, out _);
            Assert.Equal(Series, samples.End().SeriesAdded);
            foreach (var batch in samples.Take()) batch.Dispose();
        });

        Assert.InRange(bytes / Series, 1, 400);
    }

    [Theory]
    [InlineData(10, "10", 1024)]
    [InlineData(1000, "1000", 40 * 1024)]
    [InlineData(3000, "2048 952", 80 * 1024)]
    public void A_batch_is_only_as_large_as_the_page_needs(int series, string counts, int bytesMax)
    {
        var samples = Samples();
        var page = string.Concat(Enumerable.Range(0, series).Select(i => $"a{{b=\"{i}\"}} 1\n"));
        Assert.Equal(series, Read(samples, page).Count);

        samples.Begin(++_now);
        Parse(samples, page);
        samples.End();
        var batches = samples.Take();

        Assert.Equal(counts, string.Join(' ', batches.Select(batch => batch.Count)));
        Assert.All(batches, batch => Assert.InRange(batch.BytesHeld, 1, bytesMax));
    }

    private TargetSamples Samples(ScrapeRules? rules = null) => new(
        _sets, _sets.Of([new Label("job", "j"), new Label("instance", "i")]), rules ?? new ScrapeRules());

    private string Parse(TargetSamples samples, string page, ExpositionFormat format = ExpositionFormat.Text)
    {
        _reader.TryRead(Encoding.UTF8.GetBytes(page), format, new PageOptions(_now), samples, out var problem);
        return problem.Length > 0 ? problem : samples.Problem;
    }

    private IReadOnlyList<string> Read(
        TargetSamples samples, string page, ExpositionFormat format = ExpositionFormat.Text)
    {
        samples.Begin(++_now);
        _ = Parse(samples, page, format).Length == 0 ? samples.End() : samples.Fail();
        return Take(samples);
    }

    private static IReadOnlyList<string> Take(TargetSamples samples)
    {
        var taken = new List<string>();
        foreach (var batch in samples.Take())
        {
            foreach (ref readonly var sample in batch.Samples)
            {
                var text = CollectingSamples.Describe(batch, sample);
                taken.Add(SampleNumber.IsStale(sample.Value) ? text.Replace("NaN", "stale") : text);
            }

            batch.Dispose();
        }

        return taken;
    }
}
