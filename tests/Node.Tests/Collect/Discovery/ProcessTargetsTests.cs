using Weir.Node.Collect.Discovery;
using Weir.Node.Tests.Collect.Metrics.Exporters;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Discovery;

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

        var all = await DiscoverAsync(Options("discover_config { cgroup_path = true }"));

        Assert.Equal(
            [
                "__meta_process_cgroup_path=0::/system.slice/nginx.service", "__meta_process_commandline=nginx -g x",
                "__meta_process_cwd=/var/www", "__meta_process_exe=/usr/sbin/nginx", "__meta_process_uid=0",
                "__meta_process_username=root", "__process_pid__=10",
            ],
            Assert.Single(all).Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("discover_config { exe = false }", "__meta_process_exe")]
    [InlineData("discover_config { cwd = false }", "__meta_process_cwd")]
    [InlineData("discover_config { commandline = false }", "__meta_process_commandline")]
    [InlineData("discover_config { uid = false }", "__meta_process_uid")]
    [InlineData("discover_config { username = false }", "__meta_process_username")]
    [InlineData("discover_config { container_id = false }", "__container_id__")]
    public async Task Each_label_can_be_left_out(string block, string label)
    {
        Run(10, "/bin/web", $"0::/system.slice/docker-{Container}.scope\n");

        var all = Assert.Single(await DiscoverAsync(Options("")));
        var fewer = Assert.Single(await DiscoverAsync(Options(block)));

        Assert.Equal([label], all.Keys.Except(fewer.Keys));
    }

    [Theory]
    [InlineData("refresh_interval = \"2s\"", 2)]
    [InlineData("refresh_interval = \"8760h\"", 24 * 86_400)] // timers take no more
    public async Task Processes_are_listed_at_each_interval(string argument, int secondsMax)
    {
        Run(10, "/bin/sh", "0::/\n");
        var time = new ManualTime();
        var host = new RecordingHost("discovery.process.p", time);
        await using var running = await RunningComponent.StartAsync(
            new ProcessTargets(host, _proc.Folder), Options(argument));

        Assert.InRange((await RunningComponent.RestOfPollAsync(host, time)).TotalSeconds, 1, secondsMax);
    }

    [Theory]
    [InlineData(false, "discovery.processes_hidden")]
    [InlineData(true, "exporter.processes_denied")]
    [Provokes("discovery.processes_hidden")]
    public async Task Finding_only_Weir_is_reported_with_its_cause(bool isDenied, string code)
    {
        Run(Environment.ProcessId, "/bin/weir", "0::/\n");
        if (isDenied)
        {
            Run(Environment.ProcessId + 1, "/bin/db", "0::/\n");
            File.SetUnixFileMode($"{_proc.Folder}/{Environment.ProcessId + 1}/cmdline", UnixFileMode.None);
        }

        // With the wake-up of the arguments pending, the first look happens on this thread.
        await using var discovery = new ProcessTargets(_host, _proc.Folder);
        using var stop = new CancellationTokenSource();
        await discovery.ApplyAsync(new ProcessTargetsOptions(), stop.Token);
        var run = OrdinaryUser.Run(() => discovery.RunAsync(stop.Token));

        await _host.ReportedAsync(HealthState.Degraded, "");
        Assert.Equal([code], _host.Codes);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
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

        var targets = await DiscoverAsync(Options($$"""
            join = [
              { __meta_docker_container_id = "{{Container}}", service = "shop" },
              { __container_id__ = "other", service = "mail" },
              { __address__ = "host:1" },
            ]
            """));

        Assert.Equal(
            [" host:1", " mail", " shop", "10 shop", "11 "],
            targets.Select(target => target.GetValueOrDefault("__process_pid__", "") + " "
                    + target.GetValueOrDefault("service", target.GetValueOrDefault("__address__", "")))
                .Order(StringComparer.Ordinal));
    }

    private static ProcessTargetsOptions Options(string arguments) =>
        ComponentText.Read<ProcessTargetsOptions>($"discovery.process \"p\" {{\n{arguments}\n}}");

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
