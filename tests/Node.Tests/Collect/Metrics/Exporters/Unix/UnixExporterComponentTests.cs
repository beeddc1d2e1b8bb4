using System.Buffers;
using System.Text;
using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Prometheus;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

public sealed class UnixExporterComponentTests : IDisposable
{
    // Fixed and generous: what is left are the names of folders and paths of files.
    private const long AllocatedBytesMax = 100_000;

    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task It_exports_the_target_that_Alloy_exports_and_serves_its_page()
    {
        var host = new RecordingHost("prometheus.exporter.unix.host");
        var pages = new ExporterPages();
        await using var component = new UnixExporterComponent(host, pages);
        _host.With("proc/loadavg", "0.5 1 2 1/9 7\n");

        await component.ApplyAsync((object)_host.Options("loadavg"), CancellationToken.None);

        var exports = await host.ExportedAsync<DiscoveredTargets>("targets", _ => true);
        Assert.Equal("integrations/unix", exports.Targets[0]["job"]);
        Assert.Equal("/api/v0/component/prometheus.exporter.unix.host/metrics", exports.Targets[0]["__metrics_path__"]);
        var page = new ArrayBufferWriter<byte>();
        var query = PageQuery.Parse("", TimeSpan.FromSeconds(10), isForeign: false);
        Assert.Equal("", await pages.WriteAsync(host.Id, query, page, CancellationToken.None));
        Assert.Contains("node_load1 0.5\n", Encoding.UTF8.GetString(page.WrittenSpan), StringComparison.Ordinal);
    }

    [Fact]
    [Provokes("exporter.collector_unsupported")]
    public async Task A_collector_that_does_not_exist_degrades_it_and_the_others_run()
    {
        var host = new RecordingHost("prometheus.exporter.unix.host");
        await using var component = new UnixExporterComponent(host, new ExporterPages());

        _host.With("proc/stat", "btime 1700000000\n");

        await component.ApplyAsync((object)_host.Options("loadavg", "perf"), CancellationToken.None);

        await host.FaultAsync("exporter.collector_unsupported", "perf");
    }

    [Fact]
    [Provokes("exporter.procfs_missing")]
    public async Task A_missing_proc_is_said()
    {
        var host = new RecordingHost("prometheus.exporter.unix.host");
        await using var component = new UnixExporterComponent(host, new ExporterPages());

        await component.ApplyAsync((object)new UnixOptions { ProcfsPath = "/nowhere" }, CancellationToken.None);

        await host.FaultAsync("exporter.procfs_missing", "/nowhere");
    }

    [Fact]
    public async Task What_failed_is_told_with_the_reason()
    {
        _host.With("proc/loadavg", "0.5\n");
        var exporter = CollectorCatalog.Open(_host.Options("loadavg"), TimeProvider.System);

        await HostTree.ReadAsync(exporter);

        Assert.Equal("a number is missing", exporter.Problems["loadavg"]);
    }

    [Fact]
    public async Task A_page_that_is_given_up_leaves_nothing_for_the_next()
    {
        var exporter = new UnixExporter(
            [new("first", new ImpatientCollector { IsPatient = true }), new("second", new ImpatientCollector())],
            hasOwn: false, TimeProvider.System);

        await Assert.ThrowsAsync<OperationCanceledException>(() => HostTree.ReadAsync(exporter));
        var page = await HostTree.ReadAsync(exporter);

        Assert.Single(page.Split('\n'), line => line.StartsWith("node_scrape_collector_success{collector=\"first\"}",
            StringComparison.Ordinal));
    }

    [Fact]
    public void Collectors_run_by_default_by_name_or_not_at_all()
    {
        var byDefault = CollectorCatalog.NamesOf(new UnixOptions()).ToList();
        var changed = CollectorCatalog.NamesOf(new UnixOptions
        {
            SetCollectors = ["cpu", "meminfo"], DisableCollectors = ["meminfo"], EnableCollectors = ["processes"],
        });

        Assert.Equal(46, byDefault.Count);
        Assert.DoesNotContain("processes", byDefault);
        Assert.Equal(["cpu", "processes"], changed);
    }

    [Theory]
    [InlineData("procfs_path", "proc")]
    [InlineData("rootfs_path", "host")]
    public void A_relative_path_gets_a_warning(string argument, string path)
    {
        var options = new UnixOptions { ProcfsPath = "/proc", RootfsPath = "/" };
        options = argument == "procfs_path" ? options with { ProcfsPath = path } : options with { RootfsPath = path };
        var problems = new OptionProblems();

        options.Validate(problems);

        Assert.Equal(
            (argument, $"\"{path}\" is not an absolute path", null, "no-effect"), Assert.Single(problems.Warnings));
    }

    [Fact]
    public void Patterns_are_checked_and_exclude_each_other()
    {
        var problems = new OptionProblems();

        new FilesystemOptions { FsTypesExclude = "(" }.Validate(problems);
        new NetdevOptions { DeviceInclude = "a", DeviceExclude = "b" }.Validate(problems);

        Assert.Equal(["fs_types_exclude", "device_exclude"], problems.Items.Select(problem => problem.Name));
    }

    /// <summary>Without the collectors that wait for another thread.</summary>
    [Fact]
    public void A_page_of_this_host_allocates_little()
    {
        var names = CollectorCatalog.NamesOf(new UnixOptions()).Where(name => name != "filesystem");
        var exporter = CollectorCatalog.Open(new UnixOptions { SetCollectors = [.. names] }, TimeProvider.System);
        var page = new ArrayBufferWriter<byte>(1024 * 1024);

        var allocated = Allocations.CountBytes(Write);

        Assert.InRange(allocated, 0, AllocatedBytesMax);

        void Write()
        {
            page.ResetWrittenCount();
            var written = exporter.WriteAsync(new ExpositionWriter(page), CancellationToken.None);
            Assert.True(written.IsCompletedSuccessfully);
        }
    }

    /// <summary>Is given up the first time, unless it is patient.</summary>
    private sealed class ImpatientCollector : ICollector
    {
        public bool IsPatient { get; set; }

        public ValueTask PrepareAsync(CancellationToken cancel)
        {
            if (IsPatient) return ValueTask.CompletedTask;
            IsPatient = true;
            throw new OperationCanceledException();
        }

        public bool Collect(HostFiles files, FamilyPage page) => true;
    }
}
