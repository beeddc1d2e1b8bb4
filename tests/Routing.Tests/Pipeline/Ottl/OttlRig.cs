using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Ottl;

/// <summary>Runs statements on one record of each context. In statements and results a single quote stands for a
/// double one.</summary>
internal static class OttlRig
{
    /// <summary>What a statement gives that has no value for the record.</summary>
    public const string Fault = "fault";

    private const string Logs = """
        {'resourceLogs':[{'resource':{'attributes':[@host=h1]},'schemaUrl':'r','scopeLogs':[{'schemaUrl':'s',
        'scope':{'name':'lib'},'logRecords':[{'timeUnixNano':'1709251199000000123','body':{'stringValue':'text'},
        'attributes':[@a=1]}]}]}]}
        """;

    private const string Traces = """
        {'resourceSpans':[{'scopeSpans':[{'spans':[{'name':'s','kind':2,'traceState':'a=1, b=2',
        'startTimeUnixNano':'1000','endTimeUnixNano':'2500001000','events':[{'name':'x'},{'name':'y'}]}]}]}]}
        """;

    private const string Metrics = """
        {'resourceMetrics':[{'scopeMetrics':[{'metrics':[{'name':'g','gauge':{'dataPoints':[{'asInt':'4'}]}},
        {'name':'h','histogram':{'aggregationTemporality':2,'dataPoints':[{'count':'3','bucketCounts':['1','2'],
        'explicitBounds':[0.5]}]}},{'name':'e','exponentialHistogram':{'dataPoints':[{'scale':-2,
        'positive':{'offset':-1,'bucketCounts':['300']}}]}}]}]}]}
        """;

    /// <summary>The value of an expression for the log record, as JSON.</summary>
    public static string Value(string expression) => Values(OttlContext.Log, expression);

    /// <summary>Its values for the records of a context, with blanks between them.</summary>
    /// <param name="statements">Run before; semicolons part them.</param>
    public static string Values(OttlContext context, string expression, string statements = "")
    {
        var signal = context switch
        {
            OttlContext.Metric or OttlContext.DataPoint => OtlpSignal.Metrics,
            OttlContext.Span or OttlContext.SpanEvent => OtlpSignal.Traces,
            _ => OtlpSignal.Logs,
        };
        var request = new OtlpMessage(ShortJson.Parse(
            signal, signal switch { OtlpSignal.Logs => Logs, OtlpSignal.Metrics => Metrics, _ => Traces }));
        var all = statements.Split("; ", StringSplitOptions.RemoveEmptyEntries)
            .Append($"set(cache['shown'], [{expression}])").Select(text => Parse(text, context)).ToList();
        var values = new List<string>();

        new OttlWalk(signal, new Clock()).ForEach(request, context, record =>
            values.Add(all.Exists(one => one.Run(record).Length > 0) ? Fault
                : OtlpValueJson.Write(OttlValues.ToStored(record.Cache["shown"]))[1..^1].Replace('"', '\'')));

        var bytes = new byte[request.Settle(out _)];
        request.Write(bytes);
        Assert.True(ExportRequest.TryInspect(signal, bytes, out _, out var fault), fault);
        return string.Join(' ', values);
    }

    public static OttlStatement Parse(string statement, OttlContext context = OttlContext.Log) =>
        OttlStatement.Parse(statement.Replace('\'', '"'), context);

    /// <summary>It is 10 March 2025, in a zone two hours east of UTC.</summary>
    private sealed class Clock : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } =
            TimeZoneInfo.CreateCustomTimeZone("East", TimeSpan.FromHours(2), "East", "East");

        public override DateTimeOffset GetUtcNow() => new(2025, 3, 10, 23, 0, 0, TimeSpan.Zero);
    }
}
