using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster;

public sealed class LeaseWaitFilesTests : IDisposable
{
    private static readonly LaneKey Lane = new("loki.write.default", "@a", "shop", 0);

    private readonly DirectoryInfo _storage = Directory.CreateTempSubdirectory("weir-leases-");
    private readonly RecordingLog _log = new();

    private string Folder => Path.Combine(_storage.FullName, LeaseWaitFiles.FolderName);

    public void Dispose() => _storage.Delete(recursive: true);

    [Theory]
    [InlineData("boot", "shop", 7, 200, 100)]
    [InlineData("another boot", "shop", 7, 200, 200)]
    [InlineData(null, "shop", 7, 200, 200)]
    [InlineData("boot", "ads", 7, 200, 200)]
    [InlineData("boot", "shop", 8, 200, 200)]
    [InlineData("boot", "shop", 7, 50, 50)]
    public void A_wait_continues_only_for_the_same_offer_on_the_same_clock(
        string? clock, string tenant, long fragment, long now, long expected)
    {
        Open("boot").GetOrAdd(Lane, 7, 100);

        Assert.Equal(expected, Open(clock).GetOrAdd(Lane with { Tenant = tenant }, fragment, now).Since);
    }

    [Fact]
    public void A_new_lease_ends_the_wait_and_its_writer_is_remembered()
    {
        var clock = LeaseWaitFiles.IdentifyClock();
        Open(clock).GetOrAdd(Lane, 7, 100);
        Assert.Equal((0UL, 100L), Open(LeaseWaitFiles.IdentifyClock()).GetOrAdd(Lane, 7, 200));

        Open(clock).NoteLease(Lane, 7, writer: ulong.MaxValue);

        Assert.Equal((ulong.MaxValue, 300L), Open(clock).GetOrAdd(Lane, 7, 300));
        Assert.Equal((ulong.MaxValue, 300L), Open(clock).GetOrAdd(Lane, 7, 400));
        Open(clock).Remove(Lane);
        Assert.Equal((0UL, 500L), Open(clock).GetOrAdd(Lane, 7, 500));
    }

    [Fact]
    public void A_truncated_file_does_not_shorten_the_wait()
    {
        Open("boot").GetOrAdd(Lane, 7, 100);
        var path = Assert.Single(Directory.GetFiles(Folder));
        File.WriteAllText(path, File.ReadAllText(path)[..^2]);

        Assert.Equal(200, Open("boot").GetOrAdd(Lane, 7, 200).Since);
    }

    [Fact]
    public void A_failing_disk_is_logged_once_and_stops_no_lane()
    {
        File.WriteAllText(Folder, "");
        var waits = Open("boot");

        Assert.Equal((100, 200), (waits.GetOrAdd(Lane, 7, 100).Since, waits.GetOrAdd(Lane, 7, 200).Since));
        Assert.Single(_log.Lines);
    }

    private LeaseWaitFiles Open(string? clock) => new(Folder, clock, _log);
}
