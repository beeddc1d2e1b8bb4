using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Watch.HostChecks;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks;

public sealed class ZfsPoolTests : IDisposable
{
    private const ulong OwnBlocks = 10;

    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("zfs", "/tank 96, /tank/a 20")]
    [InlineData("ext4", "/tank 20, /tank/a 20")]
    public async Task Only_the_top_dataset_counts_the_space_that_snapshots_took(string type, string percents)
    {
        _host.With("proc/self/mountinfo", $"1 0 0:1 / /tank rw - {type} t rw\n2 1 0:2 / /tank/a rw - {type} t/a rw\n");

        Assert.Equal("/tank 1, /tank/a 1", await StartAndLookAsync(free: 990));
        Assert.Equal(percents, await StartAndLookAsync(free: 40));
        Assert.Equal("/tank 1, /tank/a 1", await StartAndLookAsync(free: 990));
    }

    [Fact]
    public void Sizes_that_cannot_be_saved_still_count_and_are_saved_later()
    {
        var sizes = new PoolSizes($"{_host.Root}/later/sizes");
        sizes.Note("my tank", 1000);
        Directory.CreateDirectory($"{_host.Root}/later");

        Assert.Equal(900, sizes.Note("my tank", 100));
        Assert.Equal("1\n1000 my tank\n", File.ReadAllText($"{_host.Root}/later/sizes"));
    }

    private async Task<string> StartAndLookAsync(ulong free)
    {
        var proc = $"{_host.Root}/proc";
        var machine = new HostMachine(proc, proc, "", Measure) { PoolSizesPath = $"{_host.Root}/sizes" };
        var report = await new DiskCheck(machine, new HostFiles(), new ManualTime()).LookAsync(default);
        return string.Join(", ", report.Readings.Select(reading => $"{reading.Subject} {reading.Value}"));

        int Measure(string path, out LinuxHost.FileSystemState state)
        {
            state = new() { FragmentSize = 512, Blocks = OwnBlocks + free, FreeBlocks = free, AvailableBlocks = free };
            return 0;
        }
    }
}
