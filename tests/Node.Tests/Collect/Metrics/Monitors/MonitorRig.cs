using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Metrics.Monitors;
using Weir.Node.Tests.Collect.Kubernetes;
using Weir.Node.Tests.Collect.Metrics.Scraping;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Monitors;

/// <summary>A running <c>prometheus.operator.…</c>, a cluster with a service in the namespace <c>shop</c>, and the
/// server that stands for all targets.</summary>
/// <remarks>In texts, <c>PORT</c> is the port of that server, and JSON has single quotes.</remarks>
internal sealed class MonitorRig : IAsyncDisposable
{
    public const string Services = "prometheus.operator.servicemonitors";
    public const string Pods = "prometheus.operator.podmonitors";
    public const string Probes = "prometheus.operator.probes";
    public const string Configs = "prometheus.operator.scrapeconfigs";

    private readonly string _name;
    private readonly ScrapeArgumentTests.Observer _seen = new();
    private readonly MonitorComponent _component;
    private LoopbackServer _server = null!;
    private RunningComponent? _running;

    private MonitorRig(string name, TimeProvider time)
    {
        _name = name;
        Host = new RecordingHost($"{name}.t", time);
        _component = new MonitorComponent(Host, client => KubernetesApi.Open(client, time), () => Sharing);
    }

    public FakeCluster Cluster { get; private set; } = null!;

    public RecordingHost Host { get; }

    public CollectingSamples Samples { get; } = new();

    public IWorkSharing? Sharing { get; set; }

    /// <summary>Answered to every scrape. <c>LATELY</c> is a time just after the scrape before.</summary>
    public string Page { get; set; } = "a 1";

    /// <summary>Answered as JSON at the path <c>/json</c>; "" for an error.</summary>
    public string Json { get; set; } = "";

    public MonitorStatus Status => (MonitorStatus)_component.Status!;

    /// <summary>All that can be seen so far: targets, requests, samples, metrics, health and log.</summary>
    public string Seen => Regex.Replace(string.Join('\n', [
        .. Status.Targets.Select(target => $"{target.Url} {target.LastError}"), .. Status.Unusable,
        .. _seen.Lines.Distinct(), .. Samples.Samples.Select(one => one[..one.LastIndexOf(' ')] + ";").Distinct(),
        Host.Metrics.Render(), _seen.HasMetadata ? "with metadata" : "", Host.LastHealth, .. Host.Log.Lines,
        .. Host.Faults.Select(FaultFacts.Join),
    ]), $@"(?<![\d.]){_server.Port}(?!\d)", "PORT").Replace('"', '\'');

    public static async Task<MonitorRig> CreateAsync(
        string name = Services, TimeProvider? time = null, Action<HttpsConnectionAdapterOptions>? https = null)
    {
        var rig = new MonitorRig(name, time ?? new HurriedTime()) { Cluster = await FakeCluster.StartAsync() };
        rig._server = await LoopbackServer.StartAsync(rig.AnswerAsync, https);
        rig.PutService("shop", "pay");
        return rig;
    }

    /// <summary>Starts the component, or gives it other arguments.</summary>
    /// <param name="scrape">Arguments of that block.</param>
    public async Task ApplyAsync(string arguments = "", string scrape = "")
    {
        var isTimed = scrape.Contains("default_scrape_interval", StringComparison.Ordinal);
        var text = $$"""
            {{_name}} "t" {
              forward_to = []
              client { api_server = "{{Cluster.Client.ApiServer}}" }
              scrape {
                {{(isTimed ? "" : "default_scrape_interval = `20ms`")}}
                {{scrape}}
              }
              {{arguments}}
            }
            """;
        MonitorOptions options = _name switch
        {
            Services => ComponentText.Read<ServiceMonitorsOptions>(text),
            Pods => ComponentText.Read<PodMonitorsOptions>(text),
            Probes => ComponentText.Read<ProbesOptions>(text),
            _ => ComponentText.Read<ScrapeConfigsOptions>(text),
        };
        options = options with { ForwardTo = [_seen, Samples] };
        if (_running is null) _running = await RunningComponent.StartAsync(_component, options);
        else await _component.ApplyAsync(options, default);
    }

    /// <summary>Creates or changes a resource of the component's kind.</summary>
    /// <param name="spec">Without its braces.</param>
    public void PutResource(string spec, string name = "m", string space = "shop", string labels = "") =>
        Put(Group, _name.Split('.')[^1], space, name, labels, $"'spec':{{{spec}}}");

    public void DeleteResource(string name) => Cluster.Delete(
        $"{Group}/{_name.Split('.')[^1]}", Expand($"{{'metadata':{{'namespace':'shop','name':'{name}'}}}}"));

    /// <summary>A service with one pod, which has the ports <c>web</c> and <c>admin</c>, and an ingress.</summary>
    public void PutService(string space, string name, string phase = "Running")
    {
        const string Port = "{'name':'web','port':PORT}";
        var pod = $"'targetRef':{{'kind':'Pod','namespace':'{space}','name':'{name}-0'}},'nodeName':'n1'";
        Cluster.Put("api/v1/nodes", Expand("{'metadata':{'name':'n1','labels':{'zone':'z1'}}}"));
        Put("api/v1", "services", space, name, $"'app.kubernetes.io/name':'{name}','team':'blue'", "'spec':{}");
        Put("api/v1", "pods", space, $"{name}-0", $"'app':'{name}','tier':'gold'", $$"""
            'spec':{'nodeName':'n1','containers':[{'name':'side','ports':[{'name':'admin','containerPort':PORT}]},
            {'name':'main','ports':[{'name':'web','containerPort':PORT}]}]},
            'status':{'phase':'{{phase}}','podIP':'127.0.0.1'}
            """);
        Put("api/v1", "endpoints", space, name, "",
            $"'subsets':[{{'addresses':[{{'ip':'127.0.0.1',{pod}}}],'ports':[{Port}]}}]");
        Put("apis/discovery.k8s.io/v1", "endpointslices", space, $"{name}-x", $"'kubernetes.io/service-name':'{name}'",
            $"'endpoints':[{{'addresses':['127.0.0.1'],{pod}}}],'ports':[{Port}]");
        Put("apis/networking.k8s.io/v1", "ingresses", space, name, $"'app':'{name}'",
            $"'spec':{{'rules':[{{'host':'{name}.invalid','http':{{'paths':[{{'path':'/buy'}}]}}}}]}}");
    }

    /// <param name="resource"><c>secrets</c> or <c>configmaps</c>.</param>
    public void PutData(string resource, string name, string key, string value, string space = "shop")
    {
        if (resource == "secrets") value = Convert.ToBase64String(Encoding.UTF8.GetBytes(value));
        Cluster.Put($"api/v1/{resource}", new JsonObject
        {
            ["metadata"] = new JsonObject { ["namespace"] = space, ["name"] = name },
            ["data"] = new JsonObject { [key] = value },
        }.ToJsonString());
    }

    /// <summary>Waits until this can be seen.</summary>
    public Task SeeAsync(string part) => UntilAsync(part, () => Seen.Contains(part, StringComparison.Ordinal));

    /// <summary>Waits for so many more scrapes.</summary>
    public Task ScrapesAsync(int more)
    {
        var wanted = Count() + more;
        return UntilAsync($"{more} scrapes", () => Count() >= wanted);

        int Count() => Samples.Samples.Count(one => one.Contains("\"up\"", StringComparison.Ordinal));
    }

    public async Task UntilAsync(string what, Func<bool> holds)
    {
        using var late = new CancellationTokenSource(Signals.Patience);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!holds())
        {
            if (late.IsCancellationRequested) Assert.Fail($"not seen: {what}\n{Seen}");
            await timer.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_running?.DisposeAsync() ?? _component.DisposeAsync());
        await _server.DisposeAsync();
        await Cluster.DisposeAsync();
    }

    private string Group => $"apis/monitoring.coreos.com/{(_name == Configs ? "v1alpha1" : "v1")}";

    private void Put(string group, string resource, string space, string name, string labels, string rest)
    {
        var json = Expand($"{{'metadata':{{'namespace':'{space}','name':'{name}','labels':{{{labels}}}}},{rest}}}");
        Cluster.Put($"{group}/{resource}", json);
        Cluster.Put($"{group}/namespaces/{space}/{resource}", json);
    }

    private string Expand(string json) =>
        json.Replace('\'', '"').Replace("PORT", $"{_server.Port}", StringComparison.Ordinal);

    private Task AnswerAsync(HttpContext context)
    {
        context.Response.StatusCode = 200;
        _seen.Lines.Enqueue($"{context.Request.Protocol} {context.Connection.ClientCertificate?.Subject}");
        _seen.Lines.Enqueue($"{context.Request.Path}{context.Request.QueryString}");
        if (context.Request.Path == "/moved") context.Response.Redirect("/metrics");
        if (context.Request.Path != "/json")
        {
            var last = Status.Targets is [{ LastScrape: { } at }, ..] ? at.ToUnixTimeMilliseconds() : 0;
            var page = Page.Replace("LATELY", $"{last + 1}.5e-3", StringComparison.Ordinal);
            if (!page.EndsWith("# EOF", StringComparison.Ordinal))
                return ScrapeArgumentTests.AnswerAsync(context, page, _seen);
            context.Response.ContentType = "application/openmetrics-text";
            return context.Response.WriteAsync(page);
        }

        _seen.Lines.Enqueue($"json for {context.Request.Headers.Authorization}");
        (context.Response.StatusCode, context.Response.ContentType) = (Json.Length > 0 ? 200 : 503, "application/json");
        return context.Response.WriteAsync(Expand(Json));
    }
}
