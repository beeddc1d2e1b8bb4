using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.Operate.Search;
using Weir.Node.Watch.Services;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Services;

/// <summary>The figures of a service that has logged before its node started.</summary>
public sealed class RestartFiguresTests : SearchTrial
{
    private readonly ManualTime _time = new();

    /// <param name="blockBytes">Decides whether the lines are in blocks or in the head.</param>
    [Theory]
    [InlineData(50, true)]
    [InlineData(50, false)]
    [InlineData(1 << 20, true)]
    public async Task They_come_from_the_store_of_the_node_or_of_a_writer(int blockBytes, bool isOwnStore)
    {
        var store = OpenStore(blockBytes);
        foreach (var minutes in (int[])[25 * 60, 3 * 60, 40, 20, -60]) Log(store, minutes);
        var volumes = new StoredVolumes(store, _time);
        await volumes.RefreshAsync();
        var stored = volumes.Read([new("", new ServiceOrigin("backup", "", "", ""))])!;
        stored.IsCentral = !isOwnStore;
        var own = ReadRestarted();
        var ofWriter = new ServicePart { Name = "backup" };
        (isOwnStore ? own : ofWriter).Stored = stored;

        var row = Merge(own, ofWriter);

        Assert.Equal((300, 2, 0), (row.BytesPerDay, row.LineTrend.Sum(), row.UnknownTrendParts));
        Assert.InRange(row.LastLineAgeSeconds!.Value, 19 * 60, 20 * 60);
    }

    [Fact]
    public void Without_a_store_they_are_unknown_until_the_node_has_counted_for_long_enough()
    {
        var row = Merge(ReadRestarted());
        Assert.Equal((null, null, 23), (row.BytesPerDay, row.LastLineAgeSeconds, row.UnknownTrendParts));
        Assert.True(row.HasMoreErrors);

        row = Merge(ReadRestarted(TimeSpan.FromHours(2)));
        Assert.Equal((null, 0, false), (row.BytesPerDay, row.UnknownTrendParts, row.HasMoreErrors));
    }

    [Fact]
    public void Without_a_meter_a_quiet_service_is_unknown_and_a_busy_one_is_not()
    {
        var quiet = new ServicePart { Name = "backup", IsRead = true, LinesPerMinute = 0, BytesPerDay = 0 };
        var busy = new ServicePart(quiet) { BytesPerDay = 9, LastLineAgeMs = 1000 };

        Assert.Equal((null, 24), (Merge(quiet).BytesPerDay, Merge(quiet).UnknownTrendParts));
        Assert.Equal((9, 0), (Merge(busy).BytesPerDay, Merge(busy).UnknownTrendParts));
    }

    [Fact]
    public void The_first_read_of_a_file_does_not_count_because_it_is_stored()
    {
        var part = new ServicePart
        {
            Name = "backup", IsRead = true, MeteredMs = 60_000, LinesPerMinute = 1, BytesPerDay = 9, LastLineAgeMs = 5,
            Stored = new() { Bytes = 1 << 30, FirstLineAgeMs = 59_000, Lines = { 1_000_000 } },
        };

        Assert.Equal((9, 0), (Merge(part).MeasuredBytes, Merge(part).LineTrend.Sum()));
    }

    [Theory]
    [InlineData(9, 9 * 60)]
    [InlineData(13 * 60, null)]
    public void Stored_lines_of_a_short_period_are_shown_with_that_period(int minutes, int? seconds)
    {
        var part = new ServicePart
        {
            Name = "backup", IsRead = true, MeteredMs = 60_000, LinesPerMinute = 1, BytesPerDay = 9, LastLineAgeMs = 5,
            Stored = new() { Bytes = 100, FirstLineAgeMs = minutes * 60_000, Lines = { 1 } },
        };

        Assert.Equal(seconds, (int?)Merge(part).MeasuredSeconds);
    }

    private static ServiceRow Merge(params ServicePart[] parts) => Assert.Single(ServiceRows.Merge(
        parts.Select((part, i) => new NodeServices($"node-{i}", new() { Services = { part } })),
        [], showsDetails: false));

    private ServicePart ReadRestarted(TimeSpan? uptime = null)
    {
        var time = new ManualTime();
        var meter = new ServiceMeter(time);
        meter.AddEarlier("main", "", Labels.Of([new Label("level", "error"), new Label("service", "backup")]), 4);
        time.Advance(uptime ?? TimeSpan.FromMinutes(1));
        return Assert.Single(meter.Read((_, _) => true, origin => origin.Project));
    }

    private void Log(LogStore store, int minutesAgo)
    {
        var timestamp = UnixNanoseconds.Of(_time.GetUtcNow().AddMinutes(-minutesAgo));
        string[][] values = [[$"{timestamp}", new string('x', 100)]];
        var streams = new[] { new { stream = new { service = "backup" }, values } };
        var push = new PushDecoder(Labels).DecodeJson(JsonSerializer.SerializeToUtf8Bytes(new { streams }));
        store.Add(StoreRoutes.DefaultTenant, push);
        store.Maintenance.Run();
    }
}
