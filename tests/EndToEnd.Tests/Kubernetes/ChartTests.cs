using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Kubernetes;

/// <summary>A node with a configuration like those of Grafana's chart, and the rights of <c>deploy/kubernetes</c>,
/// between a real API server and a real Prometheus.</summary>
[Needs(Need.Kubernetes, Need.Prometheus)]
public sealed class ChartTests : SinkTrial
{
    private const string Shop = "api/v1/namespaces/shop";
    private const string Settings = "api/v1/namespaces/weir/secrets";
    private const string Monitors = "apis/monitoring.coreos.com/v1/namespaces/shop/servicemonitors";
    private const string Series = """
        shop_scrapes{job="pay",namespace="shop",service="pay",pod="pay-0",container="web",endpoint="http",cluster="c1"}
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    /// <summary>What Loki and the gateway before Prometheus take.</summary>
    private volatile string _valid = "Bearer first-word";
    private int _scrapes;
    private int _refusedSamples;
    private int _refusedLines;

    [Fact]
    public async Task Pod_logs_and_samples_of_a_ServiceMonitor_all_arrive_while_the_secret_changes()
    {
        await using var server = await ApiServer.StartAsync();
        await using var prometheus = await PrometheusServer.StartAsync();
        using var client = new HttpClient { BaseAddress = prometheus.Address };
        await using var gateway = await ListenAsync(context => PassAsync(context, client));
        await using var pod = await ListenAsync(ExposeAsync);
        foreach (var file in (string[])["agents/namespace.yaml", "agents/agents.yaml", "monitoring/roles.yaml"])
            await server.GrantAsync(await File.ReadAllTextAsync($"{Repository.Root}/deploy/kubernetes/{file}"), "weir");
        var log = await RunShopAsync(server, new Uri(pod.Urls.First()).Port);
        Sink.Mood = JudgeLines;
        await WriteAsync(log, 0);
        var token = await server.TokenOfAsync("weir", "weir-agent");
        await using var weir = Start(Configure(ConfigurationOf(server, token, gateway.Urls.First())));

        await AddWhatIsMissingAsync(server, weir);
        await ArrivedAsync(100, 3);
        _valid = "Bearer second-word";
        await WriteAsync(log, 100);
        await Eventually.SeeAsync(
            "both refuse the old word", () => Task.FromResult(_refusedLines > 0 && _refusedSamples > 0), both => both);
        await server.ChangeAsync($"{Settings}/weir-settings", """{"stringData":{"token":"second-word"}}""");
        await WriteAsync(log, 200);
        var scrapes = Volatile.Read(ref _scrapes) + 3;
        await ArrivedAsync(300, scrapes);

        Assert.Equal(Enumerable.Range(0, 300).Select(number => $"{number}"), Sink.Arrivals.Select(one => one.Line));
        Assert.All(Sink.Arrivals, one => Assert.Equal(
            """{cluster="c1", container="web", namespace="shop", pod="pay-0", stream="stdout"}""", one.Stream));
        // On a slow machine a scrape may end by its timeout after it was counted. Then up is 0.
        var stored = Assert.Single(await prometheus.SamplesAsync(Series)).Value.Select(sample => sample.Value);
        var missing = Enumerable.Range(1, scrapes).Select(number => $"{number}").Except(stored).Count();
        Assert.InRange(missing, 0, await prometheus.NumberAsync("count_over_time(up[1h]) - sum_over_time(up[1h])"));
        Assert.DoesNotMatch("(first|second|pod)-word", weir.Log);

        async Task ArrivedAsync(int lines, int number)
        {
            await Sink.WaitAsync(() => Sink.Count >= lines, Patience, () => $"{Sink.Count} lines:\n{weir.Log}");
            await prometheus.UntilAsync($"max_over_time({Series}[1h]) >= bool {number}", 1, Patience, () => weir.Log);
        }
    }

    /// <summary>Step by step: the node says each time what is still missing.</summary>
    private static async Task AddWhatIsMissingAsync(ApiServer server, WeirProcess weir)
    {
        await weir.SaidAsync("code=discovery.object_missing");
        await server.CreateAsync(
            Settings, """{"metadata":{"name":"weir-settings"},"stringData":{"token":"first-word"}}""");
        await weir.SaidAsync("code=kubernetes.resource_unknown");
        await server.DefineAsync("monitoring.coreos.com", "v1", "ServiceMonitor", "servicemonitors");
        await server.CreateAsync(Monitors, """
            {"apiVersion":"monitoring.coreos.com/v1","kind":"ServiceMonitor","metadata":{"name":"pay"},
            "spec":{"selector":{"matchLabels":{"app":"pay"}},
            "endpoints":[{"port":"http","authorization":{"credentials":{"name":"metrics","key":"token"}}}]}}
            """);
        await weir.ShowsProblemAsync("kubernetes.forbidden");
        await server.GrantAsync("""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: weir}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: weir-monitor-secrets}
            subjects: [{kind: ServiceAccount, name: weir-agent, namespace: weir}]
            """, "shop");
    }

    /// <returns>The log of the pod, where a kubelet has it.</returns>
    private async Task<string> RunShopAsync(ApiServer server, int port)
    {
        await server.CreateAsync("api/v1/namespaces", """{"metadata":{"name":"shop"}}""");
        await server.CreateAsync(
            $"{Shop}/secrets", """{"metadata":{"name":"metrics"},"stringData":{"token":"pod-word"}}""");
        await server.CreateAsync($"{Shop}/pods", $$"""
            {"metadata":{"name":"pay-0"},"spec":{"nodeName":"n1",
            "containers":[{"name":"web","image":"pay:1","ports":[{"containerPort":{{port}} }]}]} }
            """);
        await server.SetStatusAsync($"{Shop}/pods/pay-0", """{"status":{"phase":"Running","podIP":"127.0.0.1"}}""");
        await server.CreateAsync($"{Shop}/services", """
            {"metadata":{"name":"pay","labels":{"app":"pay"}},"spec":{"ports":[{"name":"http","port":80}]}}
            """);
        // The server refuses endpoints on loopback. A rule of the configuration takes the address of the pod instead.
        await server.CreateAsync($"{Shop}/endpoints", $$"""
            {"metadata":{"name":"pay"},"subsets":[{"ports":[{"name":"http","port":{{port}} }],
            "addresses":[{"ip":"192.0.2.1","targetRef":{"kind":"Pod","namespace":"shop","name":"pay-0"} }]}]}
            """);
        var uid = await server.MetadataOfAsync($"{Shop}/pods/pay-0", "uid");
        return Path.Combine(Directory.CreateDirectory($"{Folder}/pods/shop_pay-0_{uid}/web").FullName, "0.log");
    }

    private static Task WriteAsync(string log, int from)
    {
        var now = TimeProvider.System.GetUtcNow().UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        return File.AppendAllLinesAsync(log, Enumerable.Range(from, 100).Select(line => $"{now} stdout F {line}"));
    }

    private static async Task<WebApplication> ListenAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var application = builder.Build();
        application.Run(answer);
        await application.StartAsync();
        return application;
    }

    private SinkMood JudgeLines()
    {
        if (Sink.Authorization == _valid) return SinkMood.Accept;
        Interlocked.Increment(ref _refusedLines);
        return SinkMood.Throttle;
    }

    private Task ExposeAsync(HttpContext context)
    {
        if (context.Request.Headers.Authorization == "Bearer pod-word")
            return context.Response.WriteAsync($"shop_scrapes{{series=\"0\"}} {Interlocked.Increment(ref _scrapes)}\n");
        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        return Task.CompletedTask;
    }

    private async Task PassAsync(HttpContext context, HttpClient prometheus)
    {
        if (context.Request.Headers.Authorization != _valid)
        {
            Interlocked.Increment(ref _refusedSamples);
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }

        using var body = new StreamContent(context.Request.Body);
        body.Headers.ContentType = new("application/x-protobuf");
        body.Headers.ContentEncoding.Add("snappy");
        using var answer = await prometheus.PostAsync("/api/v1/write", body);
        context.Response.StatusCode = (int)answer.StatusCode;
    }

    private string ConfigurationOf(ApiServer server, string token, string gateway)
    {
        var client = $$"""
            api_server   = "{{server.Address}}"
            bearer_token = "{{token}}"
            tls_config { ca_file = "{{server.AuthorityPath}}" }
            """;
        return PodLogs(client) + Monitoring(client) + $$"""
            remote.kubernetes.secret "settings" {
              namespace      = "weir"
              name           = "weir-settings"
              poll_frequency = "200ms"
              client {
                {{client}}
              }
            }

            loki.write "logs" {
              external_labels = { cluster = "c1" }
              endpoint {
                url          = "{{Sink.PushUrl}}"
                bearer_token = remote.kubernetes.secret.settings.data["token"]
              }
            }

            prometheus.remote_write "metrics" {
              external_labels = { cluster = "c1" }
              endpoint {
                url          = "{{gateway}}/api/v1/write"
                bearer_token = remote.kubernetes.secret.settings.data["token"]
                queue_config { batch_send_deadline = "200ms" }
              }
            }
            """;
    }

    private static string Monitoring(string client) => $$"""
        declare "monitors" {
          argument "destinations" { }

          prometheus.operator.servicemonitors "all" {
            forward_to = argument.destinations.value
            client {
              {{client}}
            }
            clustering { enabled = true }
            scrape { default_scrape_interval = "300ms" }
            rule {
              source_labels = ["__meta_kubernetes_pod_container_port_number"]
              replacement   = "127.0.0.1:$1"
              target_label  = "__address__"
            }
          }
        }

        monitors "feature" { destinations = [prometheus.remote_write.metrics.receiver] }

        """;

    private string PodLogs(string client) => $$"""
        declare "pod_logs" {
          argument "destinations" { }

          discovery.kubernetes "pods" {
            role = "pod"
            {{client}}
            selectors {
              role  = "pod"
              field = "spec.nodeName=n1"
            }
          }

          discovery.relabel "pods" {
            targets = discovery.kubernetes.pods.targets
            rule {
              action      = "labelmap"
              regex       = "__meta_kubernetes_(?:(namespace)|(pod)_name|pod_(container)_name)"
              replacement = "${1}${2}${3}"
            }
            rule {
              source_labels = ["__meta_kubernetes_pod_uid", "container"]
              separator     = "/"
              replacement   = "{{Folder}}/pods/*$1/*.log"
              target_label  = "__path__"
            }
          }

          local.file_match "pods" { path_targets = discovery.relabel.pods.output }

          loki.source.file "pods" {
            targets    = local.file_match.pods.targets
            forward_to = [loki.process.pods.receiver]
          }

          loki.process "pods" {
            forward_to = argument.destinations.value
            stage.cri { }
            stage.label_drop { values = ["filename"] }
          }
        }

        pod_logs "feature" { destinations = [loki.write.logs.receiver] }

        """;
}
