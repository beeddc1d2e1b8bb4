using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>A host and a writer both show the problems of their fleet, also if they run different releases.</summary>
[Needs(Need.Namespaces)]
[Trait("Kind", "Wording")]
public sealed class MixedProblemsTests(ITestOutputHelper output)
{
    [Fact]
    public Task Both_sides_show_lane_and_component_problems() => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.GrowAsync(writers: 1, hosts: 1);
        await ProvokeAndFixAsync(fleet);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Needs(Need.FormerRelease)]
    public Task So_they_do_with_the_last_release(bool isWriterOlder) => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.GrowAsync(writers: 1, hosts: 1);
        var older = isWriterOlder ? fleet.Writers[0] : fleet.Hosts[0];
        older.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        await ProvokeAndFixAsync(fleet);
    });

    private static async Task ProvokeAndFixAsync(TrialFleet fleet)
    {
        var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
        await fleet.StartAsync(writers: 1, hosts: 1);
        var working = (writer.Configuration, host.Configuration);

        writer.Configuration = writer.Configuration.Replace("\"e0\"", "\"e0\"\ntenant { id = \"t0\" }");
        fleet.Sinks[0].Refusals = new Dictionary<string, (int, string)> { ["t0"] = (401, "wrong password") };
        host.Configuration += $$"""
            loki.source.syslog "taken" {
              listener { address = "127.0.0.1:{{host.Port}}" }
              forward_to = [loki.write.default.receiver]
            }
            """;
        await Task.WhenAll(writer.ReloadAsync(), host.ReloadAsync());
        fleet.Lines.Write(host.Name, 1);

        await ExpectAsync(writer, "t0.*401: wrong password.*each writer", "t1.*no tenant entry.*tenant block",
            "t2.*no tenant entry", "syslog.taken.*in use.*port");
        await ExpectAsync(host, "t0.*401(?!.*wrong password).*password or token", "t1.*entry.*on a writer", "t2.*entry",
            "syslog.taken.*in use.*port");
        foreach (var node in (FleetNode[])[writer, host])
            (await node.AskAsync("status", "--check")).Expect(1, "[endpoint.unauthorized]", "[lane.tenant_held]");
        (await host.AskAsync("status", "--check")).Expect(1, "`weir status` on a writer");

        fleet.Sinks[0].Refusals = new Dictionary<string, (int, string)>();
        (writer.Configuration, host.Configuration) = working;
        await Task.WhenAll(writer.ReloadAsync(), host.ReloadAsync());
        await fleet.Lines.ArrivedOnceAsync();
        await Task.WhenAll(writer.HealthyAsync(), host.HealthyAsync());
    }

    /// <summary>Waits until the node has one problem for each pattern, and no other.</summary>
    private static Task<string> ExpectAsync(FleetNode node, params string[] patterns) => Eventually.SeeAsync(
        $"the problems on {node.Name}",
        async () => string.Join('\n', JsonNode.Parse((await node.GetAsync("/api/v1/overview")).Text)!["problems"]!
            .AsArray().Select(problem => $"{problem!["subject"]}: {problem["cause"]} → {problem["remedy"]}")),
        text => text.Split('\n').Length == patterns.Length && patterns.All(pattern => Regex.IsMatch(text, pattern)));
}
