using Weir.Node.HostChecks.Model;
using Weir.Node.HostChecks.Units;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Actors;
using Weir.Support;

namespace Weir.Node.Tests.HostChecks.Units;

/// <summary>A real systemd is in deploy/package/tests/units.py.</summary>
public sealed class UnitWatchTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_a_bus_units_are_not_checked_and_no_finding_resolves(bool exists)
    {
        var socket = Path.Combine(_folder, "bus");
        if (exists) await File.WriteAllTextAsync(socket, "no socket");
        var watch = new UnitWatch(socket, new PlatformContext(new Signal(), new ManualTime(), _folder, () => { }));
        using var stop = new CancellationTokenSource();
        var running = watch.RunAsync(stop.Token);

        Assert.Null(await watch.ListAsync(_ => false));

        var report = watch.Read();
        Assert.Single(report.Gaps);
        Assert.Empty(report.CheckedPlatforms);
        Assert.Equal([HostCheck.UnitFailed, HostCheck.UnitCrashes], report.Unsettled);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.False(File.Exists(Path.Combine(_folder, "units")));
    }

    [Fact]
    public void A_name_is_read_from_its_path_and_a_cut_path_gives_at_most_its_start() => Fuzz.Run(200, random =>
    {
        var name = new string(random.GetItems<char>(@"aZ2e_-.@:\", random.Next(1, 20)));
        var path = UnitPaths.Format(name);

        Assert.Equal(name, UnitPaths.Parse(path));
        Assert.StartsWith(UnitPaths.Parse(path[..random.Next(path.Length)]), name, StringComparison.Ordinal);
    });
}
