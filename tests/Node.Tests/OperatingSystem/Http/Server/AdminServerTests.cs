using System.Net;
using Weir.Node.Operate.Monitoring;

namespace Weir.Node.Tests.OperatingSystem.Http.Server;

public sealed class AdminServerTests
{
    [Fact]
    public async Task A_defect_is_named_in_the_answer()
    {
        await using var rig = await AdminRig.StartAsync(
            new AlloyRoutes(() => throw new NotSupportedException("no such thing")));

        var (status, text) = await rig.GetAsync("/api/v0/web/components");

        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Equal("this is a bug in Weir, please report it: NotSupportedException: no such thing", text);
    }
}
