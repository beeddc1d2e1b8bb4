using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Metrics.Monitors;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.Collect.Kubernetes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Monitors;

/// <summary>Resources that change or are wrong, and a cluster that refuses.</summary>
[Trait("Kind", "Slow")]
public sealed class MonitorTroubleTests
{
    private const string Web = "'endpoints':[{'port':'web'}]";
    private const string Guarded = "'endpoints':[{'port':'web','bearerTokenSecret':{'name':'s','key':'k'}}]";
    private const string Stale = "} NaN;";

    [Theory]
    [InlineData("'endpoints':7", "spec.endpoints: it must be a list")]
    [InlineData("'sampleLimit':-1," + Web, "spec.sampleLimit: it must be a whole number")]
    [InlineData("'endpoints':[{'interval':'soon'}]", "spec.endpoints[0].interval: expected a duration")]
    [InlineData("'endpoints':[{'interval':'1s','scrapeTimeout':'2s'}]", "it is longer than the interval, 1s")]
    [InlineData("'endpoints':[{'port':'web'},{'port':'('}]", "spec.endpoints[1].port: regex")]
    [InlineData("'endpoints':[{'relabelings':[{'action':'3'}]}]", "relabelings[0].action: '3' is not a relabel action")]
    [InlineData("'endpoints':[{'metricRelabelings':[{'action':'hashmod'}]}]", "hashmod requires a modulus")]
    [InlineData("'selector':{'matchExpressions':[{'key':'a','operator':'Is'}]}", "operator: it must be In, NotIn")]
    [InlineData("'namespaceSelector':{'matchNames':['shop/pods?']}", "matchNames[0]: it is not a valid namespace name")]
    [InlineData("'endpoints':[{'tlsConfig':{'caFile':'absent'}}]", "tlsConfig.caFile: access to files")]
    [InlineData("'endpoints':[{'tlsConfig':{'certFile':'absent'}}]", "tlsConfig.certFile: access to files")]
    [InlineData("'endpoints':[{'tlsConfig':{'keyFile':'absent'}}]", "tlsConfig.keyFile: access to files")]
    [InlineData("'endpoints':[{'tlsConfig':{'ca':{'secret':{'name':'s','key':'k'}}}}]", "contains no certificate")]
    [InlineData("'endpoints':[{'bearerTokenSecret':{'name':'s','key':'x'}}]", "the Secret shop/s has no key 'x'")]
    [InlineData("'endpoints':[{'bearerTokenSecret':{'name':'far','key':'k','namespace':'office'}}]",
        "the Secret shop/far", "discovery.object_missing")]
    [Provokes("scrape.resource_invalid", "discovery.object_missing")]
    public async Task A_bad_resource_is_named_and_counted_and_costs_only_itself(
        string spec, string problem, string code = "scrape.resource_invalid")
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutData("secrets", "s", "k", "hidden-word");
        rig.PutData("secrets", "far", "k", "hidden-word", space: "office");
        rig.PutResource(spec, "bad");
        rig.PutResource(Web);

        await rig.ApplyAsync();

        await rig.SeeAsync(problem);
        await rig.SeeAsync(MonitorResourceTests.OfService);
        Assert.Equal(FaultLevel.Warning, (await rig.Host.FaultAsync(code, "ServiceMonitor shop/bad")).Level);
        Assert.Equal([0, 1], rig.Status.Resources.Select(one => one.Jobs.Count));
        Assert.Contains("reason='invalid'} 1\n", rig.Seen, StringComparison.Ordinal);
        Assert.Contains(
            $"weir_operator_resources{{component_id='{rig.Host.Id}',state='troubled'}} 1", rig.Seen,
            StringComparison.Ordinal);
        Assert.DoesNotContain("hidden-word", rig.Seen + JsonText.Write(rig.Status), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'targetLabel':'__scrape_interval__','replacement':'1us'},"
        + "{'targetLabel':'__scrape_timeout__','replacement':'1us'", "its interval is shorter than 10ms")]
    [InlineData("'targetLabel':'a b','replacement':'c'", "'a b' is not a valid label name")]
    [InlineData("'action':'labeldrop','regex':'__address__'", "a target has no __address__")]
    [Provokes("scrape.target_invalid")]
    public async Task A_target_that_would_harm_others_is_not_scraped(string rule, string problem)
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutResource($"'endpoints':[{{'port':'web','relabelings':[{{{rule}}}]}},{{'port':'web'}}]");

        await rig.ApplyAsync();

        await rig.SeeAsync(problem);
        await rig.Host.FaultAsync("scrape.target_invalid", "serviceMonitor/shop/m/0: ");
        Assert.Single(rig.Status.Targets);
    }

    [Theory]
    [InlineData("servicemonitors", 404, "missing_kind", "kubernetes.resource_unknown")]
    [InlineData("servicemonitors", 403, "forbidden", "kubernetes.forbidden")]
    [InlineData("servicemonitors", 500, "unreachable", "kubernetes.api_failed")]
    [InlineData("pods", 403, "forbidden", "kubernetes.forbidden")]
    [InlineData("secrets/s", 403, "forbidden", "kubernetes.forbidden")]
    public async Task A_refusal_names_cause_and_remedy_and_ends_by_itself(
        string path, int status, string reason, string code)
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.Cluster.StatusOf = asked => asked.EndsWith(path, StringComparison.Ordinal) ? status : 0;
        rig.PutData("secrets", "s", "k", "word");
        rig.PutResource(Guarded);
        await rig.ApplyAsync();
        var fault = await rig.Host.FaultAsync(code, path);
        Assert.Equal(path == "servicemonitors" ? FaultLevel.Error : FaultLevel.Warning, fault.Level);

        rig.Cluster.StatusOf = _ => 0;

        await rig.Host.ReportedLastAsync("1 ServiceMonitor, 1 target");
        await rig.SeeAsync($"weir_operator_failures_total{{component_id='{rig.Host.Id}',reason='{reason}'}} 1\n");
    }

    [Fact]
    public async Task A_namespace_without_rights_costs_only_itself()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.Cluster.StatusOf = asked => asked.Contains("/shop/", StringComparison.Ordinal) ? 0 : 403;
        rig.PutResource($"'namespaceSelector':{{'matchNames':['office','shop']}},{Web}");
        rig.PutResource($"'namespaceSelector':{{'any':true}},{Web}", "all");

        await rig.ApplyAsync("namespaces = [`office`, `shop`]");

        await rig.SeeAsync(MonitorResourceTests.OfService);
    }

    [Theory]
    [InlineData("'shop'")]
    [InlineData("'office','shop'")]
    public async Task Series_go_on_while_their_namespace_cannot_be_listed_after_a_reload(string namespaces)
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutResource($"'namespaceSelector':{{'matchNames':[{namespaces}]}},{Web}");
        await rig.ApplyAsync();
        await rig.SeeAsync(MonitorResourceTests.OfService);

        rig.Cluster.StatusOf = asked => asked.EndsWith("shop/pods", StringComparison.Ordinal) ? 503 : 0;
        await rig.ApplyAsync("informer_sync_timeout = `2m`"); // all watches begin anew
        await rig.Host.FaultAsync("kubernetes.api_failed", "pods");
        await rig.ScrapesAsync(5);

        Assert.DoesNotContain(Stale, rig.Seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Series_go_on_over_a_changed_secret_other_arguments_and_an_API_that_is_away()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutData("secrets", "s", "k", "first");
        rig.PutResource(Guarded);
        await rig.ApplyAsync();
        await rig.SeeAsync("Bearer first");

        rig.PutData("secrets", "s", "k", "second");
        await rig.SeeAsync("Bearer second");
        rig.Cluster.StatusOf = _ => 503;
        rig.Cluster.Break();
        await rig.UntilAsync("the Secret and the targets to fail", () => rig.Status.Resources[0].Problems.Count == 2);
        await rig.ApplyAsync("informer_sync_timeout = `2m`"); // all watches begin anew
        await rig.ScrapesAsync(5);
        rig.Cluster.StatusOf = _ => 0;
        rig.PutData("secrets", "s", "k", "third");
        await rig.SeeAsync("Bearer third");

        Assert.DoesNotContain(Stale, rig.Seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Targets_follow_the_cluster_and_what_is_gone_is_marked_stale_and_watched_no_more()
    {
        await using var rig = await MonitorRig.CreateAsync();
        rig.PutResource(Web);
        rig.PutResource("'jobLabel':'team'," + Web, "second");
        await rig.ApplyAsync();
        await rig.SeeAsync(MonitorResourceTests.OfService);

        rig.PutService("shop", "cart");
        // Each resource scrapes it at a moment of its own, and only what was scraped can become stale.
        await SeeCartOfBothAsync("} 1;");
        Assert.Single(rig.Cluster.Asked, asked => asked.Contains("/pods?limit", StringComparison.Ordinal));
        rig.DeleteResource("m");
        rig.DeleteResource("second");
        await SeeCartOfBothAsync(Stale);
        await rig.Host.ReportedLastAsync("0 ServiceMonitors, 0 targets");

        rig.PutResource(Web);
        await rig.Cluster.AskedAsync("/pods?limit=500", times: 2);

        async Task SeeCartOfBothAsync(string value)
        {
            await rig.SeeAsync("job='cart', namespace='shop', pod='cart-0', service='cart'" + value);
            await rig.SeeAsync("job='blue', namespace='shop', pod='cart-0', service='cart'" + value);
        }
    }

    [Fact]
    public async Task A_ScrapeConfig_keeps_its_targets_while_their_server_fails_and_names_what_is_not_supported()
    {
        await using var rig = await MonitorRig.CreateAsync(MonitorRig.Configs);
        rig.Json = "[{'targets':['127.0.0.1:PORT']}]";
        rig.PutResource("'httpSDConfigs':[{'url':'http://127.0.0.1:PORT/json','refreshInterval':'9999h'}],"
            + "'fileSDConfigs':[{'files':['absent.json']}]");
        await rig.ApplyAsync();
        await rig.ScrapesAsync(1);

        rig.Json = "";

        await rig.SeeAsync("httpSDConfigs: http://127.0.0.1:PORT/json returned 503");
        await rig.SeeAsync("spec.fileSDConfigs is not supported");
        await rig.ScrapesAsync(3);
        Assert.DoesNotContain(Stale, rig.Seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_resource_does_not_reach_the_exporters_of_the_process()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var graph = new ConfiguredGraph(new HurriedTime());
        cluster.Put("apis/monitoring.coreos.com/v1alpha1/scrapeconfigs", """
            {"metadata":{"namespace":"shop","name":"m"},"spec":{"scrapeInterval":"20ms",
            "metricsPath":"/api/v0/component/prometheus.exporter.static.t/metrics",
            "staticConfigs":[{"targets":["alloy.internal:12345"]}]}}
            """);

        await graph.LoadAsync($$"""
            prometheus.exporter.static "t" { text = "a 1" }
            prometheus.operator.scrapeconfigs "t" {
              forward_to = []
              client { api_server = "{{cluster.Client.ApiServer}}" }
            }
            """);

        await graph.UntilAsync("the failure", () =>
            graph["prometheus.operator.scrapeconfigs.t"].Health.Has("scrape.unreachable", "is not running"));
    }

    [Fact]
    public void A_resource_with_any_value_at_any_place_is_read_or_refused()
    {
        const string Endpoint = """
            "port":"web","targetPort":1,"interval":"1m","params":{"a":["b"]},"proxyUrl":"http://p.invalid",
            "tlsConfig":{"ca":{"secret":{"name":"s","key":"k"}}},"authorization":{"type":"Key"},
            "relabelings":[{"sourceLabels":["a"],"regex":"(.)","targetLabel":"b","modulus":1}],
            "selector":{"matchLabels":{"a":"b"},"matchExpressions":[{"key":"a","operator":"In","values":["b"]}]},
            "namespaceSelector":{"matchNames":["a"]},"scrapeProtocols":["PrometheusProto"],"bodySizeLimit":"1MB"
            """;
        const string Spec = $$"""
            { {{Endpoint}},"endpoints":[{ {{Endpoint}} }],"podMetricsEndpoints":[{ {{Endpoint}} }],"jobLabel":"a",
            "prober":{"url":"p"},"targets":{"ingress":{ {{Endpoint}} } },"staticConfigs":[{"targets":["a"]}],
            "httpSDConfigs":[{"url":"http://s.invalid","refreshInterval":"1s"}] }
            """;
        string[] values = ["null", "-1", "1e99", "true", "\"\"", "\"(\"", "\"9999999h\"", "[]", "[null]", "{}"];
        MonitorOptions[] kinds =
            [new ServiceMonitorsOptions(), new PodMonitorsOptions(), new ProbesOptions(), new ScrapeConfigsOptions()];
        // No watch of the pool is run, so nothing is asked.
        using var api = KubernetesApi.Open(new() { ApiServer = "http://api.invalid" }, TimeProvider.System);
        var (pool, refused) = (new WatchPool(api, () => { }, TimeProvider.System), 0);

        Fuzz.Run(1000, random =>
        {
            var spec = JsonNode.Parse(Spec)!;
            var place = random.GetItems([.. Below(spec)], 1)[0];
            var value = JsonNode.Parse(values[random.Next(values.Length)]);
            if (place.Parent is JsonArray list) list[place.GetElementIndex()] = value;
            else place.Parent![place.GetPropertyName()] = value;
            var resource = new MonitorObject { Spec = JsonElement.Parse(spec.ToJsonString()) };

            var troubles = new MonitorReading(resource, kinds[random.Next(4)], pool).Faults.ToList();

            Assert.All(troubles, trouble => Assert.StartsWith("spec", trouble["error"], StringComparison.Ordinal));
            refused += troubles.Count;
        });

        Assert.InRange(refused, 50, 900);
    }

    private static IEnumerable<JsonNode> Below(JsonNode node) =>
        (node is JsonObject fields ? fields.Select(field => field.Value) : node as JsonArray ?? [])
        .SelectMany(inner => Below(inner!).Prepend(inner!));
}
