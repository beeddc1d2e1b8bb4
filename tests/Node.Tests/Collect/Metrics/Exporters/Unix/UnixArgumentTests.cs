using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

/// <summary>Each argument of <c>prometheus.exporter.unix</c> adds something to the page, or takes it away.</summary>
public sealed class UnixArgumentTests(UnixArgumentTests.Host host) : IClassFixture<UnixArgumentTests.Host>
{
    [Theory]
    [InlineData("loadavg", "include_exporter_metrics = true", "process_cpu_seconds_total")]
    [InlineData("loadavg", "enable_collectors = [`vmstat`]", "node_vmstat_pgpgin 2")]
    [InlineData("bcache", "bcache { priority_stats = true }", "node_bcache_priority_stats_unused_percent")]
    [InlineData("cpu", "cpu { guest = true }", "node_cpu_guest_seconds_total{cpu=\"0\",mode=\"user\"} 0.09")]
    [InlineData("cpu", "cpu { info = true }", "model_name=\"Test\"")]
    [InlineData("cpu", "cpu { bugs_include = `^spec` }", "node_cpu_bug_info{bug=\"spectre\"} 1")]
    [InlineData("cpu", "cpu { flags_include = `^aes` }", "node_cpu_flag_info{flag=\"aes\"} 1")]
    [InlineData("diskstats", "disk { device_include = `loop` }", "node_disk_io_now{device=\"loop0\"} 9")]
    [InlineData("diskstats", "disk { device_exclude = `sda` }", "node_disk_io_now{device=\"loop0\"} 9")]
    [InlineData("filesystem", "filesystem { fs_types_exclude = `ext4` }", "fstype=\"overlay\"")]
    [InlineData("ipvs", "ipvs { backend_labels = [`proto`] }", "node_ipvs_backend_weight{proto=\"TCP\"} 200")]
    [InlineData("netdev", "netdev { address_info = true }", "node_network_address_info{")]
    [InlineData("netstat", "netstat { fields = `Rare` }", "node_netstat_TcpExt_Rare 7")]
    [InlineData("sysctl", "sysctl { include = [`vm.swappiness`] }", "node_sysctl_vm_swappiness 60")]
    [InlineData("sysctl", "sysctl { include_info = [`vm.swappiness`] }", "name=\"vm.swappiness\",value=\"60\"")]
    [InlineData("textfile", "textfile { directory = `ROOT/texts` }", "backup_age 5")]
    [InlineData("vmstat", "vmstat { fields = `^nr_` }", "node_vmstat_nr_free_pages 3")]
    public async Task An_argument_adds_to_the_page(string collector, string argument, string part)
    {
        Assert.DoesNotContain(part, await ReadAsync(collector), StringComparison.Ordinal);
        Assert.Contains(part, await ReadAsync(collector, argument), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("loadavg", "disable_collectors = [`loadavg`]", "node_load1 0.5")]
    [InlineData("arp", "arp { device_exclude = `eth0` }", "node_arp_entries{device=\"eth0\"} 1")]
    [InlineData("arp", "arp { device_include = `eth1` }", "node_arp_entries{device=\"eth0\"} 1")]
    [InlineData("filesystem", "filesystem { mount_points_exclude = `^/texts$` }", "mountpoint=\"/texts\"")]
    [InlineData("hwmon", "hwmon { chip_exclude = `core` }", "chip=\"coretemp\"")]
    [InlineData("hwmon", "hwmon { chip_include = `other` }", "chip=\"coretemp\"")]
    [InlineData("netclass", "netclass { ignored_devices = `eth0` }", "node_network_up{device=\"eth0\"} 1")]
    [InlineData("netclass", "netclass { ignore_invalid_speed_device = true }", "speed_bytes{device=\"eth0\"} -125000")]
    [InlineData("netdev", "netdev { device_exclude = `eth0` }", "receive_bytes_total{device=\"eth0\"} 1")]
    [InlineData("netdev", "netdev { device_include = `eth1` }", "receive_bytes_total{device=\"eth0\"} 1")]
    [InlineData("powersupplyclass", "powersupply { ignored_supplies = `AC` }", "power_supply=\"AC\"")]
    [InlineData("tapestats", "tapestats { ignored_devices = `st0` }", "node_tape_io_now{device=\"st0\"} 1")]
    public async Task An_argument_takes_from_the_page(string collector, string argument, string part)
    {
        Assert.Contains(part, await ReadAsync(collector), StringComparison.Ordinal);
        Assert.DoesNotContain(part, await ReadAsync(collector, argument), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_chosen_collectors_read_the_given_folders()
    {
        var page = await ReadAsync("diskstats");

        Assert.Contains("model=\"Fast\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("node_load1", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_labels_of_backends_are_all_of_them() =>
        Assert.Equal(await ReadAsync("ipvs"), await ReadAsync("ipvs", "ipvs { backend_labels = [] }"));

    private Task<string> ReadAsync(string collector, string argument = "") =>
        HostTree.ReadAsync(ComponentText.Read<UnixOptions>($$"""
            prometheus.exporter.unix "t" {
              procfs_path    = "ROOT/proc"
              sysfs_path     = "ROOT/sys"
              rootfs_path    = "ROOT"
              udev_data_path = "ROOT/udev"
              set_collectors = ["{{collector}}"]
              {{argument}}
            }
            """.Replace("ROOT", host.Tree.Root, StringComparison.Ordinal)));

    /// <summary>A host that has something for each argument.</summary>
    public sealed class Host : IDisposable
    {
        private const string Rare = "tests/Node.Tests/Collect/Metrics/Exporters/Unix/rare-host.txt";

        public Host() => Tree.WithAll(File.ReadAllText(Path.Combine(Repository.Root, Rare))).WithAll($"""
            proc/loadavg = 0.50 1 2.25 1/200 7
            proc/stat = cpu0 1 2 3 4 5 6 7 8 9 10
            proc/cpuinfo:
            |model name : Test
            |flags : fpu aes
            |bugs : spectre
            proc/vmstat:
            |pgpgin 2
            |nr_free_pages 3
            proc/diskstats:
            |8 0 sda 1 2 3 4 5 6 7 8 9 10 11
            |7 0 loop0 1 2 3 4 5 6 7 8 9 10 11
            proc/1/mountinfo:
            |20 1 8:1 / {Tree.Root}/texts rw - ext4 /dev/sda1 rw
            |21 1 0:9 / {Tree.Root}/udev rw - overlay overlay rw
            proc/net/arp:
            |head
            |10.0.0.1 0x1 0x2 02:00:00:00:00:01 * eth0
            proc/net/dev:
            |head
            |head
            |eth0: 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16
            proc/net/netstat:
            |TcpExt: Rare
            |TcpExt: 7
            proc/net/snmp:
            |Tcp: InSegs
            |Tcp: 1
            proc/sys/vm/swappiness = 60
            sys/class/net/eth0/operstate = up
            sys/class/net/eth0/speed = -1
            udev/b8:0 = E:ID_MODEL=Fast
            texts/a.prom = backup_age 5
            """);

        internal HostTree Tree { get; } = new();

        public void Dispose() => Tree.Dispose();
    }
}
