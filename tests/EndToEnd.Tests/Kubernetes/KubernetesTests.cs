using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Kubernetes;

/// <summary>A node that reads the logs of pods through a real API server.</summary>
[Needs(Need.Kubernetes)]
public sealed class KubernetesTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Pods_that_come_and_go_are_read_line_by_line_also_over_a_restart_of_the_api_server()
    {
        await using var server = await ApiServer.StartAsync();
        await using var kubelet = await Kubelet.StartAsync();
        await AddNodeAsync(server, kubelet);
        await RunPodAsync(server, "first");
        Write(kubelet, "first", 0, 100);
        await using var weir = Start(Configure(ConfigurationOf(server)));
        await ArrivedAsync(weir, 100);

        await RunPodAsync(server, "second");
        Write(kubelet, "second", 0, 100);
        await ArrivedAsync(weir, 200);
        await server.RestartAsync();
        Write(kubelet, "first", 100, 100);
        await server.DeleteAsync("api/v1/namespaces/default/pods/second");
        await RunPodAsync(server, "third");
        Write(kubelet, "third", 0, 100);
        await ArrivedAsync(weir, 400);

        Assert.Equal(400, Sink.Count); // none came twice
        Assert.All(Sink.Arrivals.GroupBy(arrival => arrival.Stream), stream => Assert.Equal(
            Enumerable.Range(0, stream.Count()).Select(number => $"{number}"), stream.Select(one => one.Line)));
        Assert.Contains(Sink.Arrivals, arrival => arrival.Stream
            == """{app="shop", instance="default/first:web", job="loki.source.kubernetes.pods"}""");
        Assert.Equal((400, 400), await weir.BalanceAsync());
    }

    [Fact]
    public async Task Objects_of_the_kind_PodLogs_say_whose_lines_are_read()
    {
        await using var server = await ApiServer.StartAsync();
        await using var kubelet = await Kubelet.StartAsync();
        await AddNodeAsync(server, kubelet);
        await RunPodAsync(server, "wanted");
        await RunPodAsync(server, "other", "office");
        Write(kubelet, "wanted", 0, 100);
        Write(kubelet, "other", 0, 100);
        await server.DefineAsync("monitoring.grafana.com", "v1alpha2", "PodLogs", "podlogs");
        await using var weir = Start(Configure($$"""
            loki.source.podlogs "pods" {
              forward_to = [loki.write.sink.receiver]

              {{ClientOf(server)}}
            }

            {{Writing}}
            """));

        await server.CreateAsync("apis/monitoring.grafana.com/v1alpha2/namespaces/default/podlogs", """
            {"apiVersion":"monitoring.grafana.com/v1alpha2","kind":"PodLogs","metadata":{"name":"shops"},
            "spec":{"selector":{"matchLabels":{"app":"shop"}},"namespaceSelector":{},
            "relabelings":[{"sourceLabels":["__meta_kubernetes_pod_name"],"targetLabel":"pod"}]}}
            """);
        await ArrivedAsync(weir, 100);

        Assert.Equal(100, Sink.Count);
        Assert.All(
            Sink.Arrivals, one => Assert.Contains("pod=\"wanted\"", one.Stream, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_secret_that_comes_late_and_then_changes_costs_no_line_and_is_shown_nowhere()
    {
        const string Secrets = "api/v1/namespaces/default/secrets";
        await using var server = await ApiServer.StartAsync();
        var log = Path.Combine(Folder, "app.log");
        await File.WriteAllLinesAsync(log, Enumerable.Range(0, 100).Select(number => $"{number}"));
        var valid = "Bearer first-word";
        Sink.Mood = () => Sink.Authorization == valid ? SinkMood.Accept : SinkMood.Throttle;
        await using var weir = Start(Configure($$"""
            remote.kubernetes.secret "loki" {
              namespace      = "default"
              name           = "loki"
              poll_frequency = "200ms"

              {{ClientOf(server)}}
            }

            loki.source.file "app" {
              targets    = [{ __path__ = "{{log}}", job = "app" }]
              forward_to = [loki.write.sink.receiver]
            }

            loki.write "sink" {
              endpoint {
                url          = "{{Sink.PushUrl}}"
                bearer_token = remote.kubernetes.secret.loki.data["token"]
              }
            }
            """));
        await weir.HealthSaysAsync("remote.kubernetes.secret.");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        var shown = await client.GetStringAsync("/api/v1/overview") + await client.GetStringAsync("/api/v1/components");

        await server.CreateAsync(Secrets, """{"metadata":{"name":"loki"},"stringData":{"token":"first-word"}}""");
        await ArrivedAsync(weir, 100);
        valid = "Bearer second-word";
        await File.AppendAllLinesAsync(log, Enumerable.Range(100, 100).Select(number => $"{number}"));
        await server.ChangeAsync($"{Secrets}/loki", """{"stringData":{"token":"second-word"}}""");
        await ArrivedAsync(weir, 200);

        Assert.Equal(Enumerable.Range(0, 200).Select(number => $"{number}"), Sink.Arrivals.Select(one => one.Line));
        Assert.Contains("component.waiting", shown, StringComparison.Ordinal);
        shown = await client.GetStringAsync("/api/v1/components/remote.kubernetes.secret.loki");
        Assert.Contains("token", shown, StringComparison.Ordinal);
        Assert.DoesNotMatch("(first|second)-word", shown + weir.Log);
    }

    private string ConfigurationOf(ApiServer server) => $$"""
        discovery.kubernetes "pods" {
          role       = "pod"
          api_server = "{{server.Address}}"

          authorization {
            credentials = "{{ApiServer.Token}}"
          }

          tls_config {
            ca_file = "{{server.AuthorityPath}}"
          }
        }

        discovery.relabel "pods" {
          targets = discovery.kubernetes.pods.targets

          rule {
            source_labels = ["__meta_kubernetes_pod_label_app"]
            target_label  = "app"
          }
        }

        loki.source.kubernetes "pods" {
          targets    = discovery.relabel.pods.output
          forward_to = [loki.write.sink.receiver]

          {{ClientOf(server)}}
        }

        {{Writing}}
        """;

    private string Writing => $$"""
        loki.write "sink" {
          endpoint {
            url = "{{Sink.PushUrl}}"
          }
        }
        """;

    private static string ClientOf(ApiServer server) => $$"""
        client {
          api_server   = "{{server.Address}}"
          bearer_token = "{{ApiServer.Token}}"

          tls_config {
            ca_file = "{{server.AuthorityPath}}"
          }
        }
        """;

    /// <summary>The node on which all pods run.</summary>
    private static async Task AddNodeAsync(ApiServer server, Kubelet kubelet)
    {
        await server.CreateAsync("api/v1/nodes", """{"metadata":{"name":"n1"}}""");
        await server.SetStatusAsync("api/v1/nodes/n1", $$$"""
            {"status":{"addresses":[{"type":"InternalIP","address":"127.0.0.1"}],
            "daemonEndpoints":{"kubeletEndpoint":{"Port":{{{kubelet.Port}}} } } } }
            """);
    }

    private static async Task RunPodAsync(ApiServer server, string name, string app = "shop")
    {
        const string Pods = "api/v1/namespaces/default/pods";
        await server.CreateAsync(Pods, $$$"""
            {"metadata":{"name":"{{{name}}}","labels":{"app":"{{{app}}}"}},
            "spec":{"nodeName":"n1","containers":[{"name":"web","image":"shop:1"}]}}
            """);
        await server.SetStatusAsync($"{Pods}/{name}", """
            {"status":{"phase":"Running","podIP":"10.0.0.1","podIPs":[{"ip":"10.0.0.1"}],
            "containerStatuses":[{"name":"web","image":"shop:1","imageID":"1","ready":true,"restartCount":0,
            "state":{"running":{}}}]}}
            """);
    }

    private static void Write(Kubelet kubelet, string pod, int from, int lines)
    {
        for (var number = from; number < from + lines; number++) kubelet.Write($"default/{pod}/web", $"{number}");
    }

    private Task ArrivedAsync(WeirProcess weir, int lines) => Sink.WaitAsync(
        () => Sink.Count >= lines, Patience, () => $"{lines - Sink.Count} of {lines} lines:\n{weir.Log}");
}
