using Weir.Node.Collect.Sources;
using Weir.Node.Tests.Collect.Sources.Files;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Tests.Collect.Sources;

public sealed class KubeletLogTests
{
    private const string Container = "shop_pay-0_0b9f6c1e-52a7-4d0c-9d55-7e1f3a2b4c6d/web";

    [Fact]
    public async Task A_last_line_without_a_newline_is_flushed_when_the_container_restarts()
    {
        await using var files = new FileSourceFixture { Stages = [new CriOptions()] };
        Directory.CreateDirectory(files.PathOf(Container));
        files.Write($"{Container}/0.log", "t stdout F up\nt stderr P panic\n");
        await files.StartAsync($"{Container}/0.log");
        await files.Receiver.UntilCountAsync(1);

        files.Write($"{Container}/1.log", "");
        await files.UntilDurableAsync($"{Container}/0.log", 31);

        Assert.Equal(["up", "panic"], files.Receiver.Texts);
    }

    [Theory]
    [InlineData(Container, "9.log", true)]
    [InlineData(Container, "10.log", false)]
    [InlineData("kube-system_etcd_0b9f6c1e52a74d0c9d557e1f3a2b4c6d/etcd", "9.log", true)]
    [InlineData("my_batch_job/workers", "9.log", false)]
    public async Task Only_a_log_of_the_kubelet_is_ended_by_the_next_number(string folder, string name, bool isEnded)
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf(folder));
        files.Write($"{folder}/10.log", "");

        Assert.Equal(isEnded, KubeletLog.HasNextRun(files.PathOf($"{folder}/{name}")));
    }
}
