using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>What <c>otelcol.exporter.loki</c> makes of log records.</summary>
public sealed class RecordLinesTests
{
    private const string Exporter = "exporter=\"OTLP\"";

    [Theory]
    [InlineData("service.name=shop", "", """{exporter="OTLP", job="shop"}""",
        """{"body":"text","resources":{"service.name":"shop"}}""")]
    [InlineData("service.name=shop,service.namespace=eu,service.instance.id=i1", "",
        """{exporter="OTLP", instance="i1", job="eu/shop"}""",
        """{"body":"text","resources":{"service.instance.id":"i1","service.name":"shop","service.namespace":"eu"}}""")]
    [InlineData("", "a=1,loki.attribute.labels=a", """{a="1", exporter="OTLP"}""", """{"body":"text"}""")]
    [InlineData("", "a=1,b=2,loki.attribute.labels=a; b", """{a="1", b="2", exporter="OTLP"}""",
        """{"body":"text"}""")]
    [InlineData("", "a=1,loki.attribute.labels=b", """{exporter="OTLP"}""",
        """{"body":"text","attributes":{"a":"1"}}""")]
    [InlineData("host.name=h,loki.resource.labels=host.name", "", """{exporter="OTLP", host_name="h"}""",
        """{"body":"text"}""")]
    [InlineData("host.name=h", "loki.resource.labels=host.name", """{exporter="OTLP", host_name="h"}""",
        """{"body":"text"}""")]
    [InlineData("", "5xx=1,loki.attribute.labels=5xx", """{exporter="OTLP", key_5xx="1"}""", """{"body":"text"}""")]
    [InlineData("team=a,loki.tenant=team", "", """{exporter="OTLP", team="a"}""", """{"body":"text"}""")]
    [InlineData("", "team=a,loki.tenant=team", """{exporter="OTLP", team="a"}""", """{"body":"text"}""")]
    [InlineData("", "exporter=mine,loki.attribute.labels=exporter", """{exporter="mine"}""", """{"body":"text"}""")]
    [InlineData("loki.format=raw", "a=1", """{exporter="OTLP"}""", "text")]
    [InlineData("", "loki.format=raw", """{exporter="OTLP"}""", "text")]
    [InlineData("loki.format=logfmt,r=x y", "a=1", """{exporter="OTLP"}""",
        "msg=text attribute_a=1 resource_r=\"x y\"")]
    public void Hints_make_labels_and_the_rest_stays_in_the_line(
        string resource, string attributes, string labels, string line)
    {
        var record = new LogRecord { Body = Text("text"), Attributes = { Pairs(attributes) } };

        Assert.Equal((labels, line, 7L), Convert(record, resource));
    }

    [Theory]
    [InlineData(1, "TRACE")]
    [InlineData(4, "TRACE4")]
    [InlineData(5, "DEBUG")]
    [InlineData(9, "INFO")]
    [InlineData(10, "INFO2")]
    [InlineData(13, "WARN")]
    [InlineData(17, "ERROR")]
    [InlineData(21, "FATAL")]
    [InlineData(24, "FATAL4")]
    public void A_severity_becomes_the_level(int severity, string level) => Assert.Equal(
        ($"{{{Exporter}, level=\"{level}\"}}", """{"body":"text"}""", 7L),
        Convert(new LogRecord { Body = Text("text"), SeverityNumber = severity }));

    [Theory]
    [InlineData(RecordText.Raw, true)]
    [InlineData(RecordText.Json, false)]
    public void A_severity_without_a_number_is_a_label_only_for_searches(string format, bool isLabel)
    {
        var (labels, _, _) = Convert(new LogRecord { SeverityText = "ERROR" }, format: format);

        Assert.Equal(isLabel, labels.Contains("level=\"ERROR\""));
    }

    [Fact]
    public void A_level_that_is_there_stays() => Assert.Equal(
        $"{{{Exporter}, level=\"notice\"}}",
        Convert(new LogRecord { SeverityNumber = 9, Attributes = { Pairs("level=notice") } }).Labels);

    [Fact]
    public void All_that_a_record_has_is_in_its_JSON()
    {
        var record = new LogRecord
        {
            Body = new AnyValue { KvlistValue = new KeyValueList { Values = { Pairs("k=v") } } },
            TraceId = Google.Protobuf.ByteString.CopyFrom(new byte[16]),
            SpanId = Google.Protobuf.ByteString.CopyFrom(new byte[8]),
            SeverityText = "Info",
            Flags = 1,
            Attributes = { Pairs("b=2,a=1") },
        };

        Assert.Equal(
            ("{'body':{'k':'v'},'traceid':'00000000000000000000000000000000','spanid':'0000000000000000',"
                + "'severity':'Info','flags':1,'attributes':{'a':'1','b':'2'},'resources':{'r':'x'},"
                + "'instrumentation_scope':{'name':'lib','version':'1.2'}}").Replace('\'', '"'),
            Convert(record, "r=x", new Scope { Name = "lib", Version = "1.2" }).Line);
    }

    [Theory]
    [InlineData(5UL, 6UL, 5L)]
    [InlineData(0UL, 6UL, 6L)]
    [InlineData(0UL, 0UL, 7L)]
    public void The_time_is_the_first_that_is_known(ulong time, ulong observed, long expected) => Assert.Equal(
        expected, Convert(new LogRecord { TimeUnixNano = time, ObservedTimeUnixNano = observed }).Time);

    private static (string Labels, string Line, long Time) Convert(
        LogRecord record, string resource = "", Scope? scope = null, string format = RecordText.Json)
    {
        var request = CollectingTelemetry.Batch(OtlpSignal.Logs, new LogsRequest
        {
            ResourceLogs =
            {
                new ResourceLogs
                {
                    Resource = new Resource { Attributes = { Pairs(resource) } },
                    ScopeLogs = { new ScopeLogs { Scope = scope ?? new Scope(), LogRecords = { record } } },
                },
            },
        });
        using var batch = new RecordLines(new LabelSets(), format).Convert(request.Request, now: 7);
        var entry = batch[0];
        return (entry.Labels.ToString(), Encoding.UTF8.GetString(batch.Line(entry)), entry.Timestamp);
    }

    private static AnyValue Text(string text) => new() { StringValue = text };

    /// <param name="text"><c>a=b,c=d</c>; a semicolon stands for a comma in a value.</param>
    private static IEnumerable<KeyValue> Pairs(string text) =>
        from pair in text.Split(',', StringSplitOptions.RemoveEmptyEntries)
        let split = pair.IndexOf('=', StringComparison.Ordinal)
        select new KeyValue { Key = pair[..split], Value = Text(pair[(split + 1)..].Replace(';', ',')) };
}
