using System.Text;
using Weir.Protocol.Prometheus;
using Weir.Support;

namespace Weir.Protocol.Tests.Prometheus;

public sealed class TextPageTests
{
    private const string Page = """
        # HELP http_requests_total The total number of HTTP requests.
        # TYPE http_requests_total counter
        http_requests_total{method="post",code="200"} 1027 1395066363000
        http_requests_total{method="post",code="400"}    3

        # A comment of somebody
        msdos_file_access_time_seconds{path="C:\\DIR\\FILE.TXT",error="no \"} \n"} 1.458255915e9
        	up  +Inf
        zero {} -0.25
        {"my.metric","a b"="c"} NaN
        """;

    private const string OpenMetricsPage = """
        # TYPE acme_http counter
        # UNIT acme_http seconds
        acme_http_total{path="/"} 17.0 1520879607.789 # {trace_id="a\"b",span="2"} 0.67 1520879607.5009
        acme_http_created{path="/"} 1520872607.123
        foo_bucket{le="0.1"} 8 # {} 0.054
        # EOF

        """;

    [Fact]
    public void A_text_page_gives_its_samples_with_the_bytes_of_their_series()
    {
        var (samples, problem) = PageSink.Read(Page, ExpositionFormat.Text);

        Assert.Equal(("", ""), (problem, string.Join("\n", samples.Except(
        [
            """http_requests_total{method="post",code="200"} 1027 1395066363000""",
            """http_requests_total{method="post",code="400"} 3 1000""",
            """msdos_file_access_time_seconds{path="C:\\DIR\\FILE.TXT",error="no \"} \n"} 1458255915 1000""",
            "up Infinity 1000", "zero {} -0.25 1000", """{"my.metric","a b"="c"} NaN 1000""",
        ]))));
        Assert.Equal(6, samples.Count);
    }

    [Fact]
    public void An_OpenMetrics_page_has_times_in_seconds_and_exemplars()
    {
        var (samples, problem) = PageSink.Read(OpenMetricsPage, ExpositionFormat.OpenMetrics);

        Assert.Equal("", problem);
        Assert.Equal(
        [
            """acme_http_total{path="/"} 17 1520879607789"""
                + """ 3=[1=[1=trace_id 2=a"b] 1=[1=span 2=2] 2=0.67 3=1520879607500]""",
            """acme_http_created{path="/"} 1520872607.123 1000""",
            """foo_bucket{le="0.1"} 8 1000 3=[2=0.054 3=1000]""",
        ], samples);
    }

    [Fact]
    public void What_a_page_says_of_its_metrics_is_handed_over_as_remote_write_has_it()
    {
        const string Page = """
            # HELP a One\\two\nthree.
            # TYPE a counter
            a 1
            # a comment
            # TYPE b_seconds gauge
            # UNIT b_seconds seconds
            b_seconds 2
            # HELP c No sample.
            # HELP d Of no type.
            d 4

            """;
        var sink = new PageSink();

        new PageReader().TryRead(
            Encoding.UTF8.GetBytes(Page), ExpositionFormat.Text, new PageOptions(PageSink.Now), sink, out _);

        Assert.Equal(
            ["3=[1=1 2=a 4=[]]", "3=[1=2 2=b_seconds]", "3=[2=d 4=Of no type.]"], sink.Metadata);
    }

    [Theory]
    [InlineData(ExpositionFormat.OpenMetrics, "3=[1=2 2=a 5=ms]")]
    [InlineData(ExpositionFormat.Text, "3=[1=2 2=a]")]
    public void Only_OpenMetrics_has_units(ExpositionFormat format, string metadata)
    {
        var sink = new PageSink();

        new PageReader().TryRead(
            "# TYPE a gauge\n# UNIT a ms\na 1\n# EOF\n"u8, format, new PageOptions(PageSink.Now), sink, out _);

        Assert.Equal([metadata], sink.Metadata);
    }

    [Theory]
    [InlineData("#  TYPE a gauge\n#\tHELP\t a Some help.\na 1", "3=[1=2 2=a 4=Some help.]")]
    [InlineData("# TYPE \"a b\" gauge\n# HELP \"a b\" Some help.\n{\"a b\"} 1", "3=[1=2 2=a b 4=Some help.]")]
    [InlineData("# TYPE \"a\\\"\" gauge\n{\"a\\\"\"} 1", "3=[1=2 2=a\"]")]
    [InlineData("# HELP a  A \\\"b\\\" \\\\ \na 1", "3=[2=a 4= A \\\"b\\\" \\ ]")]
    [InlineData("#TYPE a gauge\n# TYPES a gauge\n# TYPE \"a gauge\n# HELP a\n# HELP\n#\na 1", "")]
    public void Types_and_helps_are_read_with_any_blanks_and_with_quoted_names(string page, string expected)
    {
        var sink = new PageSink();

        var isRead = new PageReader().TryRead(
            Encoding.UTF8.GetBytes(page), ExpositionFormat.Text, new PageOptions(PageSink.Now), sink, out _);

        Assert.Equal((true, expected), (isRead, string.Join('\n', sink.Metadata)));
    }

    [Fact]
    public void An_exemplar_that_is_not_UTF_8_is_refused()
    {
        var page = Encoding.Latin1.GetBytes("a 1 # {x=\"\u00ff\"} 1\n# EOF");

        var (_, problem) = PageSink.Read(page, ExpositionFormat.OpenMetrics);

        Assert.Contains("its exemplar is malformed", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Times_of_the_page_are_left_aside_where_they_are_not_honoured()
    {
        var (samples, _) = PageSink.Read(
            "a 1 5\n"u8, ExpositionFormat.Text, new PageOptions(PageSink.Now) { HonorsTimestamps = false });

        Assert.Equal(["a 1 1000"], samples);
    }

    [Theory]
    [InlineData("a 1\nb\n", "line 2 is not a sample (it has no value after its name and labels): b")]
    [InlineData("a", "line 1 is not a sample (the response ends mid-line): a")]
    [InlineData("a{b=\"c} 1\n", "line 1 is not a sample (its labels are not closed): a{b=\"c} 1")]
    [InlineData("a 0x1\n", "line 1 is not a sample (it has no value after its name and labels): a 0x1")]
    [InlineData("a 1e999\n", "line 1 is not a sample (it has no value after its name and labels): a 1e999")]
    [InlineData("a 1 2\0", "line 1 is not a sample (its timestamp is not a number): a 1 2\0")]
    [InlineData("a 1 soon\n", "line 1 is not a sample (its timestamp is not a number): a 1 soon")]
    [InlineData("a 1 2 3\n", "line 1 is not a sample (text follows the sample): a 1 2 3")]
    [InlineData("a 1 # {x=\"y\"} 1\n", "line 1 is not a sample (text follows the sample): a 1 # {x=\"y\"} 1")]
    public void A_malformed_page_says_where_and_why(string page, string expected) =>
        Assert.Equal(expected, PageSink.Read(page, ExpositionFormat.Text).Problem);

    [Theory]
    [InlineData("a 1\n", "the response is truncated: it ends without # EOF")]
    [InlineData("# EOF\na 1\n", "line 1 is not a sample (text follows # EOF): ")]
    [InlineData("a 1 # {x} 1\n# EOF", "line 1 is not a sample (its exemplar is malformed): a 1 # {x} 1")]
    [InlineData("a 1 # {\"x\"} 1\n# EOF", "line 1 is not a sample (its exemplar is malformed): a 1 # {\"x\"} 1")]
    public void An_OpenMetrics_page_is_whole_or_refused(string page, string expected) =>
        Assert.Equal(expected, PageSink.Read(page, ExpositionFormat.OpenMetrics).Problem);

    [Fact]
    public void No_page_is_too_broken_to_be_read_or_refused()
    {
        string[] pieces = ["{", "}", "\"", "\\", "=", ",", " ", "\n", "# ", "# EOF", "# TYPE ", "1", "a", "\t", "é"];
        Fuzz.Run(3_000, random =>
        {
            var valid = random.Next(2) == 0 ? Page : OpenMetricsPage;
            var page = random.Next(3) == 0
                ? Fuzz.Bytes(random, 200) : Encoding.UTF8.GetBytes(Fuzz.Damage(random, valid, pieces));
            foreach (var format in new[] { ExpositionFormat.Text, ExpositionFormat.OpenMetrics })
            {
                var (samples, _) = PageSink.Read(page, format);
                foreach (var sample in samples) ReadLabels(Encoding.UTF8.GetBytes(sample));
            }
        });
    }

    [Fact]
    public void A_page_is_read_the_same_whatever_series_is_expected()
    {
        string[] pieces = ["{", "}", "\"", " ", "\t", "\n", "up", "up 1\n", "zero {} 1\n", " {a=\"b\"} 1\n"];
        byte[][] known = [[.. "up"u8], [.. "zero {}"u8], [.. "{\"my.metric\",\"a b\"=\"c\"}"u8]];
        Fuzz.Run(3_000, random =>
        {
            var page = Encoding.UTF8.GetBytes(Fuzz.Damage(random, Page, pieces));

            var read = PageSink.Read(page, ExpositionFormat.Text, known: known[random.Next(known.Length)]);

            var (samples, problem) = PageSink.Read(page, ExpositionFormat.Text);
            Assert.Equal((string.Join('\n', samples), problem), (string.Join('\n', read.Samples), read.Problem));
        });
    }

    [Fact]
    public void A_warm_page_allocates_nothing()
    {
        const string Quoted = "#  TYPE \"a.b\" summary\n# HELP \"a.b\" c\\n\n{x=\"y\" \"a.b_sum\"} 1\n";
        var page = Encoding.UTF8.GetBytes(Quoted + OpenMetricsPage);
        var (reader, sink) = (new PageReader(), new StartTimes(new CountingSink()));

        Allocations.AssertNone(() =>
        {
            if (!reader.TryRead(page, ExpositionFormat.OpenMetrics, new PageOptions(1), sink, out _))
                throw new InvalidOperationException("refused");
        });
    }

    private static void ReadLabels(ReadOnlySpan<byte> series)
    {
        var reader = new SeriesReader(series);
        while (reader.TryRead()) SeriesReader.Unescape(reader.Value, new byte[reader.Value.Length]);
    }

    private sealed class CountingSink : ISampleSink
    {
        private int _count;

        public bool Add(in ExposedSample sample) => ++_count > 0;
    }
}
