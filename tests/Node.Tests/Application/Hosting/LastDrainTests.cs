using Weir.Node.Application.Hosting;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Deliver.Spool;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Application.Hosting;

public sealed class LastDrainTests : BacklogRig
{
    private const string Hex = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("Pod", "/", "/", "overlay", 25)]
    [InlineData("Pod", "/data", "/", "tmpfs", 25)]
    [InlineData("Pod", "/data", "/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/state", "ext4", 25)]
    [InlineData("Pod", "/data", $"/containerd/io.containerd.grpc.v1.cri/containers/{Hex}/volumes/{Hex}", "xfs", 25)]
    [InlineData("Pod", "/data", "/var/lib/weir-helm/weir/weir", "ext4", 0)]
    [InlineData("Pod", "/data", "/", "ext4", 0)]
    [InlineData("Container", "/", "/", "overlay", 8)]
    [InlineData("Container", "/data", $"/docker/volumes/{Hex}/_data", "ext4", 0)]
    [InlineData("Manual", "/", "/", "ext4", 0)]
    public void Only_temporary_storage_is_drained(string kind, string point, string root, string type, int seconds)
    {
        var duration = LastDrain.ChooseDuration(Enum.Parse<InstallationKind>(kind), new(point, root, type), null);

        Assert.Equal(seconds, duration.TotalSeconds);
    }

    [Fact]
    public void On_a_host_a_spool_that_is_reported_as_temporary_is_drained()
    {
        var warning = NodeFaults.TemporaryStorage.Create("/tmp/weir");

        var duration = LastDrain.ChooseDuration(InstallationKind.Manual, new FolderMount("/", "/", "ext4"), warning);

        Assert.Equal(25, duration.TotalSeconds);
    }

    [Fact]
    public async Task A_lane_in_a_long_backoff_is_retried_until_its_endpoint_is_back()
    {
        await FailAsync();

        await using var drain = LastDrain.Start(Delivery, Events, Hour, TimeProvider.System);
        var stopping = Delivery.RemoveAsync(Id, default).AsTask();
        Down = [];
        await UntilAsync(() => stopping.IsCompleted);

        Assert.Equal(["last"], Received("a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_stop_does_not_wait_for_a_failing_endpoint_beyond_the_duration(int milliseconds)
    {
        await FailAsync();

        var duration = TimeSpan.FromMilliseconds(milliseconds);
        await using var drain = LastDrain.Start(Delivery, Events, duration, TimeProvider.System);
        var stopping = Delivery.RemoveAsync(Id, default).AsTask();
        await UntilAsync(() => stopping.IsCompleted);

        Assert.Equal(1, Delivery.SpoolUsage.Fragments);
    }

    private async Task FailAsync()
    {
        Down = ["a"];
        var endpoint = Endpoint("a") with { BackoffMin = Hour, BackoffMax = Hour };
        await Delivery.ApplyAsync(Id, new DestinationSettings { Endpoints = [endpoint], DrainTimeout = Hour });
        await SendAsync("last");
        await UntilAsync(() => Lane("a")?.State == LaneState.Retrying);
    }
}
