using System.Net;
using System.Text.Json;
using Weir.Node.Operate.Status;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Status;

public sealed class ActorRoutesTests
{
    [Fact]
    public async Task The_tree_is_answered_with_kinds_states_and_causes()
    {
        var host = new RecordingHost("web-1").Supervisor;
        host.Adopt(new RecordingHost("loki.write.default").Supervisor);
        await using var rig = await AdminRig.StartAsync(new ActorRoutes(host));

        var (status, text) = await rig.GetAsync("/api/v1/actors");

        Assert.Equal(HttpStatusCode.OK, status);
        using var json = JsonDocument.Parse(text);
        var child = json.RootElement.GetProperty("children")[0];
        Assert.Equal("loki.write.default", child.GetProperty("name").GetString());
        Assert.Equal("running", child.GetProperty("state").GetString());
        Assert.Equal(0, child.GetProperty("restarts").GetInt32());
        Assert.Equal(JsonValueKind.Null, child.GetProperty("last_fault").ValueKind);
    }
}
