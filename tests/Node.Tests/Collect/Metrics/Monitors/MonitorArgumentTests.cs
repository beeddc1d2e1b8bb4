using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Collect.Metrics.Scraping;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Monitors;

/// <summary>From the text of <c>prometheus.operator.servicemonitors</c> to what is scraped, and how.</summary>
[Trait("Kind", "Slow")]
public sealed class MonitorArgumentTests
{
    private const string Web = "'endpoints':[{'port':'web'}]";
    private const string Classic = ScrapeArgumentTests.Classic;
    private const string Native = "scrape_native_histograms = true";

    [Theory]
    [InlineData("default_scrape_interval = `30ms`", "", "interval='30ms'")]
    [InlineData("default_scrape_timeout = `7ms`", "", "Scrape-Timeout-Seconds: 0.007")]
    [InlineData("default_sample_limit = 1", "a 1\nb 1", "sample_limit exceeded")]
    [InlineData("scrape_native_histograms = true", Classic, "schema 0")]
    [InlineData("scrape_classic_histograms = true", Classic, "h_bucket", Native)]
    [InlineData("native_histogram_bucket_limit = 2", Classic, "schema -1", Native)]
    [InlineData("native_histogram_min_bucket_factor = 3", Classic, "schema -1", Native)]
    [InlineData("convert_classic_histograms_to_nhcb = true", Classic, "schema -53")]
    [InlineData("honor_metadata = true", "# TYPE a gauge\na 1", "with metadata")]
    [InlineData("enable_type_and_unit_labels = true", "# TYPE a gauge\na 1", "__type__='gauge'")]
    [InlineData("start_timestamp_zero_ingestion = true", "# TYPE a counter\na_total{z=\"z\"} 5\n"
        + "a_created{z=\"z\"} LATELY\n# EOF", "z='z'} 0;")]
    public async Task An_argument_of_the_block_scrape_has_its_effect(
        string argument, string page, string effect, string beside = "")
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.Page = page;
        rig.PutResource(Web);
        await rig.ApplyAsync(scrape: beside);
        await rig.ScrapesAsync(3);
        Assert.DoesNotContain(effect, rig.Seen, StringComparison.Ordinal);

        await rig.ApplyAsync(scrape: $"{beside}\n{argument}");

        await rig.SeeAsync(effect);
    }

    [Theory]
    [InlineData("", "office/m shop/m shop/other")]
    [InlineData("namespaces = [`office`]", "office/m")]
    [InlineData("namespaces = [`office`, ``]", "office/m shop/m shop/other")]
    [InlineData("selector { match_labels = { team = `red` } }", "shop/other")]
    [InlineData("selector {\nmatch_expression {\nkey = `team`\noperator = `DoesNotExist`\n}\n}", "office/m shop/m")]
    public async Task Namespaces_and_a_selector_say_which_resources_count(string arguments, string expected)
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutResource(Web);
        rig.PutResource(Web, "other", labels: "'team':'red'");
        rig.PutResource(Web, space: "office");

        await rig.ApplyAsync(arguments);

        await rig.Host.ReportedAsync(HealthState.Healthy, "ServiceMonitor");
        Assert.Equal(expected, string.Join(' ', rig.Status.Resources.Select(one => $"{one.Namespace}/{one.Name}")));
    }

    [Fact]
    public async Task Slices_give_the_same_series_as_endpoints()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutService("shop", "other");
        rig.PutResource($"'selector':{{'matchLabels':{{'app.kubernetes.io/name':'pay'}}}},{Web}");

        await rig.ApplyAsync("kubernetes_role = `endpointslice`");

        await rig.SeeAsync(MonitorResourceTests.OfService);
        Assert.Single(rig.Status.Targets);
        Assert.DoesNotContain(rig.Cluster.Asked, asked => asked.Contains("/endpoints?", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rules_of_the_component_come_before_those_of_a_resource()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutResource("'endpoints':[{'port':'web','relabelings':[{'sourceLabels':['was'],'targetLabel':'x'}]}]");

        await rig.ApplyAsync("rule {\nsource_labels = [`job`]\ntarget_label = `was`\n}");

        await rig.SeeAsync("x='serviceMonitor/shop/m/0'} 1;");
    }

    [Fact]
    public async Task In_a_cluster_a_target_of_another_node_is_not_scraped()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.Sharing = new ScrapeArgumentTests.Elsewhere();
        rig.PutResource(Web);
        await rig.ApplyAsync();
        await rig.ScrapesAsync(1);

        await rig.ApplyAsync("clustering { enabled = true }");

        await rig.Host.ReportedLastAsync("1 ServiceMonitor, 0 targets");
        Assert.Equal(1, rig.Host.Metrics.Sum("prometheus_scrape_targets_moved_total"));
    }

    [Fact]
    [Provokes("kubernetes.unreachable")]
    public async Task A_list_that_is_late_is_reported_and_still_taken()
    {
        using var held = new ManualResetEventSlim();
        await using var rig = await MonitorRig.CreateAsync(time: TimeProvider.System);
        rig.Cluster.OnAsked = _ => held.Wait(Signals.Patience);

        await rig.ApplyAsync("informer_sync_timeout = `5ms`");

        await rig.Host.FaultAsync("kubernetes.unreachable", "informer_sync_timeout, 5ms");
        held.Set();
        await rig.Host.ReportedLastAsync("0 ServiceMonitors, 0 targets");
    }

    [Fact]
    public async Task A_file_of_the_node_is_sent_only_while_that_is_allowed()
    {
        using var folder = new HostTree().With("token", "of-the-node");
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutResource($"'endpoints':[{{'port':'web','bearerTokenFile':'{folder.Root}/token'}}]");
        await rig.ApplyAsync();
        await rig.SeeAsync(
            "spec.endpoints[0].bearerTokenFile: access to files on Weir's node is not allowed; use authorization");
        Assert.Empty(Assert.Single(rig.Status.Resources).Jobs);

        await rig.ApplyAsync("allow_arbitrary_file_access = true");
        await rig.SeeAsync("Authorization: Bearer of-the-node");
        await rig.SeeAsync("a ServiceMonitor references a file on this node");

        await rig.ApplyAsync();
        await rig.UntilAsync("no target", () => rig.Status.Targets.Count == 0);
    }
}
