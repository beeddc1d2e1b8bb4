using System.Text;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>What the writers learn when a host stops normally.</summary>
[Needs(Need.Namespaces)]
public sealed class GoodbyeTests(ITestOutputHelper output)
{
    [Fact]
    public Task Dead_letters_and_held_lines_are_a_problem_and_a_busy_file_is_none() =>
        TrialFleet.TryAsync(output, StopAsync);

    [Fact]
    public Task An_invalid_file_is_a_problem_from_a_stop_or_a_failed_start_until_the_host_returns() =>
        TrialFleet.TryAsync(output, BreakConfigurationAsync);

    private static async Task BreakConfigurationAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 1);
        var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
        await fleet.StartAsync(writers: 1, hosts: 1);
        await writer.ShowsAsync("/api/v1/hosts", "name", "h0", "status", "alive");
        var path = await host.SaveConfigurationAsync();

        await File.AppendAllTextAsync(path, "\nfirst.typo \"a\" { }\n");
        await host.StopAsync();
        await SeeProblemAsync("first.typo");

        await File.WriteAllTextAsync(path, "second.typo \"a\" { }\n");
        string[] start = [.. host.Machine.Prefix, host.Program, "run", path, "--storage.path", host.Storage];
        (await Machine.RunAsync(start)).Expect(1);
        await SeeProblemAsync("second.typo");

        await host.StartAsync();
        await writer.HealthyAsync();

        Task SeeProblemAsync(string name) => Eventually.SeeAsync(name, () => writer.GetAsync("/api/v1/overview"),
            answer => answer.Text.Contains("fleet.host_cannot_start") && answer.Text.Contains(name));
    }

    private static async Task StopAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 2);
        var (writer, busy, relay) = (fleet.Writers[0], fleet.Hosts[0], fleet.Hosts[1]);
        var port = LoopbackPort.Pick();
        relay.Machine.LetIn(port);
        relay.Configuration += DescribeRelay(port);
        await fleet.StartAsync(writers: 1, hosts: 2);

        await fleet.Lines.WriteDuringAsync([busy], StopBusyAsync());
        await writer.ShowsAsync("/api/v1/hosts", "name", "h0", "status", "stopped", "has_undelivered_data", "false");
        (await writer.AskAsync("status", "--check")).Expect(0);

        fleet.Sinks[0].Refusals = new Dictionary<string, (int, string)> { ["t0"] = (400, "entry too far behind") };
        fleet.Lines.Write(relay.Name, 1, "t0");
        await Eventually.SeeAsync("a dead letter", () => relay.ListAsync("/api/v1/deadletters"), all => all.Count > 0);
        await ExpectEndpointNameAsync(writer);
        using var client = new HttpClient();
        using var push = new StringContent(
            """{"streams":[{"stream":{"job":"app"},"values":[["1767225600000000000","Exception"]]}]}""",
            Encoding.UTF8, "application/json");
        using var answer = await client.PostAsync($"http://127.0.0.1:{port}/loki/api/v1/push", push);
        answer.EnsureSuccessStatusCode();
        await relay.StopAsync();

        await writer.ShowsAsync("/api/v1/hosts", "name", "h1", "status", "stopped", "backlog_bytes", "0");
        (await writer.AskAsync("status", "--check")).Expect(1, "[fleet.host_stopped]", "1 dead letter", "1 held line");
        Assert.Equal(1, await writer.Process.MetricAsync("weir_fleet_stranded_hosts"));
        (await relay.ClusterAsync("leave", "--force")).Expect(0, "1 dead letter", "1 undelivered line");

        async Task StopBusyAsync()
        {
            await busy.MetricAsync("loki_source_file_read_lines_total", read => read > 30);
            await busy.StopAsync();
        }
    }

    private static async Task ExpectEndpointNameAsync(FleetNode writer)
    {
        var letter = (await writer.ListAsync("/api/v1/deadletters"))[0]!;
        await writer.ShowsAsync("lanes", "endpoint", $"{letter["endpoint"]}");
        var (_, content) = await writer.GetAsync($"/api/v1/deadletters/{letter["id"]}?node={letter["node"]}");
        Assert.Equal($"{letter}", $"{JsonNode.Parse(content)!["letter"]}");
    }

    private static string DescribeRelay(int port) => $$"""
        loki.source.api "in" {
          http {
            listen_address = "127.0.0.1"
            listen_port    = {{port}}
          }
          forward_to = [loki.process.join.receiver]
        }
        loki.process "join" {
          stage.multiline {
            firstline     = "^Exception"
            max_wait_time = "1h"
          }
          forward_to = [loki.write.default.receiver]
        }

        """;
}
