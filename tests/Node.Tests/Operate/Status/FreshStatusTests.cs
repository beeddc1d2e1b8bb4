using Weir.Node.Tests.Fleet.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Status;

public sealed class FreshStatusTests : OperatorTrial
{
    [Fact]
    public async Task A_check_sees_the_node_as_it_is_although_no_time_has_passed()
    {
        var time = new ManualTime();
        time.Advance(TimeSpan.FromSeconds(1));
        await using var rig = await ClusterRig.StartAsync(time: time);
        Assert.Equal(0, await RunAsync(rig, "status", "--check"));

        rig.Beside.Add(ComponentState.Create("revision", RolloutFaults.Crashed.Create(), time.GetUtcNow()));
        Assert.Equal(1, await RunAsync(rig, "status", "--check"));

        rig.Beside.Clear();
        Assert.Equal(0, await RunAsync(rig, "status", "--check"));
    }
}
