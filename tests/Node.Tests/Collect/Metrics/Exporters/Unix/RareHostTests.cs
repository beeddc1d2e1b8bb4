using System.Buffers;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Protocol.Prometheus;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

/// <summary>A host with hardware and file systems that few have, described by <c>rare-host.txt</c>. What the original
/// exporter says of the same files is <c>rare-host.prom</c>, which a test of real processes holds against it.</summary>
[Trait("Kind", "Slow")]
public sealed class RareHostTests : IDisposable
{
    private const string Folder = "tests/Node.Tests/Collect/Metrics/Exporters/Unix";

    private readonly HostTree _host =
        new HostTree().WithAll(File.ReadAllText(Path.Combine(Repository.Root, Folder, "rare-host.txt")));

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Its_page_is_that_of_the_original()
    {
        var options = _host.Options(
            "bcache", "bonding", "btrfs", "cpufreq", "dmi", "edac", "fibrechannel", "hwmon", "infiniband", "ipvs",
            "mdadm", "nfs", "nfsd", "nvme", "powersupplyclass", "rapl", "tapestats", "thermal_zone", "watchdog", "xfs",
            "zfs") with { Bcache = new BcacheOptions { PriorityStats = true } };

        var page = await HostTree.ReadAsync(options);

        var expected = await File.ReadAllTextAsync(Path.Combine(Repository.Root, Folder, "rare-host.prom"));
        Assert.Equal(expected, page.Replace(_host.Root, "", StringComparison.Ordinal));
    }

    [Fact]
    public void Damaged_files_break_no_page()
    {
        // The tables of every host beside what is rare.
        _host.WithAll("""
            proc/stat = cpu0 1 2 3 4 5 6 7 8 9 10
            proc/meminfo = MemTotal:  2 kB
            proc/vmstat = pgpgin 2
            proc/loadavg = 0.50 1 2.25 1/200 7
            proc/diskstats = 8 0 sda 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17
            proc/schedstat = cpu0 0 0 0 0 0 0 2000000000 500000000 9
            proc/cpuinfo = processor : 0
            proc/cgroups = cpu 1 6 1
            proc/buddyinfo = Node 0, zone DMA 1 0 2
            proc/zoneinfo = protection: (0, 3018)
            proc/drbd = 1: cs:Connected ro:Primary/Secondary ns:2
            proc/pressure/io = some avg10=0.05 avg60=1.24 avg300=1.24 total=8000000
            proc/net/dev:
            |head
            |head
            |eth0: 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16
            proc/net/netstat:
            |TcpExt: SyncookiesSent
            |TcpExt: 1
            proc/net/sockstat = TCP: inuse 5 orphan 0 mem 1
            proc/net/softnet_stat = 0000000a 1 2 0 0 0 0 0 0 3 4 5 00000007
            proc/net/tcp:
            |head
            |   0: 0100007F:0035 0:0 0A 00000001:00000002 00:0
            proc/interrupts:
            |     CPU0
            | 24:  1  IO-APIC   5-edge      ACPI:Ged
            etc/os-release = VERSION_ID="12.04.1"
            """);
        var exporter = CollectorCatalog.Open(
            _host.Options(
                [
                    .. CollectorCatalog.NamesOf(new UnixOptions()).Where(name => name != "filesystem"), "buddyinfo",
                    "cgroups", "drbd", "interrupts", "tcpstat", "zoneinfo",
                ]) with { Bcache = new BcacheOptions { PriorityStats = true }, Cpu = new CpuOptions { Info = true } },
            TimeProvider.System);
        var files = Directory.GetFiles(_host.Root, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .ToArray();

        Fuzz.Run(200, random =>
        {
            var file = files[random.Next(files.Length)];
            var valid = File.ReadAllText(file);
            File.WriteAllText(file, Fuzz.Damage(random, valid, [" ", "\n", ":", "0", "-", "x", "[", "(", "/", "."]));
            var page = new ExpositionWriter(new ArrayBufferWriter<byte>());

            var written = exporter.WriteAsync(page, CancellationToken.None);

            File.WriteAllText(file, valid);
            Assert.True(written.IsCompletedSuccessfully, $"{file}: {written.AsTask().Exception}");
        });
    }
}
