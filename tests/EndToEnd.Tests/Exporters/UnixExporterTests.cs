using System.Buffers;
using System.Text;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Exporters;

/// <summary>Our page of this host beside that of the original exporter.</summary>
[Needs(Need.NodeExporter)]
public sealed class UnixExporterTests(ITestOutputHelper output)
{
    private const double AgreementMin = 0.95;
    private const int RoundsMax = 10;

    // The original has them since 1.9; the one beside us may be older.
    private static readonly string[] LaterLabels = ["adminstate", "device_error", "rotational"];

    // Who counts has files and sockets open to do so, the one more than the other.
    private static readonly string[] OfWhoCounts = ["node_filefd_allocated", "node_sockstat_sockets_used"];

    private static readonly string[] RunByName =
    [
        "buddyinfo", "cgroups", "interrupts", "ksmd", "lnstat", "meminfo_numa", "processes", "slabinfo", "tcpstat",
        "zoneinfo",
    ];

    // Alloy leaves the guests out by default, the original does not.
    private static readonly UnixOptions Options = new() { Cpu = new CpuOptions { Guest = true } };

    private readonly IMetricsExporter _exporter = CollectorCatalog.Open(Options, TimeProvider.System);

    [Fact]
    public async Task The_page_has_the_names_types_and_labels_of_the_original()
    {
        using var original = await NodeExporter.StartAsync(
            ["--no-collector.systemd", .. RunByName.Select(name => $"--collector.{name}")]);

        var theirs = await original.ReadAsync();
        var ours = await ReadAsync(CollectorCatalog.Open(
            Options with { EnableCollectors = RunByName }, TimeProvider.System));

        var expected = theirs.Families.Where(family => IsOfHost(family.Key)).ToList();
        var differences = expected.Select(family => Compare(family.Key, family.Value, ours)).OfType<string>().ToList();
        foreach (var difference in differences) output.WriteLine(difference);
        foreach (var name in ours.Families.Keys.Except(theirs.Families.Keys)) output.WriteLine($"{name}: only here");
        var agreement = 1 - ((double)differences.Count / expected.Count);
        output.WriteLine($"{expected.Count} families, {agreement:P1} agree");
        Assert.True(agreement >= AgreementMin, string.Join('\n', differences));
    }

    [Fact]
    public async Task What_does_not_move_has_the_same_value()
    {
        using var original = await NodeExporter.StartAsync("--no-collector.systemd");

        // What moves agrees in some round or moves within it; what is wrong differs in all of them.
        HashSet<string>? wrong = null;
        for (var round = 0; round < RoundsMax && wrong is not { Count: 0 }; round++)
        {
            var before = (await original.ReadAsync()).Values;
            var ours = (await ReadAsync()).Values;
            var after = (await original.ReadAsync()).Values;
            var found = before.Where(sample => IsOfHost(sample.Key) && !OfWhoCounts.Contains(sample.Key)
                && after.GetValueOrDefault(sample.Key, double.NaN) == sample.Value
                && ours.TryGetValue(sample.Key, out var value) && !AreEqual(value, sample.Value)).ToList();
            foreach (var (series, value) in found) output.WriteLine($"{series}: {ours[series]}, not {value}");
            if (wrong is null) wrong = [.. found.Select(sample => sample.Key)];
            else wrong.IntersectWith(found.Select(sample => sample.Key));
        }

        Assert.Empty(wrong!);
    }

    [Fact]
    [Needs(Need.Prometheus)]
    public async Task Promtool_says_nothing_that_it_does_not_say_of_the_original()
    {
        using var original = await NodeExporter.StartAsync("--no-collector.systemd");

        var theirs = await (await original.ReadAsync()).CheckAsync();
        var ours = await (await ReadAsync()).CheckAsync();

        // Some of the names have no base unit, and dashboards ask for them.
        Assert.Empty(ours.Except(theirs));
    }

    /// <summary>Beyond what the older original has, <c>rare-host.prom</c> says nothing else than it does.</summary>
    [Fact]
    public async Task Files_of_rare_hardware_are_read_as_the_original_reads_them()
    {
        const string Folder = "tests/Node.Tests/Collect/Metrics/Exporters/Unix";
        string[] collectors =
        [
            "bcache", "bonding", "btrfs", "cpufreq", "dmi", "edac", "fibrechannel", "hwmon", "infiniband", "ipvs",
            "mdadm", "nfs", "nfsd", "powersupplyclass", "rapl", "tapestats", "thermal_zone", "xfs", "zfs",
        ];
        using var host = new HostTree().WithAll(
            await File.ReadAllTextAsync(Path.Combine(Repository.Root, Folder, "rare-host.txt")));
        using var original = await NodeExporter.StartAsync(
            [
                $"--path.procfs={host.Root}/proc", $"--path.sysfs={host.Root}/sys", "--collector.disable-defaults",
                "--collector.bcache.priorityStats", .. collectors.Select(name => $"--collector.{name}"),
            ]);

        var theirs = (await original.ReadAsync()).Values.Where(sample => IsOfHost(sample.Key)).ToList();
        var ours = new MetricsPage(await HostTree.ReadAllAsync(CollectorCatalog.Open(
            host.Options(collectors) with { Bcache = new BcacheOptions { PriorityStats = true } },
            TimeProvider.System))).Values;

        // It takes the columns of two procedures of NFS 4 for those of their neighbours.
        var wrong = theirs.Where(sample => !sample.Key.Contains("method=Verify", StringComparison.Ordinal)
            && !sample.Key.Contains("method=Write proto=4", StringComparison.Ordinal)
            && !(ours.TryGetValue(sample.Key, out var value) && AreEqual(value, sample.Value)));
        Assert.NotEmpty(theirs);
        Assert.Empty(wrong);
    }

    /// <summary>Not what the original says of its own process.</summary>
    private static bool IsOfHost(string name) =>
        name.StartsWith("node_", StringComparison.Ordinal)
        && !name.StartsWith("node_exporter_", StringComparison.Ordinal)
        && !name.StartsWith("node_scrape_", StringComparison.Ordinal);

    private static bool AreEqual(double ours, double theirs) =>
        Math.Abs(ours - theirs) <= 1e-9 * Math.Max(Math.Abs(ours), Math.Abs(theirs));

    private static string? Compare(
        string name, (string Type, string Help, SortedSet<string> Labels) theirs, MetricsPage page)
    {
        if (!page.Families.TryGetValue(name, out var ours)) return $"{name}: missing here";
        if (ours.Type != theirs.Type) return $"{name}: {ours.Type}, not {theirs.Type}";
        if (ours.Help != theirs.Help) return $"{name}: \"{ours.Help}\", not \"{theirs.Help}\"";
        return ours.Labels.Except(LaterLabels).ToHashSet().SetEquals(theirs.Labels) ? null
            : $"{name}: labels {string.Join(' ', ours.Labels)}, not {string.Join(' ', theirs.Labels)}";
    }

    private Task<MetricsPage> ReadAsync() => ReadAsync(_exporter);

    private static async Task<MetricsPage> ReadAsync(IMetricsExporter exporter)
    {
        var page = new ArrayBufferWriter<byte>();
        await exporter.WriteAsync(new Protocol.Prometheus.ExpositionWriter(page), CancellationToken.None);
        return new MetricsPage(Encoding.UTF8.GetString(page.WrittenSpan));
    }
}
