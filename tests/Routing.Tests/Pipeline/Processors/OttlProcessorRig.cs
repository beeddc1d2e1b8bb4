using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Pipeline.Processors;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Routing.Tests.Configuration.Language;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Processors;

/// <summary>Sends a request of each signal through a processor that is made of its configuration.</summary>
/// <param name="component">Its name.</param>
internal sealed class OttlProcessorRig<TOptions>(string component)
    where TOptions : class, IProcessorOptions
{
    private const string Output =
        "output {\n logs = [test.sink.input]\n metrics = [test.sink.input]\n traces = [test.sink.input]\n}";

    private static readonly (OtlpSignal Signal, string Json)[] Requests =
    [
        (OtlpSignal.Logs, """
            {'resourceLogs':[{'resource':{'attributes':[@env=prod]},'scopeLogs':[{'scope':{'name':'lib'},'logRecords':[
            {'severityText':'l1','body':{'stringValue':'{\'level\':\'warn\'}'}},
            {'severityText':'l2','body':{'stringValue':'secret'}}]}]}]}
            """),
        (OtlpSignal.Metrics, """
            {'resourceMetrics':[{'scopeMetrics':[{'metrics':[{'name':'m1','gauge':{'dataPoints':[{'asInt':'1'},
            {'asInt':'2'}]}},{'name':'m2','gauge':{'dataPoints':[{'asInt':'3'}]}}]}]}]}
            """),
        (OtlpSignal.Traces, """
            {'resourceSpans':[{'scopeSpans':[{'spans':[{'name':'s1','events':[{'name':'e1'},{'name':'e2'}]},
            {'name':'s2'}]}]}]}
            """),
    ];

    private readonly CollectingTelemetry _sink = new();
    private readonly RecordingHost _host = new($"{component}.t");

    public double Errors => _host.Metrics.Sum("weir_otelcol_processor_errors_total");

    public IReadOnlyList<string> Log => _host.Log.Lines;

    /// <summary>Where nothing is changed, <c>l1 l2 m1(1 2) m2(3) s1(e1 e2) s2()</c> leaves: log records by their
    /// severity, metrics with their values, spans with their events.</summary>
    /// <returns>What leaves.</returns>
    public async Task<string> RunAsync(string body)
    {
        var options = Bind(body, out var mistakes);
        Assert.Equal("", mistakes);
        var processor = new ProcessorComponent<TOptions>(_host);
        await processor.ApplyAsync((object)options!, default);
        using var inlet = processor.Open();
        foreach (var (signal, json) in Requests)
        {
            var request = CollectingTelemetry.Parse(signal, ShortJson.Parse(signal, json));
            await inlet.SendAsync(CollectingTelemetry.Batch(signal, request), default);
        }

        return string.Join(' ', _sink.Records.Select(record => record.SeverityText)
            .Concat(_sink.Metrics.Select(metric =>
                $"{metric.Name}({string.Join(' ', metric.Gauge.DataPoints.Select(point => point.AsInt))})"))
            .Concat(_sink.Spans.Select(span =>
                $"{span.Name}({string.Join(' ', span.Events.Select(one => one.Name))})")));
    }

    /// <param name="body">Without <c>output</c>.</param>
    public TOptions? Bind(string body, out string mistakes)
    {
        var tree = Parser.Parse(new SourceFile("t.alloy", $"{component} \"t\" {{\n{body}\n{Output}\n}}"));
        Assert.Empty(tree.Diagnostics);
        var (scope, found) = (Evaluating.Scope(), new DiagnosticBag());
        scope.Publish("test.sink", new TelemetryExports { Input = _sink });
        var options = new Binder(scope, found).Bind<TOptions>((BlockSyntax)tree.Body.Statements[0]);
        mistakes = string.Join('\n', found.Items.Select(one => one.Message));
        return options;
    }
}
