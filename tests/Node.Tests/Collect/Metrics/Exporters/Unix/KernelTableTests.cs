using Weir.Node.Collect.Metrics.Exporters.Unix;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

/// <summary>Collectors that read one table of <c>/proc</c>.</summary>
public sealed class KernelTableTests : IDisposable
{
    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Seconds_of_a_cpu_never_fall_unless_it_was_away()
    {
        var exporter = CollectorCatalog.Open(_host.Options("cpu"), TimeProvider.System);
        _host.With("proc/stat", "cpu  9 9 9 9\ncpu0 100 1 2 1000 50 6 7 8 0 0\n");
        await HostTree.ReadAsync(exporter);

        _host.With("proc/stat", "cpu  9 9 9 9\ncpu0 200 1 2 999 49 6 7 8 0 0\n");
        var steady = await HostTree.ReadAsync(exporter);
        _host.With("proc/stat", "cpu  9 9 9 9\ncpu0 3 1 2 10 4 6 7 8 0 0\n");
        var again = await HostTree.ReadAsync(exporter);

        Assert.Equal(["2", "10", "0.5"], Seconds(steady, "user", "idle", "iowait"));
        Assert.Equal(["0.03", "0.1", "0.04"], Seconds(again, "user", "idle", "iowait"));
    }

    [Fact]
    public async Task The_network_of_a_mounted_host_is_that_of_its_first_process()
    {
        const string Head = "IP address HW type Flags HW address Mask Device\n";
        _host.With("proc/net/arp", Head + "10.0.0.1 0x1 0x2 aa:bb * container\n")
            .With("proc/1/net/arp", Head + "10.0.0.1 0x1 0x2 aa:bb * host\n");

        var page = await _host.ReadAsync("arp");

        Assert.Contains("device=\"host\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("device=\"container\"", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Information_about_cpus_is_shown_by_option()
    {
        _host.With("proc/stat", "cpu0 1 1 1 1 1 1 1 1 1 1\n").With("proc/cpuinfo",
            "processor\t: 0\nvendor_id\t: GenuineIntel\ncpu family\t: 6\nmodel\t\t: 142\nmodel name\t: Core i7\n"
            + "stepping\t: 10\nmicrocode\t: 0xb4\ncache size\t: 8192 KB\nphysical id\t: 0\ncore id\t\t: 3\n"
            + "flags\t\t: fpu aes avx\nbugs\t\t: meltdown\n\n");

        var page = await HostTree.ReadAsync(_host.Options("cpu") with { Cpu = new CpuOptions { FlagsInclude = "^a" } });

        Assert.Contains(
            """node_cpu_info{package="0",core="3",cpu="0",vendor="GenuineIntel",family="6",model="142","""
            + """model_name="Core i7",microcode="0xb4",stepping="10",cachesize="8192 KB"} 1""",
            page, StringComparison.Ordinal);
        Assert.Contains("""node_cpu_flag_info{flag="aes"} 1""", page, StringComparison.Ordinal);
        Assert.DoesNotContain("fpu", page, StringComparison.Ordinal);
        Assert.DoesNotContain("meltdown", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("loadavg", "proc/loadavg", "0.50 1 2.25 1/200 7\n", "node_load1 0.5\nnode_load5 1\nnode_load15 2.25")]
    [InlineData("meminfo", "proc/meminfo", "MemTotal:  2 kB\nActive(anon): 1 kB\nHugePages_Free:  3\n",
        "node_memory_MemTotal_bytes 2048\nnode_memory_Active_anon_bytes 1024\nnode_memory_HugePages_Free 3")]
    [InlineData("stat", "proc/stat", "cpu 1 2\nintr 5 1 2\nctxt 6\nbtime 7\nprocs_running 2\nsoftirq 4 4\n",
        "node_intr_total 5\nnode_context_switches_total 6\nnode_boot_time_seconds 7\nnode_procs_running 2")]
    [InlineData("vmstat", "proc/vmstat", "nr_free_pages 1\npgpgin 2\noom_kill 3\n",
        "node_vmstat_pgpgin 2\nnode_vmstat_oom_kill 3")]
    [InlineData("cpu_vulnerabilities", "sys/devices/system/cpu/vulnerabilities/meltdown", "Mitigation: PTI\n",
        "node_cpu_vulnerabilities_info{codename=\"meltdown\",state=\"mitigation\",mitigation=\"pti\"} 1")]
    [InlineData("filefd", "proc/sys/fs/file-nr", "1024\t0\t9223372036854775807\n",
        "node_filefd_allocated 1024\nnode_filefd_maximum 9.223372036854776E+18")]
    [InlineData("schedstat", "proc/schedstat", "version 15\ncpu0 0 0 0 0 0 0 2000000000 500000000 9\ndomain0 3\n",
        "node_schedstat_running_seconds_total{cpu=\"0\"} 2\nnode_schedstat_waiting_seconds_total{cpu=\"0\"} 0.5\n"
        + "node_schedstat_timeslices_total{cpu=\"0\"} 9")]
    [InlineData("pressure", "proc/pressure/io",
        "some avg10=0.05 avg60=1.24 avg300=1.24 total=8000000\nfull avg10=0.00 avg60=0.00 avg300=0.06 total=500000\n",
        "node_pressure_io_waiting_seconds_total 8\nnode_pressure_io_stalled_seconds_total 0.5")]
    [InlineData("softnet", "proc/net/softnet_stat", "0000000a 1 2 0 0 0 0 0 0 3 4 5 00000007\n",
        "node_softnet_processed_total{cpu=\"7\"} 10\nnode_softnet_dropped_total{cpu=\"7\"} 1\n"
        + "node_softnet_times_squeezed_total{cpu=\"7\"} 2\nnode_softnet_cpu_collision_total{cpu=\"7\"} 0\n"
        + "node_softnet_received_rps_total{cpu=\"7\"} 3\nnode_softnet_flow_limit_count_total{cpu=\"7\"} 4\n"
        + "node_softnet_backlog_len{cpu=\"7\"} 5")]
    [InlineData("arp", "proc/net/arp",
        "IP address HW type Flags HW address Mask Device\n"
        + "10.0.0.1 0x1 0x2 aa:bb * eth0\n10.0.0.2 0x1 0x2 aa:bc * eth0\n",
        "node_arp_entries{device=\"eth0\"} 2")]
    [InlineData("udp_queues", "proc/net/udp",
        "  sl  local_address rem_address   st tx_queue rx_queue\n"
        + "   1: 0100007F:0035 00000000:0000 07 0000000A:00000010 00:0\n",
        "node_udp_queues{queue=\"tx\",ip=\"v4\"} 10\nnode_udp_queues{queue=\"rx\",ip=\"v4\"} 16")]
    [InlineData("tcpstat", "proc/net/tcp",
        "  sl  local_address rem_address   st tx_queue rx_queue\n   0: 0100007F:0035 0:0 0A 00000001:00000002 00:0\n",
        "node_tcp_connection_states{state=\"listen\"} 1\nnode_tcp_connection_states{state=\"rx_queued_bytes\"} 2\n"
        + "node_tcp_connection_states{state=\"tx_queued_bytes\"} 1")]
    [InlineData("interrupts", "proc/interrupts",
        "     CPU0  CPU1\n 24:  1  2  IO-APIC   5-edge      ACPI:Ged\nNMI:  3  4  Non-maskable interrupts\nERR: 0\n",
        "node_interrupts_total{cpu=\"0\",type=\"24\",info=\"IO-APIC\",devices=\"5-edge ACPI:Ged\"} 1\n"
        + "node_interrupts_total{cpu=\"1\",type=\"24\",info=\"IO-APIC\",devices=\"5-edge ACPI:Ged\"} 2\n"
        + "node_interrupts_total{cpu=\"0\",type=\"NMI\",info=\"Non-maskable interrupts\",devices=\"\"} 3\n"
        + "node_interrupts_total{cpu=\"1\",type=\"NMI\",info=\"Non-maskable interrupts\",devices=\"\"} 4")]
    [InlineData("buddyinfo", "proc/buddyinfo", "Node 0, zone   DMA32   2  5\n",
        "node_buddyinfo_blocks{node=\"0\",zone=\"DMA32\",size=\"0\"} 2\n"
        + "node_buddyinfo_blocks{node=\"0\",zone=\"DMA32\",size=\"1\"} 5")]
    [InlineData("zoneinfo", "proc/zoneinfo",
        "Node 0, zone DMA\n  per-node stats\n      nr_dirtied   7\n  pages free 3\n        min 17\n"
        + "        protection: (0, 3018)\n",
        "node_zoneinfo_nr_dirtied_total{node=\"0\",zone=\"DMA\"} 7\n"
        + "node_zoneinfo_min_pages{node=\"0\",zone=\"DMA\"} 17\n"
        + "node_zoneinfo_protection_0{node=\"0\",zone=\"DMA\"} 0\n"
        + "node_zoneinfo_protection_1{node=\"0\",zone=\"DMA\"} 3018")]
    [InlineData("drbd", "proc/drbd",
        "version: 8.4.3 (api:1/proto:86-101)\n 1: cs:Connected ro:Primary/Secondary ds:UpToDate/Outdated C r-----\n"
        + "    ns:2 oos:1\n",
        "node_drbd_connected{device=\"drbd1\"} 1\n"
        + "node_drbd_node_role_is_primary{device=\"drbd1\",node=\"local\"} 1\n"
        + "node_drbd_node_role_is_primary{device=\"drbd1\",node=\"remote\"} 0\n"
        + "node_drbd_disk_state_is_up_to_date{device=\"drbd1\",node=\"local\"} 1\n"
        + "node_drbd_disk_state_is_up_to_date{device=\"drbd1\",node=\"remote\"} 0\n"
        + "node_drbd_network_sent_bytes_total{device=\"drbd1\"} 2048\n"
        + "node_drbd_out_of_sync_bytes{device=\"drbd1\"} 1024")]
    [InlineData("kernel_hung", "proc/sys/kernel/hung_task_detect_count", "3\n", "node_kernel_hung_tasks_total 3")]
    [InlineData("swap", "proc/swaps",
        "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n/dev/sda2 partition\t1024\t\t1\t\t-2\n",
        "node_swap_size_bytes{device=\"/dev/sda2\",swap_type=\"partition\"} 1048576\n"
        + "node_swap_used_bytes{device=\"/dev/sda2\",swap_type=\"partition\"} 1024\n"
        + "node_swap_priority{device=\"/dev/sda2\",swap_type=\"partition\"} -2")]
    public async Task A_table_becomes_metrics(string collector, string path, string text, string samples)
    {
        _host.With(path, text);

        var page = await _host.ReadAsync(collector);

        Assert.Equal($"{samples}\nnode_scrape_collector_success{{collector=\"{collector}\"}} 1\n", page);
    }

    [Fact]
    public async Task Settings_of_the_kernel_are_shown_as_numbers_or_texts()
    {
        _host.With("proc/sys/vm/swappiness", "60\n").With("proc/sys/fs/file-nr", "5\t0\t9\n")
            .With("proc/sys/net/ipv4/tcp_rmem", "1\t2\n").With("proc/sys/kernel/seccomp/avail", "kill trap\n");
        var options = _host.Options("sysctl") with
        {
            Sysctl = new SysctlOptions
            {
                Include = ["vm.swappiness", "fs.file-nr:used,free,max", "net.ipv4.tcp_rmem"],
                IncludeInfo = ["kernel.seccomp.avail"],
            },
        };

        var page = await HostTree.ReadAsync(options);

        Assert.StartsWith(
            """
            node_sysctl_vm_swappiness 60
            node_sysctl_fs_file_nr_used 5
            node_sysctl_fs_file_nr_free 0
            node_sysctl_fs_file_nr_max 9
            node_sysctl_net_ipv4_tcp_rmem{index="0"} 1
            node_sysctl_net_ipv4_tcp_rmem{index="1"} 2
            node_sysctl_info{name="kernel.seccomp.avail",value="kill",index="0"} 1
            node_sysctl_info{name="kernel.seccomp.avail",value="trap",index="1"} 1
            """, page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("loadavg", "proc/loadavg", "0.5 1")]
    [InlineData("meminfo", "proc/meminfo", "MemTotal:  2 kB\nMemFr")]
    [InlineData("meminfo", "proc/meminfo", "MemTotal:  two kB\n")]
    [InlineData("stat", "proc/stat", "intr\n")]
    [InlineData("cpu", "proc/stat", "cpu0 1 2 3\n")]
    [InlineData("vmstat", "proc/vmstat", "pgpgin \n")]
    [InlineData("netstat", "proc/net/netstat", "TcpExt: SyncookiesSent ListenDrops\nTcpExt: 1\n")]
    [InlineData("netstat", "proc/net/netstat", "TcpExt: SyncookiesSent\n")]
    [InlineData("sockstat", "proc/net/sockstat", "TCP: inuse 5 orphan\n")]
    [InlineData("schedstat", "proc/schedstat", "cpu0 0 0 0\n")]
    [InlineData("softnet", "proc/net/softnet_stat", "0001 2 3\n")]
    [InlineData("arp", "proc/net/arp", "head\n10.0.0.1 0x1\n")]
    [InlineData("udp_queues", "proc/net/udp", "head\n 1: a b 07 12\n")]
    [InlineData("netdev", "proc/net/dev", "head\nhead\neth0: 1 2 3\n")]
    [InlineData("diskstats", "proc/diskstats", "8 0 sda 1 2 3\n")]
    [InlineData("filesystem", "proc/1/mountinfo", "36 35 98:0 / /data rw,noatime\n")]
    public async Task A_malformed_table_leaves_out_its_collector_and_nothing_else(
        string collector, string path, string text)
    {
        _host.With("proc/sys/kernel/random/entropy_avail", "256\n").With(path, text);

        var page = await _host.ReadAsync(collector, "entropy");

        Assert.Equal(
            [
                "node_entropy_available_bits 256",
                $$"""node_scrape_collector_success{collector="{{collector}}"} 0""",
                """node_scrape_collector_success{collector="entropy"} 1""",
            ],
            page.Split('\n', StringSplitOptions.RemoveEmptyEntries).OrderBy(line => line[^1] == '0' ? 1 : 0)
                .OrderBy(line => line.Contains("scrape", StringComparison.Ordinal)).ThenBy(line => line[^1]));
    }

    private static IEnumerable<string> Seconds(string page, params string[] modes) => modes.Select(mode =>
        page.Split('\n').Single(line => line.Contains($"mode=\"{mode}\"", StringComparison.Ordinal)).Split(' ')[1]);
}
