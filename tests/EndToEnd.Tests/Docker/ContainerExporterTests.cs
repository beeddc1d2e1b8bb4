using Weir.EndToEnd.Tests.Exporters;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Docker;

/// <summary><c>prometheus.exporter.cadvisor</c> on a real engine; what cAdvisor writes is taken from its
/// documentation.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker)]
public sealed class ContainerExporterTests(EngineFixture engine, ITestOutputHelper output)
{
    private const string Cpu = "container_cpu_usage_seconds_total";

    /// <summary>What cAdvisor writes of each container: name, type, labels beside those of the container.</summary>
    private static readonly string[] Documented =
    [
        "blkio_device_usage_total counter device,major,minor,operation", "cpu_system_seconds_total counter",
        "cpu_usage_seconds_total counter cpu", "cpu_user_seconds_total counter", "creation_time_seconds gauge",
        "file_descriptors gauge", "fs_inodes_free gauge device", "fs_inodes_total gauge device",
        "fs_io_current gauge device", "fs_io_time_seconds_total counter device",
        "fs_io_time_weighted_seconds_total counter device", "fs_limit_bytes gauge device",
        "fs_read_seconds_total counter device", "fs_reads_bytes_total counter device",
        "fs_reads_merged_total counter device", "fs_reads_total counter device",
        "fs_sector_reads_total counter device", "fs_sector_writes_total counter device",
        "fs_usage_bytes gauge device", "fs_write_seconds_total counter device",
        "fs_writes_bytes_total counter device", "fs_writes_merged_total counter device",
        "fs_writes_total counter device", "health_state gauge", "last_seen gauge", "memory_cache gauge",
        "memory_events_high_total counter", "memory_events_max_total counter", "memory_failcnt counter",
        "memory_failures_total counter failure_type,scope", "memory_file_dirty_bytes gauge",
        "memory_file_writeback_bytes gauge", "memory_kernel_usage gauge", "memory_mapped_file gauge",
        "memory_max_usage_bytes gauge", "memory_pgscan_total counter", "memory_pgsteal_total counter",
        "memory_rss gauge", "memory_swap gauge", "memory_total_active_file_bytes gauge",
        "memory_total_inactive_file_bytes gauge", "memory_usage_bytes gauge", "memory_working_set_bytes gauge",
        "memory_workingset_refault_anon_total counter", "memory_workingset_refault_file_total counter",
        "network_receive_bytes_total counter interface", "network_receive_errors_total counter interface",
        "network_receive_packets_dropped_total counter interface", "network_receive_packets_total counter interface",
        "network_tcp6_usage_total gauge tcp_state", "network_tcp_usage_total gauge tcp_state",
        "network_transmit_bytes_total counter interface", "network_transmit_errors_total counter interface",
        "network_transmit_packets_dropped_total counter interface", "network_transmit_packets_total counter interface",
        "network_udp6_usage_total gauge udp_state", "network_udp_usage_total gauge udp_state",
        "oom_events_total counter", "processes gauge", "scrape_error gauge", "sockets gauge", "spec_cpu_period gauge",
        "spec_cpu_shares gauge",
        "spec_memory_limit_bytes gauge", "spec_memory_reservation_limit_bytes gauge",
        "spec_memory_swap_limit_bytes gauge", "start_time_seconds gauge", "threads gauge", "threads_max gauge",
        "ulimits_soft gauge ulimit",
    ];

    /// <summary>What it writes only where there is something to say: a quota, a kernel that counts
    /// pressure.</summary>
    private static readonly string[] Sometimes =
    [
        "cpu_cfs_burst_periods_total counter", "cpu_cfs_burst_seconds_total counter", "cpu_cfs_periods_total counter",
        "cpu_cfs_throttled_periods_total counter", "cpu_cfs_throttled_seconds_total counter",
        "pressure_cpu_stalled_seconds_total counter", "pressure_cpu_waiting_seconds_total counter",
        "pressure_io_stalled_seconds_total counter", "pressure_io_waiting_seconds_total counter",
        "pressure_memory_stalled_seconds_total counter", "pressure_memory_waiting_seconds_total counter",
        "spec_cpu_quota gauge",
    ];

    [Fact]
    public async Task A_renamed_container_has_its_new_name_on_the_next_page()
    {
        var id = await engine.StartNamedAsync("exporter-blue", "sleep 600");
        await using var trial = new ExporterTrial("prometheus.exporter.cadvisor", $"docker_host = \"{engine.Host}\"");
        await trial.UntilAsync("the first name", page => Has(page, "exporter-blue"));

        await engine.RenameAsync(id, "exporter-green");

        var next = await trial.UntilAsync("a name", page => Has(page, "exporter-blue") || Has(page, "exporter-green"));
        Assert.False(Has(next, "exporter-blue"));
        await engine.RemoveAsync(id);
    }

    [Fact]
    public async Task It_writes_what_cadvisor_writes_of_containers_that_work()
    {
        var busy = await engine.StartNamedAsync("exporter-busy", "while :; do :; done", "com.example.tier", "front");
        var large = await engine.StartNamedAsync(
            "exporter-large",
            "head -c 3000000 /dev/zero >/tmp/file; x=$(head -c 20000000 /dev/zero | tr '\\0' x); sleep 600 & wait");
        await using var trial = new ExporterTrial("prometheus.exporter.cadvisor", $"""
              docker_host      = "{engine.Host}"
              disabled_metrics = []
            """);

        var before = await trial.UntilAsync("memory in use", page => Has(page, "exporter-busy")
            && Has(page, "exporter-large") && page.Sum("container_memory_rss", ("name", "exporter-large")) > 20e6);
        var page = await trial.UntilAsync("a second of CPU time", now =>
            now.Sum(Cpu, ("name", "exporter-busy")) - before.Sum(Cpu, ("name", "exporter-busy")) > 1);

        page = await trial.UntilAsync("the size of its files", now =>
            now.Text.Split('\n').Any(line => line.StartsWith("container_fs_usage_bytes", StringComparison.Ordinal)
                && line.Contains("exporter-large", StringComparison.Ordinal)));

        AssertShapes(page);
        Assert.InRange(page.Sum("container_fs_usage_bytes", ("name", "exporter-large")), 3e6, 4e6);
        Assert.InRange(page.Sum("container_memory_rss", ("name", "exporter-large")), 20e6, 200e6);
        Assert.InRange(page.Sum("container_memory_rss", ("name", "exporter-busy")), 1, 10e6);
        Assert.Equal(1, page.Sum("container_processes", ("name", "exporter-busy")));
        Assert.Equal(-1, page.Sum("container_health_state",
            ("name", "exporter-busy"), ("image", "weir-test:busybox"), ("container_label_com_example_tier", "front")));
        Assert.Equal("", string.Join('\n', (await page.CheckAsync()).Where(line => !IsOfTheNames(line))));
        await engine.RemoveAsync(busy);
        await engine.RemoveAsync(large);
    }

    private static bool Has(MetricsPage page, string name) =>
        page.Text.Contains($"name=\"{name}\"", StringComparison.Ordinal);

    // cAdvisor's names are as they are.
    private static bool IsOfTheNames(string line) =>
        line.StartsWith("cadvisor_version_info label names", StringComparison.Ordinal)
        || line.Contains("should have \"_total\" suffix", StringComparison.Ordinal)
        || line.Contains("should not have \"_total\" suffix", StringComparison.Ordinal);

    private void AssertShapes(MetricsPage page)
    {
        // Without the labels of the container itself, which one of the host has not.
        var written = page.Shapes("container_").Select(shape => shape.Split(' '))
            .Select(parts => $"{parts[0]["container_".Length..]} {parts[1]} " + string.Join(',', parts[2].Split(',')
                .Where(label => label is not ("id" or "name" or "image") && !label.StartsWith("container_"))))
            .Select(shape => shape.TrimEnd()).ToHashSet();
        var missing = Documented.Except(written).ToList();
        output.WriteLine($"{written.Count} metrics; missing: {string.Join("; ", missing)}");
        Assert.Empty(written.Except(Documented).Except(Sometimes));
        Assert.InRange(missing.Count, 0, Documented.Length / 20);
    }
}
