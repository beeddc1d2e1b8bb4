using System.Text.RegularExpressions;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.RabbitMq;
using Weir.Node.Operate.Monitoring;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.RabbitMq;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Monitoring;

/// <summary>What agents, writers and single nodes show at <c>/metrics</c>, held to the rules of
/// <c>promtool check metrics</c>.</summary>
public sealed partial class MetricNamesTests
{
    private static readonly string[] Reserved = ["_count", "_sum", "_bucket"];

    /// <summary>Alloy and Promtail have these with types that their names do not fit.</summary>
    private static readonly string[] OfAlloy =
    [
        "loki_source_api_entries_written", "loki_source_file_file_bytes_total", "loki_source_file_files_active_total",
        "loki_source_file_read_bytes_total", "promtail_file_bytes_total", "promtail_files_active_total",
        "promtail_read_bytes_total", "promtail_targets_active_total",
    ];

    private readonly MetricRegistry _metrics = new();
    private readonly RecordingLog _log = new();
    private readonly ManualTime _time = new();

    [Fact]
    public async Task Names_and_types_of_all_metrics_fit_each_other()
    {
        var text = await RenderAllAsync();

        var problems = TypeLine().Matches(text)
            .SelectMany(line => Problems(line.Groups[1].Value, line.Groups[2].Value));
        Assert.Empty(problems);
        var names = TypeLine().Matches(text).Select(line => line.Groups[1].Value).ToList();
        Assert.Equal(names.Distinct(), names);
        Assert.All(names, name => Assert.Contains($"# HELP {name} ", text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("process_cpu_seconds_total")]
    [InlineData("process_resident_memory_bytes")]
    [InlineData("process_open_fds")]
    [InlineData("process_start_time_seconds")]
    [InlineData("process_virtual_memory_bytes")]
    [InlineData("process_max_fds")]
    [InlineData("alloy_resources_process_cpu_seconds_total")]
    [InlineData("alloy_resources_process_resident_memory_bytes")]
    [InlineData("alloy_resources_machine_rx_bytes_total")]
    public async Task The_process_tells_of_itself(string name)
    {
        var text = await RenderAllAsync();

        Assert.Matches($"\n{name} [1-9][0-9.E+]*\n", text);
    }

    [Fact]
    public void Components_show_the_state_that_they_are_in_and_no_other()
    {
        var state = HealthState.Unhealthy;
        NodeGauges.Register(_metrics, () => [State("loki.write.a", state)]);

        var ill = _metrics.Render();
        state = HealthState.Healthy;
        var well = _metrics.Render();

        const string series = "weir_component_health{component_id=\"loki.write.a\",state=";
        Assert.Contains($"{series}\"unhealthy\"}} 1\n", ill, StringComparison.Ordinal);
        Assert.Contains($"{series}\"healthy\"}} 1\n", well, StringComparison.Ordinal);
        Assert.DoesNotContain($"{series}\"unhealthy\"", well, StringComparison.Ordinal);
    }

    [Fact]
    public void Components_are_counted_by_the_states_that_Alloy_has()
    {
        var all = Enum.GetValues<HealthState>().Select(state => State($"{state}", state)).ToList();
        NodeGauges.Register(_metrics, () => all);

        var lines = _metrics.Render().Split('\n')
            .Where(line => line.StartsWith("alloy_component_controller_running_components{", StringComparison.Ordinal))
            .Select(line => line[(line.IndexOf("type=", StringComparison.Ordinal) + 5)..])
            .Order(StringComparer.Ordinal);

        Assert.Equal(
            ["\"exited\"} 1", "\"healthy\"} 2", "\"unhealthy\"} 2", "\"unknown\"} 1"], lines);
    }

    private static IEnumerable<string> Problems(string name, string type)
    {
        if (OfAlloy.Contains(name)) yield break;
        var isTotal = name.EndsWith("_total", StringComparison.Ordinal);
        if (type == "counter" && !isTotal) yield return $"{name}: a counter ends in _total";
        if (type is not ("counter" or "untyped") && isTotal) yield return $"{name}: a {type} does not end in _total";
        if (type is not ("histogram" or "untyped") && Reserved.Any(end => name.EndsWith(end, StringComparison.Ordinal)))
            yield return $"{name}: the ending is that of a histogram's series";
        if (!Name().IsMatch(name)) yield return $"{name}: small letters, digits and underscores";
    }

    private async Task<string> RenderAllAsync()
    {
        var events = new NodeEvents(_log, _metrics);
        var spool = new MemorySpool { Time = _time };
        var spoolEvents = new SpoolEvents(_log, _metrics);
        using var watch = spoolEvents.Watch(() => spool.Usage, () => 0);
        await using var delivery = new NodeDelivery(spool, new LabelSets(), events, _time, new Random(1));
        var broker = new MemoryBroker(_time, new Random(1));
        await using var writers = new ShardedWriters(
            broker.Connect("n1"), new ShardNames("weir"), "n1", 2, new TenantGates(_time), delivery.Pauses, events,
            _time, new Random(1));
        _ = new BrokerEvents(_log, _metrics, _time);
        _ = new FileMetrics(_metrics, "loki.source.file.a").For("/a.log");
        _ = ApiMetrics.OfLines(_metrics, "loki.source.api.a");
        NodeGauges.Register(_metrics, () => [State("loki.write.a", HealthState.Healthy)]);
        MetricAliases.Register(_metrics, isPromtail: true);
        return _metrics.Render();
    }

    private static ComponentState State(string id, HealthState state) =>
        new(id, "probe", new Health(state, "", DateTimeOffset.UnixEpoch), [], null, null, null);

    [GeneratedRegex(@"^# TYPE (\S+) (\S+)$", RegexOptions.Multiline)]
    private static partial Regex TypeLine();

    [GeneratedRegex("^[a-z][a-z0-9_]*$")]
    private static partial Regex Name();
}
