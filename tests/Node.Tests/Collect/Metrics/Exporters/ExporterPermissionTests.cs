using System.Net.Sockets;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Collect.Metrics.Exporters.Processes;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

/// <summary>Exporters that lack a permission, and get it later.</summary>
public sealed class ExporterPermissionTests : IDisposable
{
    private const UnixFileMode Open = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const string Zone = "../sys/class/powercap/intel-rapl:0";

    private readonly ProcTree _proc = new();
    private readonly RecordingHost _host = new("prometheus.exporter.x.y");
    private readonly ExporterPages _pages = new();
    private readonly List<string> _closed = [];

    public void Dispose()
    {
        Reopen();
        _proc.Dispose();
    }

    [Fact]
    [Provokes("exporter.processes_denied")]
    public async Task Values_of_processes_that_cannot_be_read_are_omitted_and_reported()
    {
        _proc.Run(10, "db", "db", new FakeUse(OpenFiles: 3));
        _proc.Run(11, "own", "own", new FakeUse(OpenFiles: 2));
        Close("10/fd", "10/io", "10/smaps_rollup");
        await using var component = new ProcessExporterComponent(_host, _pages);
        var options = new ProcessExporterOptions
        {
            ProcPath = _proc.Folder, Matchers = [new() { Comm = ["db", "own"] }],
        };
        await OrdinaryUser.Run(() => component.ApplyAsync((object)options, default).AsTask());

        var denied = await ReadAsync();
        var fault = Assert.Single(_host.Faults);
        Reopen();
        var granted = await ReadAsync();

        Assert.DoesNotMatch("(open_filedesc|fd_ratio|bytes_total){groupname=\"db|\"db\",memtype=\"prop", denied);
        Assert.Contains("num_procs{groupname=\"db\"} 1\n", denied, StringComparison.Ordinal);
        Assert.Contains("open_filedesc{groupname=\"own\"} 2\n", denied, StringComparison.Ordinal);
        Assert.Equal(("exporter.processes_denied", "db", FaultLevel.Warning), (fault.Code, fault.Subject, fault.Level));
        Assert.Contains("open_filedesc{groupname=\"db\"} 3\n", granted, StringComparison.Ordinal);
        Assert.Empty(_host.Codes);
    }

    [Fact]
    public async Task Unmatched_and_exited_processes_that_cannot_be_read_are_no_problem()
    {
        _proc.Run(10, "other", "other", new FakeUse(OpenFiles: 1));
        _proc.Run(11, "own", "own", new FakeUse(OpenFiles: 1, State: 'Z'));
        Close("10/fd", "10/io", "11/fd", "11/io");
        await using var component = new ProcessExporterComponent(_host, _pages);
        var options = new ProcessExporterOptions { ProcPath = _proc.Folder, Matchers = [new() { Comm = ["own"] }] };
        await OrdinaryUser.Run(() => component.ApplyAsync((object)options, default).AsTask());

        await ReadAsync();

        Assert.Empty(_host.Codes);
    }

    [Fact]
    public async Task Denied_processes_that_a_catch_all_matcher_finds_are_no_problem()
    {
        _proc.Run(10, "db", "db", new FakeUse(OpenFiles: 1));
        Close("10/fd");
        await using var component = new ProcessExporterComponent(_host, _pages);
        var options = new ProcessExporterOptions
        {
            ProcPath = _proc.Folder, Matchers = [new() { CommandLine = [".+"] }],
        };
        await component.ApplyAsync((object)options, default);

        Assert.DoesNotContain("open_filedesc{", await ReadAsync(), StringComparison.Ordinal);
        Assert.Equal(FaultLevel.Note, (await _host.FaultAsync("exporter.processes_denied")).Level);
    }

    [Theory]
    [InlineData("rapl", Zone + "/energy_uj", true)]
    [InlineData("rapl", Zone + "/energy_uj", false)]
    [InlineData("textfile", "../text/a.prom", true)]
    [InlineData("textfile", "../text", true)]
    [Provokes("exporter.collector_denied")]
    public async Task A_denied_collector_is_a_problem_only_if_it_is_named(string collector, string path, bool isNamed)
    {
        _proc.Write(Zone + "/name", "package-0\n");
        _proc.Write(Zone + "/energy_uj", "5\n");
        _proc.Write("../text/a.prom", "a 1\n");
        Close(path);
        await using var component = new UnixExporterComponent(_host, _pages);
        var options = new UnixOptions
        {
            ProcfsPath = _proc.Folder, SysfsPath = _proc.Root + "/sys",
            Textfile = new TextfileOptions { Directory = _proc.Root + "/text" },
            DisableCollectors = [.. CollectorCatalog.NamesOf(new UnixOptions()).Except([collector])],
            EnableCollectors = isNamed && collector != "textfile" ? [collector] : [],
        };
        await component.ApplyAsync((object)options, default);

        await ReadAsync();
        var fault = await _host.FaultAsync("exporter.collector_denied", collector);
        Reopen();
        await ReadAsync();

        Assert.Equal(isNamed ? FaultLevel.Warning : FaultLevel.Note, fault.Level);
        Assert.Empty(_host.Codes);
    }

    [Theory]
    [InlineData(SocketError.AccessDenied, true)]
    [InlineData(SocketError.AddressFamilyNotSupported, false)]
    [Provokes("exporter.icmp_denied")]
    public async Task An_ICMP_probe_is_a_problem_only_if_it_lacks_the_permission(SocketError error, bool isProblem)
    {
        await using var component = new BlackboxComponent(
            _host, _pages, (_, _, _) => throw new SocketException((int)error));
        await component.ApplyAsync(
            (object)new BlackboxOptions { Configuration = new Secret("modules: {ping: {prober: icmp}}") }, default);

        var page = await Pages.ReadAsync(_pages, _host.Id, "?module=ping&target=127.0.0.1");

        Assert.Contains("probe_success 0\n", page, StringComparison.Ordinal);
        Assert.Equal(isProblem, _host.Codes.Contains("exporter.icmp_denied"));
    }

    [Theory]
    [InlineData("", "/closed")]
    [InlineData("28 1 8:0 / /proc rw - ext4 /dev/sda rw", null)]
    public void The_size_of_a_file_system_comes_from_any_mount_point_that_can_be_opened(string other, string? denied)
    {
        _proc.Write("1/mountinfo", $"27 1 8:0 / /closed rw - ext4 /dev/sda rw\n{other}");
        _proc.Write("../closed/a", "");
        Close("../closed");
        var samples = new FilesystemSamples(new(), ContainerMetricKinds.DiskUse, new HostFolders(_proc.Root, ""));
        samples.Refresh(new BlockDevices("8 0 sda 1 2 3 4 5 6 7 8 9 10 11 12\n"u8));

        Assert.Equal(denied, OrdinaryUser.Run(() =>
        {
            samples.AddHost(new SampleLabels([]));
            return samples.DeniedPath;
        }));
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(11, false)]
    public void The_open_files_of_a_cgroup_are_denied_unless_its_process_has_exited(int id, bool isDenied)
    {
        _proc.Run(10, "db", "db", new FakeUse(OpenFiles: 3));
        Close("10/fd");
        var samples = new ProcessSamples(new(), ContainerMetricKinds.Processes, _proc.Folder);

        Assert.Equal(isDenied, OrdinaryUser.Run(() =>
        {
            samples.AddProcesses(new SampleLabels([]), [id]);
            return samples.IsDenied;
        }));
    }

    private Task<string> ReadAsync() => OrdinaryUser.Run(() => Pages.ReadAsync(_pages, _host.Id));

    private void Close(params string[] paths)
    {
        _closed.AddRange(paths.Select(path => Path.Combine(_proc.Folder, path)));
        foreach (var path in _closed) File.SetUnixFileMode(path, UnixFileMode.None);
    }

    private void Reopen() => _closed.ForEach(path => File.SetUnixFileMode(path, Open));
}
