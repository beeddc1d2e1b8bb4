using System.Net.Http.Json;
using Weir.Node.Application.Checking.XRay;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Support;

namespace Weir.Node.Tests.Application.Checking.XRay;

/// <summary>Who can reach the admin endpoint can try stages, but has no right to the credentials of the node.</summary>
public sealed class XRayRoutesTests
{
    private const string Id = "loki.process.p";

    [Fact]
    public async Task Stages_of_a_request_are_tried_on_its_line()
    {
        var answer = await TryAsync("stage.static_labels { values = {team = \"shop\"} }");

        Assert.Contains("\"team\": \"shop\"", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stage.static_labels { values = {stolen = sys.env(\"PATH\")} }")]
    [InlineData("stage.static_labels { values = {stolen = sys[\"env\"](\"PATH\")} }")]
    [InlineData("stage.match { selector = env(\"PATH\") }")]
    [InlineData("stage.static_labels { values = {stolen = nonsensitive(local.file.password.content)} }")]
    public async Task Stages_of_a_request_cannot_tell_secrets_of_the_host(string stages)
    {
        var answer = await TryAsync(stages);

        Assert.Contains("could reveal this host's credentials", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Templates_of_a_request_do_not_see_the_environment()
    {
        var answer = await TryAsync("stage.template {\n source = \"v\"\n template = `[{{ env \"PASSWORD\" }}]`\n}");

        Assert.Contains("\"v\": \"[]\"", answer, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stages_of_a_request_are_not_trusted_because_it_also_names_the_file_on_disk()
    {
        var evaluated = await TryAsync("stage.static_labels { values = {stolen = sys.env(\"PATH\")} }", onDisk: true);
        var templated = await TryAsync(
            "stage.template {\n source = \"v\"\n template = `[{{ env \"PASSWORD\" }}]`\n}", onDisk: true);

        Assert.DoesNotContain(Environment.GetEnvironmentVariable("PATH")!, evaluated, StringComparison.Ordinal);
        Assert.Contains("\"v\": \"[]\"", templated, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stage.cri { }", "t stderr F \tat a.B.c(B.java:1)", "true")]
    [InlineData("stage.detect { }", "\tat a.B.c(B.java:1)", "false")]
    [InlineData("stage.decolorize { }", "  an indented line", "false")]
    public async Task A_frame_that_no_stage_joins_is_pointed_out(string stages, string line, string isUnjoined)
    {
        var answer = await TryAsync(stages, line);

        Assert.Contains($"\"is_unjoined_trace\": {isUnjoined}", answer, StringComparison.Ordinal);
    }

    private static async Task<string> TryAsync(string stages, string line = "x", bool onDisk = false)
    {
        var process = new StageProcess(File.ReadAllBytes, name => name == "PASSWORD" ? "hunter2" : null);
        await using var component = new ProcessComponent(new RecordingHost(Id), process);
        await component.ApplyAsync(new ProcessOptions(), default);
        var health = new Health(HealthState.Healthy, "", DateTimeOffset.UnixEpoch);
        var state = new ComponentState(
            Id, "loki.process", health, [], null, new ProcessExports { Receiver = component }, null);
        var reader = new ConfigurationReader(Stability.Experimental, new ConfigurationFormat(IsPromtail: false));
        await using var rig = await AdminRig.StartAsync(new XRayRoutes(
            () => [state], new ConfigurationState("a.alloy", new MetricRegistry(), TimeProvider.System), reader,
            () => throw new InvalidOperationException("the file is not asked for")));

        using var answer = await rig.Client.PostAsJsonAsync("/api/v1/xray", new
        {
            component = Id, stages, on_disk = onDisk, entry = new { line, timestamp = "1", labels = new { } },
        });
        return await answer.Content.ReadAsStringAsync();
    }
}
