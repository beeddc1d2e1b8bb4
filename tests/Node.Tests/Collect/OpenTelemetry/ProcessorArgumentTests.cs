using System.Net.Sockets;
using Weir.Node.Collect.OpenTelemetry;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Processors;
using Weir.Support;
using Weir.Support.Otlp;
using static Weir.Node.Tests.Collect.OpenTelemetry.TelemetryText;

namespace Weir.Node.Tests.Collect.OpenTelemetry;

/// <summary>What the arguments of processors and of the simple exporters do to a request.</summary>
public sealed class ProcessorArgumentTests
{
    private const string Low = "'traceId':'00000000000000010000000000000001'";
    private const string High = "'traceId':'000000000000000100f0000000000000'";

    private readonly CollectingTelemetry _receiver = new();

    [Fact]
    public async Task Detectors_without_a_metadata_service_do_not_miss_it() => Assert.Equal(
        "host.name=web.lan os.type=linux",
        await DetectAsync("detectors = ['system']; fail_on_missing_metadata = true", Task.FromResult));

    [Theory]
    [InlineData("action = 'INSERT'; key = 'b'; value = 5", "'stringValue':'x'", "a=x b=int:5")]
    [InlineData("action = 'upsert'; key = 'b'; from_attribute = 'a'", "'intValue':'1'", "a=int:1 b=int:1")]
    [InlineData("action = 'delete'; pattern = '^a'", "'stringValue':'x'", "")]
    [InlineData("action = 'extract'; key = 'a'; pattern = '(?P<b>x)(?P<c>y)?'", "'stringValue':'x'", "a=x b=x c=")]
    [InlineData("action = 'convert'; key = 'a'; converted_type = 'int'", "'boolValue':true", "a=int:1")]
    [InlineData("action = 'convert'; key = 'a'; converted_type = 'int'", "'stringValue':'-12'", "a=int:-12")]
    [InlineData("action = 'convert'; key = 'a'; converted_type = 'double'", "'stringValue':'1.5'", "a=double:1.5")]
    [InlineData("action = 'convert'; key = 'a'; converted_type = 'double'", "'stringValue':'1,5'", "a=1,5")]
    [InlineData("action = 'convert'; key = 'a'; converted_type = 'double'", "'boolValue':false", "a=double:0")]
    [InlineData("action = 'convert'; key = 'a'; converted_type = 'string'", "'intValue':'7'", "a=7")]
    [InlineData("action = 'hash'; key = 'a'", "'stringValue':'abc'",
        "a=ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")]
    [InlineData("action = 'hash'; pattern = 'a'", "'intValue':'1'",
        "a=7c9fa136d4413fa6173637e883b6998d32e1d675f88cddff9dcbcf331820f4b8")]
    public async Task An_action_changes_an_attribute_as_in_the_collector(string action, string value, string expected)
    {
        var options = Load<AttributesOptions>($"action {{ {action} }}") with { Output = To(_receiver) };

        await SendAsync(options, Batch(OtlpSignal.Logs, $"{{'attributes':[{{'key':'a','value':{{{value}}}}}]}}"));

        Assert.Equal(expected, Describe(_receiver.Records.Single().Attributes));
    }

    [Theory]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; log_bodies = ['a']", "100")]
    [InlineData(OtlpSignal.Logs, "match_type = 'regexp'; log_bodies = ['a']", "110")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; log_severity_texts = ['warn']", "010")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; log_severity { min = 'WARN' }", "010")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; log_severity { min = 'WARN'; match_undefined = true }", "011")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; attribute { key = 'k' }", "111")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; attribute { key = 'k'; value = '2' }", "010")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; attribute { key = 'k'; value = [3] }", "001")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; resource { key = 'zone' }", "000")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; library { name = 'lib' }", "111")]
    [InlineData(OtlpSignal.Logs, "match_type = 'strict'; library { name = 'lib'; version = '3' }", "000")]
    [InlineData(OtlpSignal.Traces, "match_type = 'strict'; services = ['bank']", "00")]
    [InlineData(OtlpSignal.Traces, "match_type = 'strict'; services = ['shop']; span_names = ['b']", "01")]
    [InlineData(OtlpSignal.Traces, "match_type = 'strict'; span_kinds = ['SPAN_KIND_SERVER']", "10")]
    [InlineData(OtlpSignal.Metrics, "match_type = 'strict'; metric_names = ['b']", "01")]
    public async Task What_is_included_is_changed_and_what_is_excluded_is_not(
        OtlpSignal signal, string match, string matching)
    {
        const string Action = "action { action = 'insert'; key = 'seen'; value = true }";
        var items = signal switch
        {
            OtlpSignal.Logs => """
                {'body':{'stringValue':'a'},'severityNumber':9,'attributes':[@k=1]},
                {'body':{'stringValue':'ab'},'severityNumber':13,'severityText':'warn','attributes':[@k=2]},
                {'attributes':[{'key':'k','value':{'arrayValue':{'values':[{'intValue':'3'}]}}}]}
                """,
            OtlpSignal.Traces => "{'name':'a','kind':2},{'name':'b','kind':3}",
            _ => "{'name':'a','gauge':{'dataPoints':[{}]}},{'name':'b','gauge':{'dataPoints':[{}]}}",
        };

        foreach (var body in new[] { $"include {{ {match} }}", $"exclude {{ {match} }}" })
        {
            await SendAsync(Load<AttributesOptions>($"{Action}; {body}") with { Output = To(_receiver) },
                Batch(signal, items, "@service.name=shop"));
        }

        var changed = _receiver.Records.Select(one => one.Attributes)
            .Concat(_receiver.Spans.Select(one => one.Attributes))
            .Concat(_receiver.Metrics.Select(one => one.Gauge.DataPoints[0].Attributes))
            .Select(attributes => attributes.Any(one => one.Key == "seen"));
        Assert.Equal(matching.Select(one => one == '1').Concat(matching.Select(one => one == '0')), changed);
    }

    [Theory]
    [InlineData("", "@ip=10.0.0.1,@app=own", "ip=10.0.0.1 app=a zone=z")]
    [InlineData("operation_type = 'insert'", "@ip=10.0.0.1,@app=own", "ip=10.0.0.1 app=own zone=z")]
    [InlineData("operation_type = 'update'", "@ip=10.0.0.1,@app=own", "ip=10.0.0.1 app=a")]
    [InlineData("", "@host.name=10.0.0.1", "host.name=10.0.0.1 app=a zone=z")]
    [InlineData("", "@host.name=web", "host.name=web app=sender")]
    [InlineData("", "@ip=10.0.0.9", "ip=10.0.0.9")]
    [InlineData("pod_associations = ['connection']", "@ip=10.0.0.1", "ip=10.0.0.1 app=sender")]
    public async Task A_resource_gets_the_labels_of_the_target_at_its_address(
        string arguments, string resource, string expected)
    {
        var options = Load<DiscoveryProcessorOptions>(
            "targets = [{ __address__ = '10.0.0.1:80', app = 'a', zone = 'z' }, "
            + $"{{ __address__ = '[fd00::2]:80', app = 'sender' }}]; {arguments}");
        await SendAsync(options with { Output = To(_receiver) }, Batch(OtlpSignal.Traces, "{}", resource, "fd00::2"));

        Assert.Equal(expected, Describe(_receiver.All<TracesRequest>()[0].ResourceSpans[0].Resource.Attributes));
    }

    // By its random part, the low id is kept only with all, and the high one from 6.25 % on.
    [Theory]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 10", High, true)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 5", High, false)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 99", "", false)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 1; fail_closed = false", "", true)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 1; fail_closed = false",
        "'traceId':'00000000000000000000000000000000'", true)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 99; from_attribute = 'id'", "'attributes':[@id=a]", true)]
    [InlineData(
        OtlpSignal.Logs, "sampling_percentage = 99; from_attribute = 'id'", Low + ",'attributes':[@id=a]", false)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 99; from_attribute = 'id'; attribute_source = 'record'",
        Low + ",'attributes':[@id=a]", true)]
    [InlineData(OtlpSignal.Logs, "sampling_priority = 'p'",
        Low + ",'attributes':[{'key':'p','value':{'intValue':'100'}}]", true)]
    [InlineData(OtlpSignal.Logs, "sampling_percentage = 100; sampling_priority = 'p'; fail_closed = false",
        "'attributes':[{'key':'p','value':{'intValue':'0'}}]", false)]
    [InlineData(OtlpSignal.Traces, "sampling_percentage = 0", Low + ",'attributes':[@sampling.priority=1]", true)]
    [InlineData(OtlpSignal.Traces, "sampling_percentage = 100", High + ",'attributes':[@sampling.priority=0]", false)]
    [InlineData(
        OtlpSignal.Traces, "sampling_percentage = 99; from_attribute = 'id'; attribute_source = 'record'", Low, false)]
    [InlineData(OtlpSignal.Traces, "sampling_percentage = 99; mode = 'hash_seed'", Low, true)]
    public async Task The_sampler_decides_as_the_collector_does(
        OtlpSignal signal, string arguments, string item, bool isKept)
    {
        await SendAsync(Load<SamplerOptions>(arguments) with { Output = To(_receiver) }, Batch(signal, $"{{{item}}}"));

        Assert.Equal(isKept ? 1 : 0, _receiver.Records.Count + _receiver.Spans.Count);
    }

    // The names are those of the spans whose FNV-1a of seed and id, in 14 bits, is in the lower half.
    [Theory]
    [InlineData("hash_seed = 1", "12389abc")]
    [InlineData("hash_seed = 22", "8c")]
    public async Task Each_seed_keeps_other_traces(string seed, string kept)
    {
        var spans = Enumerable.Range(1, 12).Select(id => $"{{'traceId':'{id:x2}{0:x30}','name':'{id:x}'}}");

        await SendAsync(Load<SamplerOptions>($"sampling_percentage = 50; {seed}") with { Output = To(_receiver) },
            Batch(OtlpSignal.Traces, string.Join(',', spans)));

        Assert.Equal(kept, string.Concat(_receiver.Spans.Select(span => span.Name)));
    }

    [Theory]
    [InlineData("", "host.name=own zone=a b")]
    [InlineData("detectors = ['system']", "host.name=web.full.example os.type=linux")]
    [InlineData("detectors = ['system']; override = false", "host.name=own os.type=linux")]
    [InlineData("detectors = ['system']; system { hostname_sources = ['os'] }", "host.name=web.lan os.type=linux")]
    [InlineData("detectors = ['system']; system { resource_attributes { host.name { enabled = false } } }",
        "host.name=own os.type=linux")]
    [InlineData("detectors = ['docker']; docker { resource_attributes { os.type { enabled = false } } }",
        "host.name=web.lan")]
    public async Task A_resource_is_told_of_the_host(string arguments, string expected)
    {
        Assert.Equal(expected, await DetectAsync(arguments, _ => Task.FromResult("web.full.example")));
    }

    [Fact]
    public async Task More_is_told_of_the_host_on_request()
    {
        var found = await DetectAsync(
            "detectors = ['system']; system { resource_attributes { host.arch { enabled = true } } }", Task.FromResult);

        Assert.Matches("^host.name=web.lan os.type=linux host.arch=a(md|rm)64$", found);
    }

    [Fact]
    public async Task A_name_server_is_not_waited_for_longer_than_the_timeout()
    {
        // The answer would come within the default timeout.
        using var answer = new CancellationTokenSource();
        Task<string> ResolveAsync(string name) =>
            Task.Delay(TimeSpan.FromSeconds(4), answer.Token).ContinueWith(_ => "late", TaskScheduler.Default);

        var found = await DetectAsync("detectors = ['system']; timeout = '1ms'", ResolveAsync);
        await answer.CancelAsync();

        Assert.Equal("host.name=web.lan os.type=linux", found);
    }

    [Theory]
    [InlineData("", "target_info job=shop zone=z|used_bytes job=shop otel_scope_name=lib otel_scope_version=2")]
    [InlineData("include_scope_labels = false; keep_identifying_resource_attributes = true",
        "target_info job=shop service_name=shop zone=z|used_bytes job=shop")]
    [InlineData(
        "include_scope_labels = false; include_target_info = false; add_metric_suffixes = false", "used job=shop")]
    [InlineData("include_scope_labels = false; include_target_info = false; resource_to_telemetry_conversion = true",
        "used_bytes job=shop service_name=shop zone=z")]
    [InlineData("include_scope_labels = false; include_target_info = false; include_scope_info = true",
        "otel_scope_info job=shop otel_scope_name=lib otel_scope_version=2|used_bytes job=shop")]
    public async Task Series_are_named_as_the_exporter_says(string arguments, string expected)
    {
        var samples = new CollectingSamples();
        var exporter = new PrometheusExporterComponent(new RecordingHost("otelcol.exporter.prometheus.t"));
        var options = Load<PrometheusExporterOptions>($"forward_to = []; {arguments}") with { ForwardTo = [samples] };
        await exporter.ApplyAsync((object)options, default);
        using var inlet = exporter.Open();

        await inlet.SendAsync(Batch(OtlpSignal.Metrics,
            "{'name':'used','unit':'By','gauge':{'dataPoints':[{'asInt':'1'}]}}", "@service.name=shop,@zone=z"),
            default);

        Assert.Equal(expected, string.Join('|', samples.Samples.Select(sample =>
            sample["{__name__=".Length..sample.IndexOf('}')].Replace("\"", "").Replace(",", ""))));
    }

    [Theory]
    [InlineData("", 7, 0)]
    [InlineData("verbosity = 'Detailed'", 7, 7)]
    [InlineData("sampling_thereafter = 2", 5, 0)]
    [InlineData("sampling_initial = 1; sampling_thereafter = 0", 2, 0)]
    public async Task The_debug_exporter_shows_a_part_of_each_second(string arguments, int requests, int records)
    {
        var time = new ManualTime();
        var host = new RecordingHost("otelcol.exporter.debug.t", time);
        var exporter = new DebugExporterComponent(host);
        await exporter.ApplyAsync((object)Load<DebugExporterOptions>(arguments), default);
        using var inlet = exporter.Open();

        for (var i = 0; i < 7; i++)
        {
            if (i == 6) time.Advance(TimeSpan.FromSeconds(1));
            await inlet.SendAsync(Batch(OtlpSignal.Logs, "{}"), default);
        }

        Assert.Equal(requests, host.Log.Lines.Count(line => line.Contains("received logs count=1")));
        Assert.Equal(records, host.Log.Lines.Count(line => line.Contains("record=")));
    }

    private static async Task SendAsync<T>(T options, TelemetryBatch batch)
        where T : class, IProcessorOptions
    {
        var component = new ProcessorComponent<T>(new RecordingHost("otelcol.processor.x.t"));
        await component.ApplyAsync((object)options, default);
        using var inlet = component.Open();
        await inlet.SendAsync(batch, default);
    }

    [Fact]
    public async Task A_name_server_that_refuses_leaves_the_name_that_the_kernel_has() => Assert.Equal(
        "host.name=web.lan os.type=linux",
        await DetectAsync("detectors = ['system']", _ => Task.FromException<string>(new SocketException())));

    [Fact]
    public async Task The_processor_is_told_when_it_is_switched_on() => Assert.Matches(
        "^host.name=web.lan os.type=linux host.arch=(amd64|arm64)$",
        await DetectAsync(
            "detectors = ['system']; system { resource_attributes { host.arch { enabled = true } } }",
            Task.FromResult));

    private async Task<string> DetectAsync(string arguments, Func<string, Task<string>> resolve)
    {
        var options = Load<ResourceDetectionOptions>(arguments) with
        {
            Output = To(_receiver),
            Host = new HostNames(() => "web.lan", resolve, _ => "zone=a%20b"),
        };
        await SendAsync(options, Batch(OtlpSignal.Logs, "{}", "@host.name=own"));
        return Describe(_receiver.All<LogsRequest>()[0].ResourceLogs[0].Resource.Attributes);
    }
}
