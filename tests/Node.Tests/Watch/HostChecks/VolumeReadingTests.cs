using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Watch.HostChecks;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks;

public sealed class VolumeReadingTests : IDisposable
{
    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("0123456789ab")]
    public async Task A_reading_names_the_container_in_which_its_path_exists(string container)
    {
        _host.With("proc/self/mountinfo", "1 0 0:1 / /data rw - ext4 /dev/sda1 rw\n");
        var proc = $"{_host.Root}/proc";
        var machine = new HostMachine(proc, proc, "", Measure) { OwnContainer = container };

        var report = await new DiskCheck(machine, new HostFiles(), new ManualTime()).LookAsync(default);

        Assert.Equal(container, Assert.Single(report.Readings).MountedIn);
    }

    private static int Measure(string path, out LinuxHost.FileSystemState state)
    {
        state = new() { FragmentSize = 512, Blocks = 100, FreeBlocks = 1, AvailableBlocks = 1 };
        return 0;
    }
}
