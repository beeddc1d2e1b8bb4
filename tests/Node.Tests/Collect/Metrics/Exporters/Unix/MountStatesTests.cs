using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

public sealed class MountStatesTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ManualTime _time = new();
    private readonly ManualResetEventSlim _server = new();
    private int _asked;

    [Fact]
    public async Task A_server_that_is_gone_costs_one_timeout_and_no_other_mount()
    {
        var states = new MountStates(Read, Timeout, _time);

        var first = states.ReadAsync(["/", "/gone", "/home"], CancellationToken.None);
        await AskedAsync(2);
        _time.Advance(await _time.ArmedAsync());
        var answers = await first;
        var again = await states.ReadAsync(["/gone", "/"], CancellationToken.None);

        Assert.Equal(["", "mountpoint timeout", ""], answers.Select(answer => answer.Problem));
        Assert.Equal([100UL, 0, 100], answers.Select(answer => answer.State.Blocks));
        Assert.Equal(["mountpoint timeout", ""], again.Select(answer => answer.Problem));
        _server.Set();
    }

    [Fact]
    public async Task A_mount_gets_the_time_that_the_configuration_gives_it()
    {
        var options = ComponentText.Read<UnixOptions>(
            "prometheus.exporter.unix \"t\" {\nfilesystem { mount_timeout = \"2s\" }\n}").Filesystem;
        using var host = new HostTree().With("proc/1/mountinfo", "20 1 0:7 / /gone rw - nfs server:/x rw\n");
        var paths = HostPaths.Of(host.Options() with { RootfsPath = "/" });
        var collector = new FilesystemCollector(paths, options, Read, _time);

        var page = HostTree.ReadAsync(new UnixExporter([new("filesystem", collector)], hasOwn: false, _time));
        await AskedAsync(1);
        var waited = await _time.ArmedAsync();
        _time.Advance(waited);

        Assert.Contains("device_error=\"mountpoint timeout\"} 1", await page, StringComparison.Ordinal);
        _server.Set();
        Assert.Equal(TimeSpan.FromSeconds(2), waited);
    }

    [Fact]
    public async Task A_mount_that_cannot_be_asked_says_why()
    {
        const int NotPermitted = 13; // EACCES
        var states = new MountStates(Refuse, Timeout, _time);

        var answers = await states.ReadAsync(["/secret"], CancellationToken.None);

        Assert.Equal("Permission denied", answers[0].Problem);

        static int Refuse(string path, out LinuxHost.FileSystemState state)
        {
            state = default;
            return NotPermitted;
        }
    }

    private int Read(string path, out LinuxHost.FileSystemState state)
    {
        Interlocked.Increment(ref _asked);
        if (path == "/gone") _server.Wait();
        state = new LinuxHost.FileSystemState { Blocks = 100 };
        return 0;
    }

    private async Task AskedAsync(int count)
    {
        while (Volatile.Read(ref _asked) < count) await Task.Yield();
    }
}
