using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Processes;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Processes;

public sealed class ProcessExporterTests : IDisposable
{
    private const string Group = "namedprocess_namegroup_";

    private readonly ProcTree _proc = new();

    public void Dispose() => _proc.Dispose();

    [Fact]
    public async Task The_first_matcher_that_fits_names_the_group()
    {
        _proc.Run(10, "postgres", "/usr/lib/pg/postgres -D /data/main");
        _proc.Run(11, "postgres", "/usr/lib/pg/postgres -D /data/other");
        _proc.Run(12, "java", "/opt/java/bin/java -jar shop.jar");
        _proc.Run(13, "kworker/0:1");

        var page = await Pages.ReadAsync(Exporter(
            new ProcessMatcherOptions
            {
                Name = "pg-{{.Matches.Set}}", CommandLine = ["-D /data/(?P<Set>main)", "postgres"],
            },
            new ProcessMatcherOptions { Name = "{{.Comm}}:{{.Username}}", Exe = ["/usr/lib/pg/postgres"] },
            new ProcessMatcherOptions { Exe = ["java"] },
            new ProcessMatcherOptions { Name = "kernel", Comm = ["kworker/0:1"] }));

        Assert.Equal(
            ["java", "kernel", "pg-main", "postgres:root"],
            page.Split('\n').Where(line => line.StartsWith(Group + "num_procs{", StringComparison.Ordinal))
                .Select(line => line.Split('"')[1]));
    }

    [Theory]
    [InlineData("{{.ExeBase}}", "nginx")]
    [InlineData("{{.ExeFull}}", "/usr/sbin/nginx")]
    [InlineData("{{.PID}}", "10")]
    [InlineData("{{.StartTime}}", "2023-11-14 22:13:25 +0000 UTC")]
    [InlineData("{{.Cgroups}}", "[/system.slice/x.service]")]
    [InlineData("{{index .Cgroups 0}}", "/system.slice/x.service")]
    public async Task Names_are_templates_over_what_is_known_of_the_process(string template, string expected)
    {
        _proc.Run(10, "nginx", "/usr/sbin/nginx -g");

        var page = await Pages.ReadAsync(Exporter(new ProcessMatcherOptions { Name = template, Comm = ["nginx"] }));

        Assert.Contains($"{Group}num_procs{{groupname=\"{expected}\"}} 1\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Children_belong_to_the_group_of_the_closest_ancestor_unless_a_matcher_takes_them()
    {
        _proc.Run(30, "shell", "sh -c x", parent: 20);
        _proc.Run(31, "deep", "deep", parent: 30);
        _proc.Run(20, "web", "web");
        _proc.Run(21, "db", "db", parent: 20);
        _proc.Run(40, "other", "other");
        ProcessMatcherOptions[] matchers = [new() { Comm = ["web"] }, new() { Comm = ["db"] }];

        var page = await Pages.ReadAsync(Exporter(matchers));
        var alone = await Pages.ReadAsync(
            Exporter(new ProcessExporterOptions { Matchers = matchers, TrackChildren = false }));

        Assert.Contains(Group + "num_procs{groupname=\"web\"} 3\n", page, StringComparison.Ordinal);
        Assert.Contains(Group + "num_procs{groupname=\"db\"} 1\n", page, StringComparison.Ordinal);
        Assert.DoesNotContain("other", page, StringComparison.Ordinal);
        Assert.Contains(Group + "num_procs{groupname=\"web\"} 1\n", alone, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Counters_go_on_when_processes_end_and_new_ones_count_whole()
    {
        _proc.Run(10, "web", "web", new FakeUse(UserTicks: 5000));
        _proc.Run(11, "web", "web", new FakeUse(UserTicks: 100, ReadBytes: 7));
        var exporter = Exporter(new ProcessMatcherOptions { Comm = ["web"] });
        var first = await Pages.ReadAsync(exporter);

        _proc.Run(10, "web", "web", new FakeUse(UserTicks: 5250));
        _proc.Run(11, "web", "web", new FakeUse(UserTicks: 150, ReadBytes: 1007));
        await Pages.ReadAsync(exporter);
        _proc.End(11);
        // The number of the one that ended is given to another that used 0.30 s.
        _proc.Run(10, "web", "web", new FakeUse(UserTicks: 30, StartTicks: 9000));
        var last = await Pages.ReadAsync(exporter);

        const string Cpu = Group + "cpu_seconds_total{groupname=\"web\",mode=\"user\"}";
        Assert.Contains(Cpu + " 0\n", first, StringComparison.Ordinal);
        Assert.Contains(Cpu + " 3.3\n", last, StringComparison.Ordinal);
        Assert.Contains(Group + "read_bytes_total{groupname=\"web\"} 1000\n", last, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_that_a_scan_missed_does_not_count_whole()
    {
        _proc.Run(10, "web", "web", new FakeUse(UserTicks: 5000));
        var exporter = Exporter(new ProcessMatcherOptions { Comm = ["web"] });
        File.Move(Path.Combine(_proc.Folder, "10/status"), Path.Combine(_proc.Folder, "10/hidden"));
        await Pages.ReadAsync(exporter);

        _proc.Run(10, "web", "web", new FakeUse(UserTicks: 5100));
        var page = await Pages.ReadAsync(exporter);

        Assert.Contains(
            Group + "cpu_seconds_total{groupname=\"web\",mode=\"user\"} 0\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_without_processes_stays_with_its_counters_unless_it_is_to_go()
    {
        var options = new ProcessExporterOptions { Matchers = [new() { Comm = ["job"] }] };
        var (keeps, drops) = (Exporter(options), Exporter(options with { RemoveEmptyGroups = true }));
        _proc.Run(10, "job", "job", new FakeUse(SystemTicks: 200, StartTicks: 7000));
        await Pages.ReadAsync(keeps);
        Assert.Contains("groupname=\"job\"", await Pages.ReadAsync(drops), StringComparison.Ordinal);

        _proc.End(10);
        var kept = await Pages.ReadAsync(keeps);
        var dropped = await Pages.ReadAsync(drops);

        Assert.Contains(Group + "num_procs{groupname=\"job\"} 0\n", kept, StringComparison.Ordinal);
        Assert.Contains(
            Group + "cpu_seconds_total{groupname=\"job\",mode=\"system\"} 2\n", kept, StringComparison.Ordinal);
        Assert.DoesNotContain("groupname", dropped, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Memory_files_and_states_are_those_of_now()
    {
        _proc.Run(10, "web", "web", new FakeUse(OpenFiles: 25, StartTicks: 1000));
        _proc.Run(11, "web", "web", new FakeUse(OpenFiles: 5, StartTicks: 2000, State: 'R'));

        var page = await Pages.ReadAsync(Exporter(new ProcessMatcherOptions { Comm = ["web"] }));

        string[] expected =
        [
            "open_filedesc{groupname=\"web\"} 30",
            "worst_fd_ratio{groupname=\"web\"} 0.25",
            $"oldest_start_time_seconds{{groupname=\"web\"}} {ProcTree.BootTime + 10}",
            $"memory_bytes{{groupname=\"web\",memtype=\"resident\"}} {200 * Environment.SystemPageSize}",
            "memory_bytes{groupname=\"web\",memtype=\"virtual\"} 16384000",
            "memory_bytes{groupname=\"web\",memtype=\"swapped\"} 6144",
            "memory_bytes{groupname=\"web\",memtype=\"proportionalResident\"} 10240",
            "memory_bytes{groupname=\"web\",memtype=\"proportionalSwapped\"} 4096",
            "states{groupname=\"web\",state=\"Running\"} 1",
            "states{groupname=\"web\",state=\"Sleeping\"} 1",
            "threads_wchan{groupname=\"web\",wchan=\"do_epoll_wait\"} 1",
        ];
        Assert.All(expected, line => Assert.Contains(Group + line + "\n", page, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Threads_are_counted_by_name_and_the_switches_of_a_process_are_theirs()
    {
        _proc.Run(10, "web", "web", new FakeUse(Switches: 1), threads: 1);
        var exporter = Exporter(new ProcessMatcherOptions { Comm = ["web"] });
        await Pages.ReadAsync(exporter);

        _proc.Run(10, "web", "web", new FakeUse(Switches: 3), threads: 3);
        _proc.RunThread(10, 10, "web", new FakeUse(Switches: 3));
        _proc.RunThread(10, 15, "pool", new FakeUse(Switches: 100, UserTicks: 50));
        _proc.RunThread(10, 16, "pool", new FakeUse(Switches: 10));
        await Pages.ReadAsync(exporter);
        _proc.End(10);
        _proc.Run(10, "web", "web", new FakeUse(Switches: 4), threads: 2);
        _proc.RunThread(10, 10, "web", new FakeUse(Switches: 4));
        _proc.RunThread(10, 16, "pool", new FakeUse(Switches: 15));
        var page = await Pages.ReadAsync(exporter);

        string[] expected =
        [
            "thread_count{groupname=\"web\",threadname=\"pool\"} 1",
            "thread_cpu_seconds_total{groupname=\"web\",threadname=\"pool\",mode=\"user\"} 0.5",
            "thread_context_switches_total{groupname=\"web\",threadname=\"pool\",ctxswitchtype=\"voluntary\"} 115",
            // 2 + 1 of the first thread, 100 + 10 + 5 of the pool.
            "context_switches_total{groupname=\"web\",ctxswitchtype=\"voluntary\"} 118",
        ];
        Assert.All(expected, line => Assert.Contains(Group + line + "\n", page, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Only_what_has_run_is_read_again()
    {
        _proc.Run(10, "web", "web", new FakeUse(OpenFiles: 1), threads: 2);
        _proc.Run(11, "db", "db", new FakeUse(OpenFiles: 1));
        string[] tasks = ["10/task/10", "10/task/15", "11"];
        foreach (var task in tasks)
        {
            if (task != "11") _proc.RunThread(10, int.Parse(task[8..]), "pool", new FakeUse());
            _proc.Write($"{task}/schedstat", "1065125 111438 7\n");
        }

        var exporter = Exporter(new ProcessMatcherOptions { CommandLine = ["."] });
        await Pages.ReadAsync(exporter);
        _proc.Write("10/fd/9", "");
        _proc.Write("11/fd/9", "");
        var still = await Pages.ReadAsync(exporter);
        _proc.Write("10/task/15/schedstat", "1065126 111438 7\n");
        _proc.Write("11/schedstat", "1065125 111438 8\n");
        var running = await Pages.ReadAsync(exporter);

        string[] groups = ["web", "db"];
        Assert.All(groups, name =>
        {
            var files = $"{Group}open_filedesc{{groupname=\"{name}\"}}";
            Assert.Contains($"{files} 1\n", still, StringComparison.Ordinal);
            Assert.Contains($"{files} 2\n", running, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Processes_that_vanish_or_make_no_sense_cost_only_themselves()
    {
        _proc.Run(10, "web", "web");
        _proc.Write("11/stat", "");                         // ended when the file was open
        _proc.Write("12/stat", "12 (web S 1");              // no such line
        _proc.Write("13/stat", "13 (a) b) S 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 77 0 0"); // ended before its status
        _proc.Run(14, "odd) (name", "web");
        File.Delete(Path.Combine(_proc.Folder, "14/io"));

        var page = await Pages.ReadAsync(Exporter(new ProcessMatcherOptions { CommandLine = ["web"] }));

        Assert.Contains(Group + "num_procs{groupname=\"web\"} 2\n", page, StringComparison.Ordinal);
        // All was read twice: when the exporter began, and now.
        Assert.Contains("namedprocess_scrape_procread_errors 2\n", page, StringComparison.Ordinal);
        Assert.Contains("namedprocess_scrape_errors 0\n", page, StringComparison.Ordinal);
        // 10 has no open files' folder, 14 neither that nor io.
        Assert.Contains("namedprocess_scrape_partial_errors 4\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_process_that_is_renamed_gets_its_group_only_when_names_are_checked_again()
    {
        _proc.Run(10, "sh", "sh");
        var options = new ProcessExporterOptions { Matchers = [new() { Comm = ["web"] }] };
        var (once, again) = (Exporter(options), Exporter(options with { RecheckOnScrape = true }));
        await Pages.ReadAsync(once);
        await Pages.ReadAsync(again);

        _proc.Run(10, "web", "web");

        Assert.DoesNotContain("groupname", await Pages.ReadAsync(once), StringComparison.Ordinal);
        Assert.Contains("num_procs{groupname=\"web\"} 1\n", await Pages.ReadAsync(again), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_scan_allocates_nothing_for_processes_it_knows()
    {
        var few = AllocatedByScan(10);
        var many = AllocatedByScan(200);

        Assert.Equal(few, many);
    }

    [Fact]
    [Provokes("exporter.procfs_missing")]
    public async Task A_missing_proc_is_said()
    {
        var host = new RecordingHost("prometheus.exporter.process.all");
        await using var component = new ProcessExporterComponent(host, new ExporterPages());

        await component.ApplyAsync((object)new ProcessExporterOptions { ProcPath = "/nowhere" }, default);

        await host.FaultAsync("exporter.procfs_missing", "/nowhere");
    }

    private long AllocatedByScan(int processes)
    {
        for (var id = 100; id < 100 + processes; id++)
        {
            _proc.Run(id, $"web{id % 3}", "web", threads: 2);
            _proc.RunThread(id, id, "main", new FakeUse());
            _proc.RunThread(id, id + 1000, "pool", new FakeUse());
        }

        var options = new ProcessExporterOptions
        {
            Matchers = [new() { CommandLine = ["."] }], ProcPath = _proc.Folder,
        };
        var tracker = new ProcessTracker(options, TimeProvider.System);
        return Allocations.CountBytes(() => tracker.Scan());
    }

    private ProcessExporter Exporter(params ProcessMatcherOptions[] matchers) =>
        Exporter(new ProcessExporterOptions { Matchers = matchers });

    private ProcessExporter Exporter(ProcessExporterOptions options)
    {
        if (options.ProcPath == "/proc") options = options with { ProcPath = _proc.Folder };
        var tracker = new ProcessTracker(options, TimeProvider.System);
        tracker.Scan();
        return new ProcessExporter(tracker, options);
    }
}
