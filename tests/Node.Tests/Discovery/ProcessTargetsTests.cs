using Weir.Node.Discovery;
using Weir.Node.Tests.Metrics.Exporters;
using Weir.Support;

namespace Weir.Node.Tests.Discovery;

public sealed class ProcessTargetsTests : IDisposable
{
    private const string Container = "1111111111222222222233333333334444444444555555555566666666667777";

    private readonly ProcTree _proc = new();
    private readonly RecordingHost _host = new("discovery.process.p");

    public void Dispose() => _proc.Dispose();

    [Fact]
    public async Task Processes_are_targets_with_the_labels_that_are_asked_for()
    {
        Run(10, "/usr/sbin/nginx", "0::/system.slice/nginx.service\n");

        var all = await DiscoverAsync(new ProcessTargetsOptions { Labels = new() { CgroupPath = true } });
        var few = await DiscoverAsync(new ProcessTargetsOptions
        {
            Labels = new()
            {
                Exe = false, WorkingFolder = false, CommandLine = false, User = false, UserName = false,
                ContainerId = false,
            },
        });

        Assert.Equal(
            [
                "__meta_process_cgroup_path=0::/system.slice/nginx.service", "__meta_process_commandline=nginx -g x",
                "__meta_process_cwd=/var/www", "__meta_process_exe=/usr/sbin/nginx", "__meta_process_uid=0",
                "__meta_process_username=root", "__process_pid__=10",
            ],
            Assert.Single(all).Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal));
        Assert.Equal("__process_pid__", Assert.Single(Assert.Single(few)).Key);
    }

    [Fact]
    public async Task Processes_without_a_program_are_no_targets()
    {
        Run(10, "/bin/sh", "0::/\n");
        _proc.Run(11, "kworker");            // a thread of the kernel
        _proc.Write("12/cmdline", "gone\0"); // ended while it was read

        var targets = await DiscoverAsync(new ProcessTargetsOptions());

        Assert.Equal(["10"], targets.Select(target => target["__process_pid__"]));
    }

    [Theory]
    [InlineData("4:memory:/docker/ID\n3:cpu:/\n")]
    [InlineData("0::/system.slice/docker-ID.scope\n")]
    [InlineData("0::/kubepods.slice/kubepods-burstable.slice/kubepods-pod1_2.slice/cri-containerd-ID.scope")]
    public async Task Processes_get_the_labels_of_their_container(string cgroups)
    {
        Run(10, "/bin/web", cgroups.Replace("ID", Container, StringComparison.Ordinal));
        Run(11, "/bin/sh", "0::/\n");
        IReadOnlyDictionary<string, string>[] others =
        [
            new Dictionary<string, string> { ["__meta_docker_container_id"] = Container, ["service"] = "shop" },
            new Dictionary<string, string> { ["__container_id__"] = "other", ["service"] = "mail" },
            new Dictionary<string, string> { ["__address__"] = "host:1" },
        ];

        var targets = await DiscoverAsync(new ProcessTargetsOptions { Join = others });

        Assert.Equal(
            [" host:1", " mail", " shop", "10 shop", "11 "],
            targets.Select(target => target.GetValueOrDefault("__process_pid__", "") + " "
                    + target.GetValueOrDefault("service", target.GetValueOrDefault("__address__", "")))
                .Order(StringComparer.Ordinal));
    }

    private void Run(int id, string program, string cgroups)
    {
        _proc.Run(id, Path.GetFileName(program), Path.GetFileName(program) + " -g x");
        _proc.Write($"{id}/status", "Name:\tx\nUid:\t0\t0\t0\t0\n");
        _proc.Write($"{id}/cgroup", cgroups);
        File.CreateSymbolicLink(Path.Combine(_proc.Folder, $"{id}/exe"), program);
        File.CreateSymbolicLink(Path.Combine(_proc.Folder, $"{id}/cwd"), "/var/www");
    }

    private async Task<IReadOnlyList<IReadOnlyDictionary<string, string>>> DiscoverAsync(ProcessTargetsOptions options)
    {
        await using var discovery = new ProcessTargets(_host, _proc.Folder);
        using var stop = new CancellationTokenSource();
        await discovery.ApplyAsync(options, stop.Token);
        var run = discovery.RunAsync(stop.Token);
        var exported = await _host.ExportedAsync<DiscoveredTargets>("targets", targets => targets.Targets.Count > 0);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        _host.Export(DiscoveredTargets.None);
        return exported.Targets;
    }
}
