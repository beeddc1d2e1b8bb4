using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Support;

namespace Weir.Protocol.Tests.Prometheus;

public sealed class ProtobufPageTests
{
    private static readonly byte[] Page =
    [
        .. Family("requests", 0, Message(
            (1, Pair("code", "a\"b")),
            (3, [.. Double(1, 17), .. Bytes(2, Exemplar)]))),
        .. Family("my.gauge", 1, [.. Bytes(2, Double(1, double.NaN)), .. Number(6, 77)]),
        .. Family("wait", 2, Bytes(4,
            [.. Number(1, 4), .. Double(2, 1.5), .. Bytes(3, [.. Double(1, 0.5), .. Double(2, 0.2)])])),
        .. Family("size", 4, Bytes(7, Histogram)),
    ];

    private static byte[] Exemplar =>
        [.. Bytes(1, Pair("trace", "x")), .. Double(2, 0.5), .. Bytes(3, Number(1, 2))];

    // One classic bucket; schema 3, a zero bucket, one span with the deltas 1 and -1, which are 2 and 1 in zigzag.
    private static byte[] Histogram =>
    [
        .. Number(1, 3), .. Double(2, 6.5), .. Bytes(3, [.. Number(1, 2), .. Double(2, 1)]),
        .. Number(5, 6), .. Double(6, 0.001), .. Number(7, 1),
        .. Bytes(12, [.. Number(1, 0), .. Number(2, 2)]), .. Number(13, 2), .. Number(13, 1),
    ];

    [Fact]
    public void A_page_of_protobuf_gives_the_series_that_its_text_would()
    {
        var (samples, problem) = PageSink.Read(Page, ExpositionFormat.Protobuf);

        Assert.Equal("", problem);
        Assert.Equal(
        [
            """requests{code="a\"b",} 17 1000 3=[1=[1=trace 2=x] 2=0.5 3=2000]""",
            """{"my.gauge",} NaN 77""",
            """wait{quantile="0.5"} 0.2 1000""", "wait_sum{} 1.5 1000", "wait_count{} 4 1000",
            """size_bucket{le="1"} 2 1000""", """size_bucket{le="+Inf"} 3 1000""", "size_sum{} 6.5 1000",
            "size_count{} 3 1000",
        ], samples);
    }

    [Fact]
    public void A_page_of_protobuf_says_what_its_metrics_are()
    {
        var sink = new PageSink();

        new PageReader().TryRead(Page, ExpositionFormat.Protobuf, new PageOptions(PageSink.Now), sink, out _);

        Assert.Equal(
        [
            "3=[1=1 2=requests 4=Help.]", "3=[1=2 2=my.gauge 4=Help.]", "3=[1=5 2=wait 4=Help.]",
            "3=[1=3 2=size 4=Help.]",
        ], sink.Metadata);
    }

    [Fact]
    public void A_native_histogram_is_sent_in_the_form_of_remote_write()
    {
        var options = new PageOptions(PageSink.Now) { ReadsNativeHistograms = true };

        var (samples, _) = PageSink.Read(Family("size", 4, Bytes(7, Histogram)), ExpositionFormat.Protobuf, options);
        var (both, _) = PageSink.Read(Family("size", 4, Bytes(7, Histogram)), ExpositionFormat.Protobuf,
            options with { ReadsClassicBesideNative = true });

        // Count, sum, schema, zero threshold, zero count, a span, its deltas packed, the time.
        Assert.Equal(["size{} histogram 1000 4=[1=3 3=6.5 4=6 5=0.001 6=1 11=[1=0 2=2] 12=[] 15=1000]"], samples);
        Assert.Equal(5, both.Count);
    }

    // Schema 0, the buckets 1 to 4 with 1, 2, 3 and 4; in twos, which is schema -1, they hold 3 and 7.
    [Theory]
    [InlineData(4u, 0, "4=0 11=[1=2 2=4]")]
    [InlineData(2u, 0, "4=1 11=[1=2 2=2]")]
    [InlineData(0u, 3, "4=1 11=[1=2 2=2]")]
    [InlineData(1u, 0, "4=3 11=[1=2 2=1]")]
    public void Buckets_that_are_too_many_or_too_narrow_are_merged(uint most, double factor, string part)
    {
        var (samples, problem) = ReadLimited(FourBuckets(spans: 12), most, factor);

        Assert.Equal("", problem);
        Assert.Contains(part, Assert.Single(samples), StringComparison.Ordinal);
    }

    [Fact]
    public void A_histogram_with_too_many_buckets_of_any_width_fails_the_page()
    {
        var (_, problem) = ReadLimited([.. FourBuckets(spans: 9), .. FourBuckets(spans: 12)], most: 1, factor: 0);

        Assert.Equal("native_histogram_bucket_limit exceeded: size", problem);
    }

    [Fact]
    public void A_page_that_is_cut_is_refused()
    {
        var whole = PageSink.Read(Page, ExpositionFormat.Protobuf);
        var cut = PageSink.Read(Page.AsSpan(0, Page.Length - 1), ExpositionFormat.Protobuf);

        Assert.Equal("", whole.Problem);
        Assert.StartsWith("the response is truncated", cut.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void No_page_is_too_broken_to_be_read_or_refused() => Fuzz.Run(5_000, random =>
    {
        var page = random.Next(4) == 0 ? Fuzz.Bytes(random, 300) : Fuzz.Damage(random, Page);

        PageSink.Read(page, ExpositionFormat.Protobuf, new PageOptions(1)
        {
            ReadsNativeHistograms = true,
            HistogramBucketsMax = (uint)random.Next(3),
            HistogramFactorMin = random.Next(3),
        });
    });

    private static byte[] FourBuckets(int spans) =>
    [
        .. Number(5, 0), .. Bytes(spans, [.. Number(1, 2), .. Number(2, 4)]),
        .. Enumerable.Repeat(Number(spans + 1, 2), 4).SelectMany(difference => difference),
    ];

    private static (IReadOnlyList<string> Samples, string Problem) ReadLimited(
        byte[] histogram, uint most, double factor) => PageSink.Read(
        Family("size", 4, Bytes(7, histogram)), ExpositionFormat.Protobuf, new PageOptions(1)
        {
            ReadsNativeHistograms = true, HistogramBucketsMax = most, HistogramFactorMin = factor,
        });

    private static byte[] Family(string name, ulong type, byte[] metric)
    {
        byte[] family = [.. Text(1, name), .. Text(2, "Help."), .. Number(3, type), .. Bytes(4, metric)];
        var buffer = new FieldBuffer();
        buffer.Varint((ulong)family.Length);
        return [.. buffer.Written, .. family];
    }

    private static byte[] Message(params (int Field, byte[] Content)[] parts) =>
        [.. parts.SelectMany(part => Bytes(part.Field, part.Content))];

    private static byte[] Pair(string name, string value) => [.. Text(1, name), .. Text(2, value)];

    private static byte[] Text(int field, string text) => Bytes(field, System.Text.Encoding.UTF8.GetBytes(text));

    private static byte[] Bytes(int field, byte[] content) => Build(buffer => buffer.Bytes(field, content));

    private static byte[] Number(int field, ulong value) => Build(buffer => buffer.Number(field, value));

    private static byte[] Double(int field, double value) => Build(buffer => buffer.Double(field, value));

    private static byte[] Build(Action<FieldBuffer> add)
    {
        var buffer = new FieldBuffer();
        add(buffer);
        return buffer.Written.ToArray();
    }
}
