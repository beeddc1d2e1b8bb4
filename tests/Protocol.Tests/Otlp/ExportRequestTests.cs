using Google.Protobuf;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Support.Otlp;

namespace Weir.Protocol.Tests.Otlp;

public sealed class ExportRequestTests
{
    [Fact]
    public void A_repair_changes_only_invalid_strings()
    {
        // 126 bytes: after the repair, the lengths of the string and its message need a second byte.
        var text = new string('x', 124);
        var bytes = new AnyValue { BytesValue = ByteString.CopyFrom(0xff, 0xfe) };
        var request = Logs(new LogRecord { SeverityText = text + "??", Body = bytes });
        Assert.Null(ExportRepair.Repair(OtlpSignal.Logs, request));
        request.AsSpan(request.AsSpan().IndexOf("??"u8), 2).Fill(0xff);

        var repaired = ExportRepair.Repair(OtlpSignal.Logs, request);

        Assert.Equal(Logs(new LogRecord { SeverityText = text + "\ufffd\ufffd", Body = bytes }), repaired);
    }

    [Fact]
    public void What_another_writer_wrote_is_counted_alone_and_joined()
    {
        Fuzz.Run(300, random =>
        {
            var signal = (OtlpSignal)random.Next(3);
            var (first, second) = (Random(random, signal), Random(random, signal));

            byte[] joined = [.. first.ToByteArray(), .. second.ToByteArray()];

            Assert.True(ExportRequest.TryInspect(signal, joined, out var facts, out var fault), fault);
            Assert.Equal(ItemsOf(first) + ItemsOf(second), facts.Items);
        });
    }

    [Fact]
    public void Times_are_those_of_the_oldest_and_the_newest_record()
    {
        var request = Logs(
            new LogRecord { TimeUnixNano = 20 }, new LogRecord { ObservedTimeUnixNano = 10 }, new LogRecord(),
            new LogRecord { TimeUnixNano = 15, ObservedTimeUnixNano = 99 });

        Assert.True(ExportRequest.TryInspect(OtlpSignal.Logs, request, out var facts, out _));

        Assert.Equal(new ExportFacts(4, 10, 20), facts);
    }

    [Fact]
    public void A_damaged_request_is_refused_or_read_and_never_throws()
    {
        Fuzz.Run(2000, random =>
        {
            var signal = (OtlpSignal)random.Next(3);
            var damaged = Fuzz.Damage(random, Random(random, signal).ToByteArray());

            if (!ExportRequest.TryInspect(signal, damaged, out _, out var fault))
            {
                Assert.Contains(" at byte ", fault, StringComparison.Ordinal);
                return;
            }

            Assert.True(ExportRequestSlice.TryCount(damaged, out var records));
            ExportRequestSlice.Write(damaged, 0, records / 2, new byte[damaged.Length]);
        });
    }

    [Fact]
    public void Text_that_is_no_UTF_8_is_refused_with_its_place()
    {
        var request = Logs(new LogRecord { SeverityText = "??" });
        request.AsSpan(request.AsSpan().IndexOf("??"u8)).Fill(0xff);

        Assert.False(ExportRequest.TryInspect(OtlpSignal.Logs, request, out _, out var fault));

        Assert.Equal($"invalid UTF-8 in severityText at byte {request.Length - 2} of the request", fault);
    }

    [Theory]
    [InlineData(40, true)]
    [InlineData(100, false)]
    public void Values_within_values_have_a_limit(int depth, bool isTaken)
    {
        var value = new AnyValue { IntValue = 1 };
        for (var i = 0; i < depth; i++) value = new AnyValue { ArrayValue = new ArrayValue { Values = { value } } };

        Assert.Equal(isTaken, ExportRequest.TryInspect(
            OtlpSignal.Logs, Logs(new LogRecord { Body = value }), out _, out _));
    }

    [Fact]
    public void A_warm_check_allocates_nothing()
    {
        var request = Random(new Random(1), OtlpSignal.Metrics).ToByteArray();

        Allocations.AssertNone(() => ExportRequest.TryInspect(OtlpSignal.Metrics, request, out _, out _));
    }

    [Fact]
    public void Parts_hold_together_what_the_whole_held()
    {
        Fuzz.Run(300, random =>
        {
            var signal = (OtlpSignal)random.Next(3);
            var message = Random(random, signal);
            var whole = message.ToByteArray();
            Assert.True(ExportRequestSlice.TryCount(whole, out var count));
            var cut = random.Next(count + 1);
            var (first, second) = (new byte[whole.Length], new byte[whole.Length]);

            var firstBytes = ExportRequestSlice.Write(whole, 0, cut, first);
            var secondBytes = ExportRequestSlice.Write(whole, cut, count - cut, second);

            ExportRequestSlice.TryCount(first.AsSpan(0, firstBytes), out var inFirst);
            Assert.Equal(cut, inFirst);
            Assert.Equal(
                RecordsOf(message),
                [
                    .. RecordsOf(message.Descriptor.Parser.ParseFrom(first, 0, firstBytes)),
                    .. RecordsOf(message.Descriptor.Parser.ParseFrom(second, 0, secondBytes)),
                ]);
        });
    }

    [Fact]
    public void A_part_takes_as_many_records_as_fit_and_always_one()
    {
        var record = new LogRecord { SeverityText = new string('x', 100) };
        var request = Logs(record, record, record, record, record);
        var each = FieldWriter.Bytes(record.CalculateSize());

        Assert.Equal([2, 2, 1], Split(OtlpSignal.Logs, request, new(each * 2)).Select(part => part.Count));
        Assert.Equal([1, 1, 1, 1, 1], Split(OtlpSignal.Logs, request, new(10)).Select(part => part.Count));
        Assert.Equal(request, Assert.Single(Split(OtlpSignal.Logs, request, new(each * 5))).Request.ToArray());
    }

    [Fact]
    public void A_split_keeps_each_record_in_order_with_its_resource_and_scope() => Fuzz.Run(300, random =>
    {
        var signal = (OtlpSignal)random.Next(3);
        var whole = Random(random, signal);

        var parts = Split(signal, whole.ToByteArray(), new PartLimits(random.Next(1, 2000)));

        Assert.Equal(
            Describe(whole),
            parts.SelectMany(part => Describe(whole.Descriptor.Parser.ParseFrom(part.Request.ToArray()))));
        Assert.Equal(ItemsOf(whole), parts.Sum(part => part.Count));
    });

    [Fact]
    public void Only_a_metric_above_its_limit_is_split_between_its_points()
    {
        var points = Enumerable.Range(1, 100).Select(number => new NumberPoint { AsInt = number });
        var metric = new Metric { Name = "requests", Sum = new Sum { DataPoints = { points }, IsMonotonic = true } };
        var request = new MetricsRequest
        {
            ResourceMetrics = { new ResourceMetrics { ScopeMetrics = { new ScopeMetrics { Metrics = { metric } } } } },
        }.ToByteArray();

        var parts = Split(OtlpSignal.Metrics, request, new PartLimits(110) { MetricBytesMax = 500 })
            .ConvertAll(part => (Metric)RecordsOf(MetricsRequest.Parser.ParseFrom(part.Request)).Single());

        Assert.Equal(10, parts.Count);
        Assert.Equal(metric.Sum.DataPoints, parts.SelectMany(part => part.Sum.DataPoints));
        Assert.All(parts, part => Assert.Equal(("requests", true), (part.Name, part.Sum.IsMonotonic)));
        Assert.Single(Split(OtlpSignal.Metrics, request, new PartLimits(110) { MetricBytesMax = 5000 }));
    }

    [Fact]
    public void A_large_resource_limits_the_records_of_a_part()
    {
        var request = LogsRequest.Parser.ParseFrom(Logs([.. Enumerable.Repeat(new LogRecord(), 100)]));
        request.ResourceLogs[0].SchemaUrl = new string('x', 100_000);

        var parts = Split(OtlpSignal.Logs, request.ToByteArray(), new(1 << 20) { ExpandedBytesMax = 1 << 20 });

        Assert.Equal(Enumerable.Repeat(10, 10), parts.Select(part => part.Count));
    }

    [Fact]
    public void The_heaviest_record_does_not_depend_on_the_number_of_records()
    {
        var heavy = new LogRecord { Attributes = { Enumerable.Repeat(new KeyValue { Key = "k" }, 1000) } };
        long Measure(params LogRecord[] all) => ExportSplitter.MeasureHeaviestRecord(OtlpSignal.Logs, Logs(all));

        Assert.Equal(Measure(heavy), Measure(heavy, new LogRecord(), heavy));
        Assert.True(Measure(heavy) > 100 * Measure(new LogRecord()));
    }

    private static List<TelemetryBatch> Split(OtlpSignal signal, byte[] request, PartLimits limits)
    {
        Assert.True(ExportRequest.TryInspect(signal, request, out var facts, out _));
        var splitter = new ExportSplitter(new TelemetryBatch(signal, request, request.Length, facts), limits);
        var parts = new List<TelemetryBatch>();
        while (splitter.HasRest) parts.Add(splitter.Take());
        return parts;
    }

    /// <summary>Lists each record with everything that its resource and scope say about it.</summary>
    private static IEnumerable<string> Describe(IMessage request) => request switch
    {
        LogsRequest logs => logs.ResourceLogs.SelectMany(owner => owner.ScopeLogs.SelectMany(scope => scope.LogRecords
            .Select(record => $"{owner.Resource} {owner.SchemaUrl} {scope.Scope} {scope.SchemaUrl} {record}"))),
        MetricsRequest metrics => metrics.ResourceMetrics.SelectMany(owner => owner.ScopeMetrics.SelectMany(scope =>
            scope.Metrics.Select(record => $"{owner.Resource} {owner.SchemaUrl} {scope.Scope} {record}"))),
        _ => ((TracesRequest)request).ResourceSpans.SelectMany(owner => owner.ScopeSpans.SelectMany(scope =>
            scope.Spans.Select(record => $"{owner.Resource} {owner.SchemaUrl} {scope.Scope} {record}"))),
    };

    private static byte[] Logs(params LogRecord[] records) => new LogsRequest
    {
        ResourceLogs = { new ResourceLogs { ScopeLogs = { new ScopeLogs { LogRecords = { records } } } } },
    }.ToByteArray();

    private static IMessage Random(Random random, OtlpSignal signal) => RandomTelemetry.Request(random, (byte)signal);

    private static int ItemsOf(IMessage request) => request switch
    {
        MetricsRequest metrics => metrics.ResourceMetrics.SelectMany(one => one.ScopeMetrics)
            .SelectMany(scope => scope.Metrics).Sum(metric =>
                (metric.Gauge?.DataPoints.Count ?? 0) + (metric.Sum?.DataPoints.Count ?? 0)
                + (metric.Histogram?.DataPoints.Count ?? 0) + (metric.ExponentialHistogram?.DataPoints.Count ?? 0)
                + (metric.Summary?.DataPoints.Count ?? 0)),
        _ => RecordsOf(request).Count(),
    };

    private static IEnumerable<IMessage> RecordsOf(IMessage request) => request switch
    {
        LogsRequest logs => logs.ResourceLogs.SelectMany(one => one.ScopeLogs).SelectMany(scope => scope.LogRecords),
        MetricsRequest metrics =>
            metrics.ResourceMetrics.SelectMany(one => one.ScopeMetrics).SelectMany(scope => scope.Metrics),
        _ => ((TracesRequest)request).ResourceSpans.SelectMany(one => one.ScopeSpans).SelectMany(scope => scope.Spans),
    };
}
