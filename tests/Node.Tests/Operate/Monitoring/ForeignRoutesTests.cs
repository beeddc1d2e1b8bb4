using System.Net;
using System.Net.Http.Headers;
using Weir.Node.Application.Switching.Promtail;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Operate.Monitoring;

/// <summary>What scripts ask of Alloy and Promtail, asked of this node.</summary>
public sealed class ForeignRoutesTests
{
    private static readonly ComponentState[] Components =
    [
        new("loki.write.w", "loki.write", new Health(HealthState.Healthy, "fine", DateTimeOffset.UnixEpoch), [], null,
            null, null),
        new("loki.source.file.a", "loki.source.file",
            new Health(HealthState.Blocked, "held back", DateTimeOffset.UnixEpoch), ["loki.write.w"], null, null,
            new List<FileTailState> { new("/a<b>.log", "{}", 7, 42, 42, 0, null) }),
        new("host.h/loki.echo.e", "loki.echo", new Health(HealthState.Exited, "", DateTimeOffset.UnixEpoch), [], null,
            null, null),
    ];

    [Fact]
    public async Task Components_are_listed_in_Alloy_s_words()
    {
        await using var rig = await AdminRig.StartAsync(new AlloyRoutes(() => Components));

        var root = await rig.GetAsync("/api/v0/web/components");
        var module = await rig.GetAsync("/api/v0/web/modules/host.h/components");

        Assert.Equal(string.Concat("""
            [{"name":"loki.write","type":"block","localID":"loki.write.w","moduleID":"","label":"w",
            "referencesTo":[],"referencedBy":["loki.source.file.a"],
            "health":{"state":"healthy","message":"fine","updatedTime":"1970-01-01T00:00:00+00:00"},
            "arguments":[],"exports":[],"debugInfo":[]},
            {"name":"loki.source.file","type":"block","localID":"loki.source.file.a","moduleID":"","label":"a",
            "referencesTo":["loki.write.w"],"referencedBy":[],
            "health":{"state":"unhealthy","message":"held back","updatedTime":"1970-01-01T00:00:00+00:00"},
            "arguments":[],"exports":[],"debugInfo":[]}]
            """.Split('\n')), root.Text);
        Assert.Contains("\"localID\":\"loki.echo.e\",\"moduleID\":\"host.h\"", module.Text, StringComparison.Ordinal);
        Assert.Contains("\"state\":\"exited\"", module.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_component_shows_what_it_works_on()
    {
        await using var rig = await AdminRig.StartAsync(new AlloyRoutes(() => Components));

        var (status, text) = await rig.GetAsync("/api/v0/web/components/loki.source.file.a");
        var unknown = await rig.GetAsync("/api/v0/web/components/loki.write.x");

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Contains("""{"key":"position","value":{"type":"number","value":42}}""", text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, unknown.Status);
    }

    [Fact]
    public async Task Targets_are_JSON_for_scripts_and_a_page_for_browsers()
    {
        await using var rig = await AdminRig.StartAsync(new PromtailRoutes(() => Components, () => "clients: []\n"));

        var (_, json) = await rig.GetAsync("/targets");
        rig.Client.DefaultRequestHeaders.Accept.Add(new MediaTypeWithQualityHeaderValue("text/html"));
        var (_, page) = await rig.GetAsync("/targets");

        Assert.Contains("\"job\": \"loki.source.file.a\"", json, StringComparison.Ordinal);
        Assert.Contains("\"position\": 42", json, StringComparison.Ordinal);
        Assert.DoesNotContain("loki.write.w", json, StringComparison.Ordinal);
        Assert.Contains("<p>not ready: held back</p>", page, StringComparison.Ordinal);
        Assert.Contains("path: /a&lt;b&gt;.log, labels: {}, inode: 7, position: 42", page, StringComparison.Ordinal);
    }
}
