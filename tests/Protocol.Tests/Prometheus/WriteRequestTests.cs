using System.Buffers;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Tests.Prometheus.Proto;
using Label = Weir.Protocol.Batches.Label;

namespace Weir.Protocol.Tests.Prometheus;

public sealed class WriteRequestTests
{
    private static readonly LabelSets Sets = new();

    [Fact]
    public void A_request_has_the_bytes_that_protobuf_prescribes()
    {
        var request = Request(Sets.Of([new Label("b", "c"), new Label("__name__", "up")]), [(300, 1.0)]);

        byte[] name = [0x0a, 14, 0x0a, 8, .. "__name__"u8, 0x12, 2, .. "up"u8];
        byte[] label = [0x0a, 6, 0x0a, 1, (byte)'b', 0x12, 1, (byte)'c'];
        byte[] sample = [0x12, 12, 0x09, 0, 0, 0, 0, 0, 0, 0xf0, 0x3f, 0x10, 0xac, 0x02];
        Assert.Equal([0x0a, (byte)(name.Length + label.Length + sample.Length), .. name, .. label, .. sample], request);
    }

    [Theory]
    [InlineData(0L, 0.0)]
    [InlineData(-1L, -0.0)]
    [InlineData(1_700_000_000_123L, double.NegativeInfinity)]
    [InlineData(long.MaxValue, double.Epsilon)]
    public void Another_reader_finds_the_same_sample(long timestamp, double value)
    {
        var request = WriteRequest.Parser.ParseFrom(
            Request(Sets.Of([new Label("__name__", "ü")]), [(timestamp, value)]));

        var sample = request.Timeseries.Single().Samples.Single();
        Assert.Equal("ü", request.Timeseries[0].Labels[0].Value);
        Assert.Equal(timestamp, sample.Timestamp);
        Assert.Equal(BitConverter.DoubleToInt64Bits(value), BitConverter.DoubleToInt64Bits(sample.Value));
    }

    [Fact]
    public void A_marker_of_staleness_keeps_its_bits()
    {
        var stale = BitConverter.UInt64BitsToDouble(0x7ff0000000000002);
        var reader = new WriteRequestReader(Request(Sets.Empty, [(1, stale)]));

        Assert.Equal(WriteToken.Series, reader.Read());
        Assert.Equal(WriteToken.Sample, reader.Read());
        Assert.Equal(0x7ff0000000000002UL, BitConverter.DoubleToUInt64Bits(reader.Value));
    }

    [Fact]
    public void What_another_writer_wrote_is_read_alone_and_joined()
    {
        Fuzz.Run(300, random =>
        {
            var (first, second) = (RandomRequest(random), RandomRequest(random));

            byte[] joined = [.. first.ToByteArray(), .. second.ToByteArray()];

            Assert.Equal([.. Describe(first), .. Describe(second)], Describe(joined));
        });
    }

    [Fact]
    public void Parts_hold_together_what_the_whole_held()
    {
        Fuzz.Run(300, random =>
        {
            var whole = RandomRequest(random).ToByteArray();
            Assert.True(WriteRequestSlice.TryCount(whole, out var count));
            var cut = random.Next(count + 1);
            var (first, second) = (new byte[whole.Length], new byte[whole.Length]);

            var firstBytes = WriteRequestSlice.Write(whole, 0, cut, first);
            var secondBytes = WriteRequestSlice.Write(whole, cut, count - cut, second);

            WriteRequestSlice.TryCount(first.AsSpan(0, firstBytes), out var inFirst);
            Assert.Equal(cut, inFirst);
            Assert.Equal(
                Describe(whole).Where(IsSample),
                [
                    .. Describe(first.AsSpan(0, firstBytes)).Where(IsSample),
                    .. Describe(second.AsSpan(0, secondBytes)).Where(IsSample),
                ]);
        });
    }

    [Fact]
    public void A_request_of_version_2_becomes_one_of_version_1()
    {
        Fuzz.Run(300, random =>
        {
            var expected = RandomRequest(random);
            var converted = new ArrayBufferWriter<byte>();

            Assert.True(new Protocol.Prometheus.SymbolRequest().TryConvert(
                WithSymbols(expected).ToByteArray(), converted, 1 << 20, out var fault), fault);

            // Histograms come before exemplars there.
            Assert.Equal(
                Describe(expected).Order(StringComparer.Ordinal),
                Describe(converted.WrittenSpan).Order(StringComparer.Ordinal));
        });
    }

    [Fact]
    public void A_request_of_version_1_becomes_one_of_version_2_and_back()
    {
        var (writer, converted) = (new SymbolRequestWriter(), new FieldBuffer());
        Fuzz.Run(300, random =>
        {
            var expected = RandomRequest(random);
            var back = new ArrayBufferWriter<byte>();

            Assert.True(writer.TryConvert(expected.ToByteArray(), converted, out var fault), fault);
            var request = Proto.SymbolRequest.Parser.ParseFrom(converted.Written);
            Assert.True(
                new Protocol.Prometheus.SymbolRequest().TryConvert(converted.Written, back, 1 << 20, out fault), fault);

            Assert.Equal("", request.Symbols[0]);
            Assert.Equal(request.Symbols.Count, request.Symbols.Distinct().Count());
            Assert.Equal(Describe(expected).Order(StringComparer.Ordinal),
                Describe(back.WrittenSpan).Order(StringComparer.Ordinal));
        });
    }

    [Fact]
    public void In_version_2_types_and_help_texts_stand_with_their_series()
    {
        var request = new WriteRequest
        {
            Metadata =
            {
                new Proto.MetricMetadata { Type = 3, MetricFamilyName = "wait_seconds", Help = "Time.", Unit = "s" },
                new Proto.MetricMetadata { Type = 2, MetricFamilyName = "up", Help = "Whether it is." },
            },
        };
        foreach (var name in new[] { "wait_seconds_bucket", "up", "other" })
        {
            request.Timeseries.Add(new TimeSeries
            {
                Labels = { new Proto.Label { Name = "__name__", Value = name } }, Samples = { new Proto.Sample() },
            });
        }

        var converted = new FieldBuffer();
        new SymbolRequestWriter().TryConvert(request.ToByteArray(), converted, out _);

        var read = Proto.SymbolRequest.Parser.ParseFrom(converted.Written);
        Assert.Equal(["3 Time. s", "2 Whether it is. ", ""], read.Timeseries.Select(series =>
            series.Metadata is { } said
                ? $"{said.Type} {read.Symbols[(int)said.HelpRef]} {read.Symbols[(int)said.UnitRef]}" : ""));
    }

    [Fact]
    public void A_small_table_cannot_name_more_than_the_limit()
    {
        var request = new Proto.SymbolRequest { Symbols = { "", new string('x', 1000) } };
        for (var i = 0; i < 100; i++) request.Timeseries.Add(new SymbolSeries { LabelsRefs = { 1, 1 } });
        var converted = new ArrayBufferWriter<byte>();

        Assert.False(new Protocol.Prometheus.SymbolRequest().TryConvert(
            request.ToByteArray(), converted, 10_000, out var fault));

        Assert.Contains("malformed labels in the series at byte", fault, StringComparison.Ordinal);
        Assert.InRange(converted.WrittenCount, 1, 10_000);
    }

    [Fact]
    public void Damaged_requests_end_with_a_fault_or_as_another_request()
    {
        Fuzz.Run(5000, random =>
        {
            var request = RandomRequest(random);
            _ = Describe(Fuzz.Damage(random, request.ToByteArray()));
            new SymbolRequestWriter().TryConvert(
                Fuzz.Damage(random, request.ToByteArray()), new FieldBuffer(), out _);
            new Protocol.Prometheus.SymbolRequest().TryConvert(
                Fuzz.Damage(random, WithSymbols(request).ToByteArray()), new ArrayBufferWriter<byte>(), 1 << 20, out _);
        });
    }

    [Theory]
    [InlineData(new byte[] { 0x0a }, 0, "a malformed request")]
    [InlineData(new byte[] { 0x08, 5 }, 2, "a series that is not a message")]
    [InlineData(new byte[] { 0x0a, 2, 0x08, 1 }, 2, "a malformed label")]
    [InlineData(new byte[] { 0x0a, 2, 0x10, 1 }, 4, "a sample that is not a message")]
    [InlineData(new byte[] { 0x0a, 4, 0x12, 2, 0x08, 1 }, 6, "a value that is not a double")]
    public void Malformed_requests_are_refused_with_place_and_reason(byte[] request, int offset, string fault)
    {
        var reader = new WriteRequestReader(request);

        while (reader.Read() < WriteToken.End) { }

        Assert.Equal((offset, fault), (reader.Offset, reader.Fault));
    }

    [Fact]
    public void Writing_samples_of_known_series_allocates_nothing()
    {
        var series = Sets.Of([new Label("__name__", "up")]);
        var buffer = new byte[1024];

        Allocations.AssertNone(() => Write(series, [(1, 2.0), (3, 4.0)], buffer));
    }

    private static byte[] Request(LabelSet series, ReadOnlySpan<(long Timestamp, double Value)> samples)
    {
        var buffer = new byte[1024];
        return buffer[..Write(series, samples, buffer)];
    }

    private static int Write(LabelSet series, ReadOnlySpan<(long Timestamp, double Value)> samples, Span<byte> buffer)
    {
        var bytes = 0;
        foreach (var (timestamp, value) in samples) bytes += WriteRequestWriter.SampleBytes(timestamp, value);
        var written = WriteRequestWriter.WriteSeriesHeader(buffer, series.Series, bytes);
        if (written != FieldWriter.Bytes(series.Series.Length + bytes) - bytes)
            throw new InvalidOperationException($"the header has {written} bytes");
        foreach (var (timestamp, value) in samples)
            written += WriteRequestWriter.WriteSample(buffer[written..], timestamp, value);
        return written;
    }

    private static bool IsSample(string text) => !text.StartsWith("exemplar", StringComparison.Ordinal);

    /// <summary>A line for each sample, histogram and exemplar.</summary>
    private static List<string> Describe(ReadOnlySpan<byte> request)
    {
        var found = new List<string>();
        var series = "";
        var reader = new WriteRequestReader(request);
        while (true)
        {
            switch (reader.Read())
            {
                case WriteToken.Series:
                    series = "";
                    var labels = new SeriesLabelReader(reader.Labels);
                    while (labels.Read())
                        series += $"{Encoding.UTF8.GetString(labels.Name)}={Encoding.UTF8.GetString(labels.Value)},";
                    break;
                case WriteToken.Sample: found.Add($"{series} {reader.Value} {reader.Timestamp}"); break;
                case WriteToken.Histogram: found.Add($"{series} histogram {reader.Timestamp}"); break;
                case WriteToken.Exemplar: found.Add($"exemplar {Convert.ToHexString(reader.Content)}"); break;
                default: return found;
            }
        }
    }

    private static IEnumerable<string> Describe(WriteRequest request) => request.Timeseries.SelectMany(one =>
    {
        var series = string.Concat(one.Labels.Select(label => $"{label.Name}={label.Value},"));
        return (IEnumerable<string>)
        [
            .. one.Samples.Select(sample => $"{series} {sample.Value} {sample.Timestamp}"),
            .. one.Exemplars.Select(exemplar => $"exemplar {Convert.ToHexString(exemplar.ToByteArray())}"),
            .. one.Histograms.Select(histogram => $"{series} histogram {histogram.Timestamp}"),
        ];
    });

    private static WriteRequest RandomRequest(Random random)
    {
        var request = new WriteRequest();
        for (var series = random.Next(4); series > 0; series--)
        {
            var one = new TimeSeries();
            for (var i = random.Next(4); i > 0; i--) one.Labels.Add(RandomLabel(random));
            for (var i = random.Next(4); i > 0; i--)
                one.Samples.Add(new Proto.Sample { Value = random.Next(5), Timestamp = random.Next(-5, 5000) });
            for (var i = random.Next(2); i > 0; i--)
                one.Exemplars.Add(new Exemplar { Labels = { RandomLabel(random) }, Value = 3, Timestamp = 7 });
            for (var i = random.Next(2); i > 0; i--)
                one.Histograms.Add(new Histogram { CountInt = 3, Sum = 0.5, Timestamp = random.Next(9) });
            request.Timeseries.Add(one);
        }

        return request;
    }

    private static Proto.Label RandomLabel(Random random) =>
        new() { Name = $"l{random.Next(9)}", Value = new string('v', random.Next(1, 200)) };

    private static Proto.SymbolRequest WithSymbols(WriteRequest request)
    {
        var converted = new Proto.SymbolRequest { Symbols = { "" } };
        foreach (var series in request.Timeseries)
        {
            var one = new SymbolSeries
            {
                LabelsRefs = { series.Labels.SelectMany(Refs) }, Samples = { series.Samples },
                Histograms = { series.Histograms },
            };
            one.Exemplars.AddRange(series.Exemplars.Select(exemplar => new SymbolExemplar
            {
                LabelsRefs = { exemplar.Labels.SelectMany(Refs) }, Value = exemplar.Value,
                Timestamp = exemplar.Timestamp,
            }));
            converted.Timeseries.Add(one);
        }

        return converted;

        uint[] Refs(Proto.Label label) => [RefOf(label.Name), RefOf(label.Value)];

        uint RefOf(string text)
        {
            if (!converted.Symbols.Contains(text)) converted.Symbols.Add(text);
            return (uint)converted.Symbols.IndexOf(text);
        }
    }
}
