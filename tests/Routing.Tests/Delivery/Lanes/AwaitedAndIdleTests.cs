using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>Lines whose sender waits for the spool, and tenants that send no more.</summary>
public sealed class AwaitedAndIdleTests
{
    private static readonly SourceKey Source = new("loki.source.api.all", "pushes");

    private readonly DeliveryFixture _fixture = new();
    private readonly ScriptedPushClient _client = new();

    [Theory]
    [InlineData(true, 0, 30)]
    [InlineData(false, 500, 1100)]
    public void On_a_busy_lane_lines_wait_for_company_unless_their_sender_waits(bool isAwaited, int least, int most) =>
        _fixture.Run(Settings(), async () =>
        {
            await StoreAsync("before", isAwaited: false);
            await Task.Delay(TimeSpan.FromMilliseconds(200), _fixture.Time);

            var took = await StoreAsync("one", isAwaited);

            Assert.InRange(took.TotalMilliseconds, least, most);
        });

    [Fact]
    public void The_first_line_after_a_quiet_time_is_durable_at_once() => _fixture.Run(Settings(), async () =>
    {
        var first = await StoreAsync("one", isAwaited: false);
        await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
        var next = await StoreAsync("two", isAwaited: false);

        Assert.InRange(first.TotalMilliseconds, 0, 30);
        Assert.InRange(next.TotalMilliseconds, 0, 30);
    });

    /// <remarks>A notice of a file, and a round over containers, take up to 100 ms before.</remarks>
    [Theory]
    [InlineData(1_000)]
    [InlineData(10_000)]
    public void A_flood_in_one_source_delays_a_quiet_one_by_400_ms_at_the_most(int kilobytesPerSecond) =>
        _fixture.Run(Settings(), async () =>
        {
            var flood = FloodAsync(TimeSpan.FromSeconds(4), kilobytesPerSecond);
            for (var i = 0; i < 5; i++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(770), _fixture.Time);
                var took = await StoreAsync("quiet", isAwaited: false);
                Assert.InRange(took.TotalMilliseconds, 0, 400);
            }

            await flood;
        });

    [Theory]
    [InlineData(1, 10, 11)] // one in each batch_wait, as long as they are small
    [InlineData(50_000, 30, 35)] // 1 MB a second: three of 300 KB
    public void Steady_lines_share_fragments(int bytes, int least, int most) => _fixture.Run(Settings(), async () =>
    {
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        for (var i = 0; i < 200; i++)
        {
            await inlet.SendAsync(_fixture.Batch([new string('a', bytes)]), default);
            await Task.Delay(TimeSpan.FromMilliseconds(50), _fixture.Time);
        }

        Assert.InRange(_fixture.Metrics.Sum("weir_spool_committed_fragments_total"), least, most);
    });

    [Theory]
    [InlineData(true, 0, 30)]
    [InlineData(false, 200, 250)]
    public void Lines_that_are_read_at_ticks_are_sealed_just_after_one(bool isPaced, int least, int most) =>
        _fixture.Run(Settings(), async () =>
        {
            var tick = ReadTick.For(_fixture.Time);
            var start = ReadTick.RoundDown(tick.Now) + ReadTick.Interval;
            await Task.Delay(start + TimeSpan.FromMilliseconds(200) - tick.Now, _fixture.Time);
            await StoreAsync("between two ticks", isAwaited: false);
            await Task.Delay(start + TimeSpan.FromSeconds(1) - tick.Now, _fixture.Time);
            if (isPaced) tick.NoteRead(tick.Now);

            var took = await StoreAsync("at the fourth tick", isAwaited: false);

            Assert.InRange(took.TotalMilliseconds, least, most);
        });

    [Fact]
    public void Awaited_lines_of_many_batches_share_a_fragment() =>
        _fixture.Run(Settings(), async () =>
        {
            var positions = _fixture.Delivery.Positions;
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            for (var i = 1; i <= 50; i++)
            {
                var batch = _fixture.Batch(["one"]);
                batch.Checkpoint = positions.Begin(new SourcePosition(Source, i, ""));
                batch.Checkpoint.IsAwaited = true;
                await inlet.SendAsync(batch, default);
            }

            while (positions.Find(Source)?.Offset != 50)
                await Task.Delay(TimeSpan.FromMilliseconds(5), _fixture.Time);

            Assert.InRange(_fixture.Metrics.Sum("weir_spool_committed_fragments_total"), 1, 4);
        });

    [Fact]
    public void A_tenant_that_sends_no_more_is_forgotten_with_its_series_and_may_come_back() =>
        _fixture.Run(Settings(), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            LogBatch Batch() => _fixture.Batch(["one"], new("job", "a"), new("__tenant_id__", "t1"));
            await inlet.SendAsync(Batch(), default);
            await _fixture.DeliveredAsync();
            var before = (_fixture.Delivery.Lanes.Count, Names: _fixture.Metrics.Render().Contains("\"t1\""));

            await Task.Delay(NodeDelivery.IdleMax + TimeSpan.FromMinutes(2), _fixture.Time);
            var after = (_fixture.Delivery.Lanes.Count, Names: _fixture.Metrics.Render().Contains("\"t1\""));
            await inlet.SendAsync(Batch(), default);
            await _fixture.DeliveredAsync();

            Assert.Equal(((1, true), (0, false)), (before, after));
            Assert.Equal(["one", "one"], _client.Pushes.SelectMany(push => push.Entries).Select(entry => entry.Line));
        });

    [Fact]
    public void Lines_of_tenants_beyond_the_limit_are_dead_letters_until_another_has_gone() =>
        _fixture.Run(Settings() with { TenantsMax = 2 }, async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            async Task SendAsync(params string[] tenants)
            {
                foreach (var one in tenants)
                    await inlet.SendAsync(_fixture.Batch([one], new("job", "a"), new("__tenant_id__", one)), default);
                await _fixture.DeliveredAsync();
            }

            await SendAsync("t1", "t2", "t3", "t1", "t4");
            var isFull = _fixture.Delivery.FindFullTenants(DeliveryFixture.Id) is not null;
            await Task.Delay(NodeDelivery.IdleMax + TimeSpan.FromMinutes(2), _fixture.Time);
            await SendAsync("t3");

            Assert.Equal(["t1 t1", "t1 t1", "t2 t2", "t3 t3", "t3 t3", "t4 t4"], _client.Pushes
                .SelectMany(push => push.Entries).Select(entry => $"{entry.Line} {entry.Tenant}").Order());
            Assert.Empty(_fixture.Spool.DeadLetters);
            Assert.Equal(2, _fixture.Metrics.Sum("weir_write_refused_tenant_entries_total"));
            Assert.True(isFull);
            Assert.Null(_fixture.Delivery.FindFullTenants(DeliveryFixture.Id));
        });

    [Fact]
    public void A_tenant_to_whom_something_is_owed_is_not_forgotten() =>
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient(
            (_, _) => ValueTask.FromResult(ScriptedPushClient.Status(503))))), async () =>
        {
            await _fixture.SendAsync("one");
            await Task.Delay(4 * NodeDelivery.IdleMax, _fixture.Time);

            Assert.Equal(1, Assert.Single(_fixture.Delivery.Lanes).BacklogFragments);
            Assert.NotEmpty(_fixture.Delivery.TenantsOwed);
        });

    /// <summary>Another source of the component writes a line every 10 ms.</summary>
    private async Task FloodAsync(TimeSpan duration, int kilobytesPerSecond)
    {
        var other = Source with { Key = "other" };
        var line = new string('a', kilobytesPerSecond * 10);
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        for (var i = 0; i < duration.TotalMilliseconds / 10; i++)
        {
            var batch = _fixture.Batch([line]);
            batch.Checkpoint = _fixture.Delivery.Positions.Begin(new SourcePosition(other, i + 1, ""));
            await inlet.SendAsync(batch, default);
            await Task.Delay(TimeSpan.FromMilliseconds(10), _fixture.Time);
        }
    }

    /// <returns>How long it took until the line was durable.</returns>
    private async Task<TimeSpan> StoreAsync(string line, bool isAwaited)
    {
        var positions = _fixture.Delivery.Positions;
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        var batch = _fixture.Batch([line]);
        var offset = (positions.Find(Source)?.Offset ?? 0) + 1;
        batch.Checkpoint = positions.Begin(new SourcePosition(Source, offset, ""));
        batch.Checkpoint.IsAwaited = isAwaited;
        await inlet.SendAsync(batch, default);
        var began = _fixture.Time.GetUtcNow();
        while (positions.Find(Source)?.Offset != offset) await Task.Delay(TimeSpan.FromMilliseconds(5), _fixture.Time);
        return _fixture.Time.GetUtcNow() - began;
    }

    private DestinationSettings Settings() => DeliveryFixture.Settings(DeliveryFixture.Endpoint(_client));
}
