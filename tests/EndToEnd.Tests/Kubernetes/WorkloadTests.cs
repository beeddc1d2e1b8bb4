using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Kubernetes;

/// <summary>The workload watcher on a real API server. deploy/helm/tests/workloads.py adds real kubelets.</summary>
[Needs(Need.Kubernetes)]
public sealed class WorkloadTests : SinkTrial
{
    private const string Pods = "api/v1/namespaces/default/pods", Canary = "canary-in-the-environment";

    [Fact]
    public async Task A_crashing_agent_is_announced_with_its_error_and_fails_both_checks_until_it_is_replaced()
    {
        await using var server = await ApiServer.StartAsync();
        using var receiver = new WebhookSink();
        await server.CreateAsync("api/v1/nodes", """
            {"metadata": {"name": "n1"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
            """);
        await File.WriteAllTextAsync(Path.Combine(Folder, "pod.log"), "ERROR no price list\nshutting down\n");
        await using var weir = Start(Configure(CreateConfiguration(server, receiver)));
        var address = (await weir.AddressAsync()).Authority;
        await Eventually.SeeAsync("the lines", () => Task.FromResult(Sink.Count), count => count == 2);

        var now = TimeProvider.System.GetUtcNow();
        await RunPodAsync(server, "agent-x7k2p", $$"""
            "containerStatuses": [{"name": "app", "state": {"waiting": {"reason": "CrashLoopBackOff"} }, "lastState": {
              "terminated": {"exitCode": 1, "message": "{{Canary}}", "finishedAt": "{{now:s}}Z"}
            } }]
            """);

        await Eventually.SeeAsync("a message", () => Task.FromResult(receiver.Calls), calls => calls.Count > 0);
        Assert.Contains("no price list", receiver.Calls[0].Body);
        await weir.ShowsProblemAsync("kubernetes.node_without_agent");
        var output = await ExpectChecksAsync(address, exitCode: 1);

        await RunPodAsync(server, "agent-b4m9q", """
            "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-31T08:00:00Z"}]
            """);
        await server.DeleteAsync($"{Pods}/agent-x7k2p");

        await ExpectChecksAsync(address, exitCode: 0);
        await Eventually.SeeAsync("a resolution", () => Task.FromResult(receiver.Calls), calls => calls.Count > 1);
        Assert.Equal(["firing WorkloadCrashing", "resolved WorkloadCrashing"], receiver.Events);
        await weir.StopAsync();
        var files = Directory.GetFiles(Data, "*", SearchOption.AllDirectories).Select(File.ReadAllText);
        Assert.DoesNotContain(Canary, output + weir.Log + receiver.Calls[0].Body + string.Concat(files));
    }

    private static async Task<string> ExpectChecksAsync(string address, int exitCode)
    {
        await Eventually.SeeAsync("the status",
            () => WeirCommand.RunAsync("status", "--check", "--addr", address), status => status.ExitCode == exitCode);
        var check = await Eventually.SeeAsync("the deploy check",
            () => WeirCommand.RunAsync("services", "default/agent", "--check", "--json", "--addr", address),
            result => result.ExitCode == exitCode);
        Assert.Contains("DaemonSet", check.Output);
        return check.Output;
    }

    private static async Task RunPodAsync(ApiServer server, string name, string status)
    {
        await server.CreateAsync(Pods, $$"""
            {"metadata": {"name": "{{name}}", "ownerReferences": [
               {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "1", "controller": true}]},
             "spec": {"nodeName": "n1", "containers": [
               {"name": "app", "image": "app", "env": [{"name": "PASSWORD", "value": "{{Canary}}"}]}]} }
            """);
        await server.SetStatusAsync($"{Pods}/{name}", $$"""{"status": {"phase": "Running", {{status}} } }""");
    }

    private string CreateConfiguration(ApiServer server, WebhookSink receiver) => $$"""
        loki.source.kubernetes_events "cluster" {
          forward_to = []
          workloads { agents = "default/agent" }
          client {
            api_server   = "{{server.Address}}"
            bearer_token = "{{ApiServer.Token}}"
            tls_config { ca_file = "{{server.AuthorityPath}}" }
          }
        }
        loki.source.file "pod" {
          targets    = [{__path__ = "{{Folder}}/pod.log", namespace = "default", pod = "agent-x7k2p"}]
          forward_to = [loki.write.sink.receiver]
        }
        loki.write "sink" {
          endpoint { url = "{{Sink.PushUrl}}" }
        }
        alerting {
          problems = "none"
          host_checks { workloads = true }
          receiver {
            name  = "hook"
            type  = "webhook"
            url   = "{{receiver.Url}}"
            match = {namespace = "default"}
          }
        }
        """;
}
