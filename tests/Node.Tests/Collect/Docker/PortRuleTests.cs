using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Docker;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>Rules that choose containers by a port, which the engine lists only while a container runs.</summary>
public sealed class PortRuleTests
{
    private const string Private = "__meta_docker_port_private";
    private const string Public = "__meta_docker_port_public";

    private const string Running = """
        {"State": {"Status": "running", "Running": true},
         "NetworkSettings": {"Ports": {"53/udp": null, "80/tcp": null, "90/tcp": [{"HostIp": "", "HostPort": "9"}]}}}
        """;

    private const string Exited = """
        {"Config": {"ExposedPorts": {"80/tcp": {}}}, "NetworkSettings": {"Ports": {}, "Networks": null},
         "HostConfig": {"PortBindings": {"90/tcp": [{"HostIp": "", "HostPort": "9"}]}}}
        """;

    [Theory]
    [InlineData(Private, "80", true)]
    [InlineData(Private, "90", true)]
    [InlineData(Public, "9", true)]
    [InlineData(Private, "53", false)]
    [InlineData(Private, "", false)]
    public void A_container_has_its_ports_before_its_start_and_after_its_end(string label, string value, bool isKept)
    {
        var options = new DockerSourceOptions { Targets = [CreateTarget(":80")], RelabelRules = Keep(label, value) };
        var tail = TailTargets.Of(options, new LabelSets(), out _)["web"];

        foreach (var json in (string[])[Running, Exited])
        {
            var details = JsonSerializer.Deserialize(json, EngineJson.Default.ContainerDetails)!;
            Assert.Equal(isKept, tail.Complete!(details).Stdout is not null);
        }
    }

    [Fact]
    public void The_target_of_a_running_container_is_used_as_it_is() => Assert.Null(
        TailTargets.Of(new() { Targets = [CreateTarget("172.17.0.2:80")] }, new LabelSets(), out _)["web"].Complete);

    [Fact]
    public async Task The_first_lines_arrive_before_discovery_has_seen_the_start()
    {
        await using var trial = await SourceTrial.CreateAsync();
        trial.Engine.Put("web");
        trial.Engine.Intercept = (context, cancel) =>
            context.Request.Path.Value!.EndsWith("/web/json", StringComparison.Ordinal)
                ? context.Response.WriteAsync(Running, cancel) : null;
        trial.Engine.AnswerLog("web", SourceTrial.Sends(staysOpen: true, LogText.Out(1, "first")));
        trial.Options = new() { RelabelRules = Keep(Private, "80") };

        await trial.StartAsync(CreateTarget(":80"));

        Assert.Equal(["first"], await trial.Receiver.LinesAsync(1));
    }

    private static Dictionary<string, string> CreateTarget(string address) =>
        new(SourceTrial.Target("web")) { ["__address__"] = address };

    private static RelabelRules Keep(string label, string value) =>
        new([new RuleOptions { SourceLabels = [label], Regex = value, Action = RelabelAction.Keep }]);
}
