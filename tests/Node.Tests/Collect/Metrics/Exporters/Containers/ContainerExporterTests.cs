using System.Text.Json.Nodes;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Metrics.Exporters.Containers;
using Weir.Node.Tests.Collect.Docker;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Containers;

public sealed class ContainerExporterTests : IDisposable
{
    private const string Id = "1111111111222222222233333333334444444444555555555566666666667777";
    private const string Labels = "id=\"/docker/" + Id + "\"";

    private readonly ProcTree _proc = new();
    private readonly List<IReadOnlyList<Fault>> _reports = [];

    public void Dispose() => _proc.Dispose();

    [Fact]
    public async Task Version_1_is_read_from_the_trees_of_its_controllers()
    {
        WriteVersion1("/docker/" + Id);

        var page = await ReadAsync(new ContainerExporterOptions { DisabledMetrics = [] });

        AssertHas(page,
        [
            $"container_cpu_usage_seconds_total{{{Labels},cpu=\"cpu00\"}} 1.5",
            $"container_cpu_usage_seconds_total{{{Labels},cpu=\"cpu01\"}} 2.5",
            $"container_cpu_user_seconds_total{{{Labels}}} 3",
            $"container_cpu_system_seconds_total{{{Labels}}} 1",
            $"container_cpu_cfs_throttled_seconds_total{{{Labels}}} 0.25",
            $"container_spec_cpu_quota{{{Labels}}} 50000",
            $"container_spec_cpu_period{{{Labels}}} 100000",
            $"container_spec_cpu_shares{{{Labels}}} 512",
            $"container_spec_memory_limit_bytes{{{Labels}}} 67108864",
            $"container_spec_memory_swap_limit_bytes{{{Labels}}} 0",
            $"container_memory_usage_bytes{{{Labels}}} 5000",
            $"container_memory_working_set_bytes{{{Labels}}} 4000",
            $"container_memory_rss{{{Labels}}} 2000",
            $"container_memory_cache{{{Labels}}} 3000",
            $"container_memory_failcnt{{{Labels}}} 4",
            $"container_memory_failures_total{{{Labels},failure_type=\"pgmajfault\",scope=\"hierarchy\"}} 7",
            $"container_oom_events_total{{{Labels}}} 2",
            $"container_fs_reads_bytes_total{{{Labels},device=\"/dev/sda\"}} 4096",
            $"container_fs_writes_total{{{Labels},device=\"/dev/sda\"}} 9",
            "container_blkio_device_usage_total{"
                + Labels + ",device=\"/dev/sda\",major=\"8\",minor=\"0\",operation=\"Write\"} 512",
            $"container_threads{{{Labels}}} 12",
            $"container_threads_max{{{Labels}}} 0",
        ]);
    }

    [Fact]
    public async Task Version_2_is_read_from_its_one_tree()
    {
        WriteVersion2("/docker/" + Id);

        var page = await ReadAsync(new ContainerExporterOptions { DisabledMetrics = [] });

        AssertHas(page,
        [
            $"container_cpu_usage_seconds_total{{{Labels},cpu=\"total\"}} 4",
            $"container_cpu_cfs_throttled_periods_total{{{Labels}}} 2",
            $"container_spec_cpu_quota{{{Labels}}} 50000",
            $"container_spec_cpu_shares{{{Labels}}} 998",
            $"container_spec_memory_limit_bytes{{{Labels}}} 0",
            $"container_memory_usage_bytes{{{Labels}}} 5000",
            $"container_memory_working_set_bytes{{{Labels}}} 4000",
            $"container_memory_rss{{{Labels}}} 2000",
            $"container_memory_swap{{{Labels}}} 77",
            $"container_memory_events_high_total{{{Labels}}} 3",
            $"container_oom_events_total{{{Labels}}} 1",
            $"container_fs_reads_bytes_total{{{Labels},device=\"/dev/sda\"}} 4096",
            $"container_fs_writes_total{{{Labels},device=\"/dev/sda\"}} 9",
            $"container_pressure_cpu_waiting_seconds_total{{{Labels}}} 2.5",
            $"container_pressure_cpu_stalled_seconds_total{{{Labels}}} 0.5",
            $"container_threads_max{{{Labels}}} 100",
            // The root has no memory.current: it is what the host uses.
            "container_memory_usage_bytes{id=\"/\"} 2048000",
        ]);
    }

    [Fact]
    public async Task Containers_have_the_names_labels_and_times_of_the_engine()
    {
        WriteVersion2("/system.slice/docker-" + Id + ".scope");
        _proc.Run(42, "web", "web", new FakeUse(OpenFiles: 3));
        _proc.Write("42/cgroup", $"0::/system.slice/docker-{Id}.scope\n");
        _proc.Write("42/net/dev", NetworkOf("eth0"));
        await using var engine = await FakeEngine.StartAsync();
        Describe(engine.Put(Id, labels: [("com.docker.compose.service", "shop"), ("tier", "front")]));

        var all = await ReadAsync(Options("env_metadata_allowlist = [`APP_`]"), engine.Host);
        var few = await ReadAsync(
            Options("store_container_labels = false\nallowlisted_container_labels = [`tier`]"), engine.Host);

        const string Shared = "id=\"/system.slice/docker-" + Id + ".scope\",name=\"shop-1\",image=\"shop:2\"";
        const string Named = Shared + ",container_label_com_docker_compose_service=\"shop\""
            + ",container_label_tier=\"front\",container_env_app_mode=\"live\"";
        AssertHas(all,
        [
            $"container_start_time_seconds{{{Named}}} 1704067260",
            $"container_creation_time_seconds{{{Named}}} 1704067200",
            $"container_health_state{{{Named}}} 1",
            $"container_network_receive_bytes_total{{{Named},interface=\"eth0\"}} 1500",
            $"container_network_transmit_packets_dropped_total{{{Named},interface=\"eth0\"}} 4",
            "container_network_receive_bytes_total{id=\"/\",interface=\"ens3\"} 1500",
        ]);
        AssertHas(few, [$"container_health_state{{{Shared},container_label_tier=\"front\"}} 1"]);
        Assert.DoesNotContain("interface=\"lo\"", all, StringComparison.Ordinal);
        Assert.Contains("dockerVersion=\"27.1\"", all, StringComparison.Ordinal);
        Assert.Equal([0, 0], _reports.Select(faults => faults.Count));
        Assert.Equal(2, engine.Requests.Count(path => path.StartsWith("/containers/json", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task What_a_container_has_written_is_asked_beside_the_page()
    {
        WriteVersion2("/docker/" + Id);
        _proc.Write("1/mountinfo", """
            27 1 8:1 / / rw - ext4 /dev/sda1 rw
            28 27 8:0 / /var/lib rw shared:1 - ext4 /dev/sda rw
            29 27 0:20 / /var/lib/docker/x rw - overlay overlay rw
            """);
        Directory.CreateDirectory(Path.Combine(_proc.Root, "var/lib"));
        await using var engine = await FakeEngine.StartAsync();
        var container = engine.Put(Id);
        Describe(container);
        container["SizeRw"] = 1234;
        using var stop = new CancellationTokenSource();
        var time = new ManualTime();
        var sizes = new LayerSizes(() => Connect(engine.Host), time);
        var exporter = Create(new ContainerExporterOptions { EnabledMetrics = ["disk"] }, engine.Host, sizes);

        var first = await Pages.ReadAsync(exporter);
        var run = sizes.RunAsync(stop.Token);
        var pause = await time.ArmedAsync(); // it has the answer, and rests
        var second = await Pages.ReadAsync(exporter);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        const string Used = "container_fs_usage_bytes{" + Labels;
        Assert.DoesNotContain(Used, first, StringComparison.Ordinal);
        AssertHas(second, [Used + ",name=\"shop-1\",image=\"shop:2\",device=\"/dev/sda\"} 1234"]);
        Assert.Equal(LayerSizes.PeriodMin, pause);
    }

    [Fact]
    [Provokes("exporter.engine_unavailable")]
    public async Task An_engine_that_does_not_answer_is_said_and_cgroups_are_still_counted()
    {
        WriteVersion2("/docker/" + Id);

        var page = await ReadAsync(new ContainerExporterOptions());

        Assert.Contains($"container_last_seen{{{Labels}}}", page, StringComparison.Ordinal);
        Assert.Contains("container_scrape_error 0\n", page, StringComparison.Ordinal);
        Assert.Equal("exporter.engine_unavailable", Assert.Single(_reports[^1]).Code);
    }

    [Fact]
    public async Task An_engine_that_does_not_answer_any_more_is_an_error()
    {
        WriteVersion2("/docker/" + Id);
        await using var engine = await FakeEngine.StartAsync();
        Describe(engine.Put(Id));
        var sizes = new LayerSizes(() => Connect(engine.Host), TimeProvider.System);
        var exporter = Create(new ContainerExporterOptions(), engine.Host, sizes);
        var before = await Pages.ReadAsync(exporter);

        engine.FailWith = 500;
        var page = await Pages.ReadAsync(exporter);

        AssertHas(before, [$"container_health_state{{{Labels},name=\"shop-1\",image=\"shop:2\"}} 1"]);
        AssertHas(page, [$"container_health_state{{{Labels}}} -1", "container_scrape_error 1"]);
        Assert.Contains("scripted failure", _reports[^1][0]["error"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "/ /docker /docker/ID /system.slice /system.slice/ssh.service")]
    [InlineData("docker_only = true", "/ /docker/ID")]
    [InlineData("docker_only = true\nraw_cgroup_prefix_allowlist = [``]", "/ /docker/ID")]
    [InlineData("docker_only = true\ndisable_root_cgroup_stats = true", "/docker/ID")]
    [InlineData(
        "docker_only = true\nraw_cgroup_prefix_allowlist = [`/system.slice/ssh`]",
        "/ /docker/ID /system.slice/ssh.service")]
    public async Task Options_choose_the_cgroups(string arguments, string expected)
    {
        WriteVersion2("/docker/" + Id);
        Write("/system.slice/ssh.service", "cpu.stat", "usage_usec 1\n");
        Write("/system.slice/dev-hugepages.mount", "cpu.stat", "usage_usec 1\n");

        var page = await ReadAsync(Options(arguments));

        var paths = page.Split('\n').Where(line => line.StartsWith("container_last_seen{", StringComparison.Ordinal))
            .Select(line => line.Split('"')[1].Replace(Id, "ID", StringComparison.Ordinal));
        Assert.Equal(expected, string.Join(' ', paths));
    }

    [Theory]
    [InlineData("/system.slice/docker-ID.scope", "/system.slice/docker-ID.scope/system.slice/app.service")]
    [InlineData("/machine.slice/libpod-ID.scope", "/machine.slice/libpod-ID.scope/container")]
    [InlineData("/machine.slice/libpod-ID.scope", "/machine.slice/libpod-conmon-ID.scope")]
    [InlineData("/docker/ID", "/docker/ID/docker/INNER")]
    public async Task Only_the_own_cgroup_of_a_container_has_its_name(string own, string other)
    {
        own = own.Replace("ID", Id, StringComparison.Ordinal);
        other = other.Replace("ID", Id, StringComparison.Ordinal)
            .Replace("INNER", new string('f', 64), StringComparison.Ordinal);
        WriteVersion2(own);
        WriteVersion2(other);
        await using var engine = await FakeEngine.StartAsync();
        Describe(engine.Put(Id));

        var all = await ReadAsync(new ContainerExporterOptions(), engine.Host);
        var containers = await ReadAsync(Options("docker_only = true\ndisable_root_cgroup_stats = true"), engine.Host);

        const string Usage = "container_memory_usage_bytes{";
        var named = $"{Usage}id=\"{own}\",name=\"shop-1\",image=\"shop:2\"}} 5000";
        AssertHas(all, [named, $"{Usage}id=\"{other}\"}} 5000"]);
        Assert.Equal([named], containers.Split('\n').Where(line => line.StartsWith(Usage, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_image_keeps_its_name_after_its_tag_is_pulled_again()
    {
        WriteVersion2("/docker/" + Id);
        await using var engine = await FakeEngine.StartAsync();
        var container = engine.Put(Id);
        Describe(container);
        container["Inspected"]!["Config"]!["Image"] = "shop:2";
        container["Image"] = "sha256:" + new string('c', 64);

        var page = await ReadAsync(new ContainerExporterOptions(), engine.Host);

        AssertHas(page, [$"container_health_state{{{Labels},name=\"shop-1\",image=\"shop:2\"}} 1"]);
    }

    [Fact]
    public async Task Options_choose_the_kinds_of_metrics()
    {
        WriteVersion2("/docker/" + Id);

        var usual = await ReadAsync(new ContainerExporterOptions());
        var memory = await ReadAsync(Options("enabled_metrics = [`memory`]"));
        var others = await ReadAsync(Options("disabled_metrics = [`memory`]"));

        Assert.Contains("container_cpu_usage_seconds_total", usual, StringComparison.Ordinal);
        Assert.DoesNotContain("container_processes", usual, StringComparison.Ordinal);
        Assert.Contains("container_memory_rss", memory, StringComparison.Ordinal);
        Assert.DoesNotContain("container_cpu_usage_seconds_total", memory, StringComparison.Ordinal);
        Assert.Contains("container_threads", others, StringComparison.Ordinal);
        Assert.DoesNotContain("container_memory_rss", others, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_prefix_shows_no_variable()
    {
        WriteVersion2("/docker/" + Id);
        await using var engine = await FakeEngine.StartAsync();
        Describe(engine.Put(Id));

        var page = await ReadAsync(Options("env_metadata_allowlist = [``]"), engine.Host);

        Assert.Contains("name=\"shop-1\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("container_env_", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damaged_files_leave_the_rest_of_the_page_whole()
    {
        WriteVersion2("/docker/" + Id);
        foreach (var file in Directory.GetFiles(Path.Combine(_proc.Root, "cgroup", "docker", Id)))
            File.WriteAllText(file, "8:0 = x\n\0 rbytes=9 total=\nmax");

        var page = await ReadAsync(new ContainerExporterOptions { DisabledMetrics = [] });

        Assert.Contains($"container_memory_usage_bytes{{{Labels}}} 0\n", page, StringComparison.Ordinal);
        Assert.Contains("machine_memory_bytes", page, StringComparison.Ordinal);
    }

    [Fact]
    public void What_has_no_effect_is_named()
    {
        var options = new ContainerExporterOptions
        {
            ContainerdHost = "/run/k3s/containerd.sock", EnabledMetrics = ["cpu", "resctrl"],
        };

        Assert.Equal(["containerd_host", "\"resctrl\" in enabled_metrics"], options.Unused);
        Assert.Empty(new ContainerExporterOptions().Unused);
    }

    private static ContainerExporterOptions Options(string arguments) =>
        ComponentText.Read<ContainerExporterOptions>($"prometheus.exporter.cadvisor \"t\" {{\n{arguments}\n}}");

    private static string NetworkOf(string name) =>
        $"""
        Inter-|   Receive                            |  Transmit
         face |bytes packets errs drop fifo frame c m|bytes packets errs drop fifo colls carrier compressed
            lo:   9   9 0 0 0 0 0 0    9   9 0 0 0 0 0 0
          {name}:1500  10 1 2 0 0 0 0  900   8 3 4 0 0 0 0

        """;

    private static void Describe(JsonObject container)
    {
        container["Image"] = "shop:2";
        container["Status"] = "Up 5 minutes (healthy)";
        container["Inspected"] = new JsonObject
        {
            ["Id"] = Id,
            ["Name"] = "/shop-1",
            ["Created"] = "2024-01-01T00:00:00.5Z",
            ["State"] = new JsonObject { ["Pid"] = 42, ["StartedAt"] = "2024-01-01T00:01:00Z" },
            ["Config"] = new JsonObject { ["Env"] = new JsonArray("PATH=/bin", "APP_MODE=live") },
        };
    }

    private static void AssertHas(string page, string[] lines) =>
        Assert.All(lines, line => Assert.Contains("\n" + line + "\n", page, StringComparison.Ordinal));

    private void Write(string cgroup, string file, string text) => _proc.Write($"../cgroup{cgroup}/{file}", text);

    private void WriteVersion1(string path)
    {
        Write("/cpuacct" + path, "cpuacct.usage", "4000000000\n");
        Write("/cpuacct" + path, "cpuacct.usage_user", "3000000000\n");
        Write("/cpuacct" + path, "cpuacct.usage_sys", "1000000000\n");
        Write("/cpuacct" + path, "cpuacct.usage_percpu", "1500000000 2500000000 \n");
        Write("/cpu" + path, "cpu.stat", "nr_periods 9\nnr_throttled 2\nthrottled_time 250000000\n");
        Write("/cpu" + path, "cpu.cfs_quota_us", "50000\n");
        Write("/cpu" + path, "cpu.cfs_period_us", "100000\n");
        Write("/cpu" + path, "cpu.shares", "512\n");
        Write("/memory" + path, "memory.usage_in_bytes", "5000\n");
        Write("/memory" + path, "memory.failcnt", "4\n");
        Write("/memory" + path, "memory.limit_in_bytes", "67108864\n");
        Write("/memory" + path, "memory.memsw.limit_in_bytes", "9223372036854771712\n");
        Write("/memory" + path, "memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n");
        Write("/memory" + path, "memory.stat",
            "cache 1\nrss 1\npgfault 20\npgmajfault 7\ntotal_cache 3000\ntotal_rss 2000\ntotal_inactive_file 1000\n");
        Write("/blkio" + path, "blkio.throttle.io_service_bytes_recursive",
            "8:0 Read 4096\n8:0 Write 512\n8:0 Sync 9\nTotal 4608\n");
        Write("/blkio" + path, "blkio.throttle.io_serviced_recursive", "8:0 Read 1\n8:0 Write 9\nTotal 10\n");
        Write("/pids" + path, "pids.current", "12\n");
        Write("/pids" + path, "pids.max", "max\n");
        WriteHost();
    }

    private void WriteVersion2(string path)
    {
        Write("", "cgroup.controllers", "cpu memory\n");
        Write(path, "cpu.stat",
            "usage_usec 4000000\nuser_usec 3000000\nsystem_usec 1000000\nnr_periods 9\nnr_throttled 2\n");
        Write(path, "cpu.max", "50000 100000\n");
        Write(path, "cpu.weight", "39\n");
        Write(path, "cpu.pressure", "some avg10=0.00 total=2500000\nfull avg10=0.00 total=500000\n");
        Write(path, "memory.current", "5000\n");
        Write(path, "memory.max", "max\n");
        Write(path, "memory.swap.current", "77\n");
        Write(path, "memory.events", "low 0\nhigh 3\nmax 4\noom 1\noom_kill 1\noom_group_kill 0\n");
        Write(path, "memory.stat", "anon 2000\nfile 3000\ninactive_file 1000\nactive_file 2000\npgfault 20\n");
        Write(path, "io.stat", "8:0 rbytes=4096 wbytes=512 rios=1 wios=9 dbytes=0 dios=0\n");
        Write(path, "pids.current", "12\n");
        Write(path, "pids.max", "100\n");
        WriteHost();
    }

    private void WriteHost()
    {
        _proc.Write("meminfo", "MemTotal: 4000 kB\nMemFree: 2000 kB\nSwapTotal: 8 kB\nSwapFree: 8 kB\n");
        _proc.Write("diskstats", "   8       0 sda 1 2 3 4 5 6 7 8 9 10 11 12\n");
        _proc.Write("1/net/dev", NetworkOf("ens3"));
    }

    private static DockerEngine Connect(string engine) =>
        DockerEngine.Connect(engine, new HttpClientOptions(), TimeProvider.System);

    private Task<string> ReadAsync(ContainerExporterOptions options, string engine = "unix:///nowhere/docker.sock") =>
        Pages.ReadAsync(Create(options, engine, new LayerSizes(() => Connect(engine), TimeProvider.System)));

    private ContainerExporter Create(ContainerExporterOptions options, string engine, LayerSizes sizes)
    {
        var host = new HostFolders(_proc.Root, Path.Combine(_proc.Root, "cgroup"));
        return new ContainerExporter(options, host, () => Connect(engine), sizes, TimeProvider.System, _reports.Add);
    }
}
