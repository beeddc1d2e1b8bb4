using System.Text;
using Google.Protobuf;
using Weir.Protocol.Otlp;
using Weir.Support.Otlp;

namespace Weir.Protocol.Tests.Otlp;

public sealed class OtlpJsonTests
{
    private static readonly string[] Pieces =
        ["{", "}", "[", "]", "\"", ":", ",", "null", "1e9", "\"resourceLogs\"", "\\ud800", "-1", "true"];

    [Theory]
    [InlineData(OtlpSignal.Logs, """{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"7"}]}]}]}""",
        """{"resource_logs":[{"scopeLogs":[{"log_records":[{"time_unix_nano":"7"}]}]}]}""")]
    [InlineData(OtlpSignal.Traces, """{"resourceSpans":[{"scopeSpans":[{"spans":[{"traceState":"a"}]}]}]}""",
        """{"resource_spans":[{"scope_spans":[{"spans":[{"trace_state":"a"}]}]}]}""")]
    [InlineData(OtlpSignal.Metrics,
        """{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"sum":{"dataPoints":[{"asInt":1}]}}]}]}]}""",
        """{"resource_metrics":[{"scope_metrics":[{"metrics":[{"sum":{"data_points":[{"as_int":1}]}}]}]}]}""")]
    public void Names_may_be_those_of_the_proto_files(OtlpSignal signal, string camelCase, string snakeCase) =>
        Assert.Equal(Convert(signal, camelCase), Convert(signal, snakeCase));

    [Fact]
    public void A_log_record_is_the_same_in_both_forms()
    {
        var request = LogsRequest.Parser.ParseFrom(Convert(OtlpSignal.Logs, """
            { "resourceLogs": [ { "resource": { "attributes": [
                { "key": "service.name", "value": { "stringValue": "shop" } } ] },
              "scopeLogs": [ { "scope": { "name": "lib" }, "later": [ { "x": 1 } ], "logRecords": [ {
                "timeUnixNano": "1700000000000000001", "observedTimeUnixNano": 7, "severityNumber": 9,
                "severityText": "INFO", "body": { "stringValue": "gr\u00f6\u00dfer" }, "eventName": null,
                "traceId": "5b8efff798038103d269b633813fc60c", "spanId": "EEE19B7EC3C1B174", "flags": 1,
                "attributes": [
                  { "key": "a", "value": {
                    "arrayValue": { "values": [ { "intValue": "-5" }, { "boolValue": true } ] } } },
                  { "key": "b", "value": { "bytesValue": "AQI=" } }, { "key": "c", "value": { "doubleValue": 0.5 } }
                ] } ] } ] } ] }
            """));

        var record = new LogRecord
        {
            TimeUnixNano = 1700000000000000001,
            ObservedTimeUnixNano = 7,
            SeverityNumber = 9,
            SeverityText = "INFO",
            Body = new AnyValue { StringValue = "größer" },
            TraceId = ByteString.CopyFrom(System.Convert.FromHexString("5b8efff798038103d269b633813fc60c")),
            SpanId = ByteString.CopyFrom(System.Convert.FromHexString("EEE19B7EC3C1B174")),
            Flags = 1,
            Attributes =
            {
                new KeyValue
                {
                    Key = "a",
                    Value = new AnyValue
                    {
                        ArrayValue = new ArrayValue
                        {
                            Values = { new AnyValue { IntValue = -5 }, new AnyValue { BoolValue = true } },
                        },
                    },
                },
                new KeyValue { Key = "b", Value = new AnyValue { BytesValue = ByteString.CopyFrom(1, 2) } },
                new KeyValue { Key = "c", Value = new AnyValue { DoubleValue = 0.5 } },
            },
        };
        Assert.Equal(record, request.ResourceLogs[0].ScopeLogs[0].LogRecords[0]);
        Assert.Equal("shop", request.ResourceLogs[0].Resource.Attributes[0].Value.StringValue);
    }

    [Fact]
    public void Points_of_metrics_keep_their_numbers()
    {
        var request = MetricsRequest.Parser.ParseFrom(Convert(OtlpSignal.Metrics, """
            {"resourceMetrics":[{"scopeMetrics":[{"metrics":[
              {"name":"n","sum":{"isMonotonic":true,"aggregationTemporality":2,"dataPoints":[{"asInt":"-3"}]}},
              {"name":"h","histogram":{"dataPoints":[
                {"count":"3","sum":"NaN","bucketCounts":["1",2],"explicitBounds":[0.5]}]}},
              {"name":"e","exponentialHistogram":{"dataPoints":[
                {"scale":-2,"positive":{"offset":-1,"bucketCounts":["4"]}}]}}
            ]}]}]}
            """)).ResourceMetrics[0].ScopeMetrics[0].Metrics;

        Assert.Equal(-3, request[0].Sum.DataPoints[0].AsInt);
        Assert.True(request[0].Sum.IsMonotonic);
        Assert.Equal([1UL, 2UL], request[1].Histogram.DataPoints[0].BucketCounts);
        Assert.True(double.IsNaN(request[1].Histogram.DataPoints[0].Sum));
        Assert.Equal(-2, request[2].ExponentialHistogram.DataPoints[0].Scale);
        Assert.Equal(-1, request[2].ExponentialHistogram.DataPoints[0].Positive.Offset);
    }

    [Theory]
    [InlineData("", "invalid JSON")]
    [InlineData("[]", "expected an object at byte 0")]
    [InlineData("{\"resourceSpans\":{}}", "expected an array for resourceSpans at byte 17")]
    [InlineData("{\"resourceSpans\":[{\"scopeSpans\":[{\"spans\":[{\"spanId\":\"zz\"}]}]}]}", "invalid ID in spanId")]
    [InlineData("{\"resourceSpans\":[{\"scopeSpans\":[{\"spans\":[{\"kind\":\"x\"}]}]}]}", "invalid number in kind")]
    [InlineData("{\"resourceSpans\":[{\"scopeSpans\":[{\"spans\":[{\"name\":1}]}]}]}", "wrong type for field name")]
    [InlineData("{\"resourceSpans\":[]} x", "invalid JSON")]
    public void A_mistake_is_named(string json, string fault)
    {
        Assert.False(new OtlpJson().TryConvert(OtlpSignal.Traces, Encoding.UTF8.GetBytes(json), out var found));

        Assert.StartsWith(fault, found, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(OtlpSignal.Traces, "'spans':[{'kind':?}]", "SPAN_KIND_CLIENT", "3")]
    [InlineData(OtlpSignal.Traces, "'spans':[{'status':{'code':?}}]", "STATUS_CODE_ERROR", "2")]
    [InlineData(OtlpSignal.Logs, "'logRecords':[{'severityNumber':?}]", "SEVERITY_NUMBER_WARN2", "14")]
    [InlineData(OtlpSignal.Metrics, "'metrics':[{'sum':{'aggregationTemporality':?}}]",
        "AGGREGATION_TEMPORALITY_CUMULATIVE", "2")]
    public void An_enum_name_stands_for_its_number(OtlpSignal signal, string items, string name, string number)
    {
        var kind = signal == OtlpSignal.Traces ? "Spans" : signal.ToString();
        byte[] With(string value) => Convert(signal, $"{{'resource{kind}':[{{'scope{kind}':[{{{items}}}]}}]}}"
            .Replace("?", value, StringComparison.Ordinal).Replace('\'', '"'));

        Assert.Equal(With(number), With($"'{name}'"));
        Assert.NotEqual(With("1"), With($"'{name}'"));
    }

    [Fact]
    public void What_is_taken_is_a_valid_request()
    {
        const string Valid = """{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"a"}}]}]}]}""";
        var json = new OtlpJson();
        Fuzz.Run(3000, random =>
        {
            var damaged = Encoding.UTF8.GetBytes(Fuzz.Damage(random, Valid, Pieces));

            if (json.TryConvert(OtlpSignal.Logs, damaged, out _))
                Assert.True(ExportRequest.TryInspect(OtlpSignal.Logs, json.Request, out _, out var fault), fault);
        });
    }

    private static byte[] Convert(OtlpSignal signal, string text)
    {
        var json = new OtlpJson();
        Assert.True(json.TryConvert(signal, Encoding.UTF8.GetBytes(text), out var fault), fault);
        return json.Request.ToArray();
    }
}
