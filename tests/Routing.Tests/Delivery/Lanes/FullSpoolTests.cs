using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class FullSpoolTests
{
    private const int LineBytes = 1_000_000;

    private static readonly SourceKey Source = new("loki.source.file.all", "a.log");

    private readonly DeliveryFixture _fixture = new();
    private readonly Random _random = new(1);

    /// <summary>Without the destination's records of its side lanes.</summary>
    private IEnumerable<SourcePosition> SourcePositions =>
        _fixture.Spool.PositionsAtOpen.Where(position => position.Source.Component != DeliveryFixture.Id);

    [Fact]
    public void A_destination_behind_a_full_spool_stops_after_its_drain_timeout_and_commits_no_position()
    {
        _fixture.Spool.BytesMax = 0;
        var settings = DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient())) with
        {
            DrainTimeout = TimeSpan.FromSeconds(3),
        };
        _fixture.Run(settings, async () =>
        {
            using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(10), _fixture.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                SendUntilStoppedAsync(i => new LogBatch(LineBytes, 1) { Checkpoint = Begin(i) }, stop.Token));
            await _fixture.Delivery.RemoveAsync(DeliveryFixture.Id, default);

            Assert.Throws<PositionLostException>(() => Begin(offset: 1)); // its lines were given up: read them again
        });

        Assert.Empty(_fixture.Spool.Fragments);
        Assert.Empty(SourcePositions);
        Assert.Single(_fixture.Log.Lines, line => line.Contains("stopped before all data was in the spool"));
    }

    [Fact]
    public void A_stop_behind_a_full_spool_commits_the_positions_that_wait_for_no_lines()
    {
        _fixture.Spool.BytesMax = 0;
        var record = new SourcePosition(new("followed files", "a.log"), 1, "");
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient())), async () =>
        {
            await SendAsync(i => new LogBatch(LineBytes, 1) { Checkpoint = Begin(i + 1) }, 1);
            await Task.Delay(TimeSpan.FromSeconds(10), _fixture.Time);
            _fixture.Delivery.Positions.Begin(record).Release();
        });

        Assert.Equal(record, Assert.Single(SourcePositions));
    }

    [Fact]
    public void What_a_listener_took_and_the_spool_did_not_take_before_the_end_is_counted()
    {
        _fixture.Spool.BytesMax = 0;
        var settings = DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient())) with
        {
            DrainTimeout = TimeSpan.FromSeconds(3),
        };
        var losses = new CountedLosses();
        var sent = 0;
        _fixture.Run(settings, async () =>
        {
            using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(10), _fixture.Time);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => SendUntilStoppedAsync(
                _ =>
                {
                    sent++;
                    return new LogBatch(LineBytes, 1) { Losses = losses };
                },
                stop.Token));
        });

        Assert.InRange(sent, 8, Destination.BatchesMax);
        Assert.Equal(sent, losses.Lines);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_spool_with_room_for_a_part_of_what_waits_takes_that_with_its_position()
    {
        _fixture.Spool.BytesMax = 5 * LineBytes / 2;
        var isDown = true;
        var client = new ScriptedPushClient((_, _) =>
            ValueTask.FromResult(isDown ? ScriptedPushClient.Status(503) : ScriptedPushClient.Accepted));
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            // While the first commit is under way, the others come together.
            _fixture.Spool.Committing = async _ => await Task.Delay(TimeSpan.FromSeconds(2), _fixture.Time);
            await SendAsync(i => new LogBatch(LineBytes, 1) { Checkpoint = Begin(i + 1) }, 5);
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
            var (held, position) = (_fixture.Spool.Fragments.Count, _fixture.Delivery.Positions.Find(Source)?.Offset);
            isDown = false;
            while (_fixture.Delivery.Positions.Find(Source)?.Offset < 5)
                await Task.Delay(TimeSpan.FromSeconds(1), _fixture.Time);
            await _fixture.DeliveredAsync();

            Assert.Equal((2, 2L), (held, position));
        });

        Assert.Equal([0L, 1, 2, 3, 4], client.Pushes.SelectMany(push => push.Entries)
            .Select(entry => entry.Timestamp).Distinct());
        Assert.Equal(5, _fixture.Spool.Journal.Count);
    }

    [Theory]
    [InlineData("1 2 3 4", 2, 2, "2")]
    [InlineData("12 23 4 5", 1, 2, "3")] // a batch in two fragments
    [InlineData("1 3 2 4", 2, 1, "1")] // sealed in another order than read
    [InlineData("1 4 2 3", 2, 1, "1")]
    [InlineData("14 2 3", 1, 3, "4")]
    [InlineData("1 2 3", 0, 1, "1")]
    public void A_smaller_commit_ends_where_no_crash_repeats_lines(string held, int countMax, int end, string position)
    {
        var ledger = new PositionLedger([], () => { });
        Checkpoint Begin(int offset) => ledger.Begin(new SourcePosition(Source, offset, ""));
        List<Checkpoint> ready = [.. Enumerable.Range(1, 5).Select(Begin)];
        List<PendingFragment> fragments = [.. held.Split(' ').Select(one => new PendingFragment(
            new Fragment(default, ["a"], default, default),
            [.. one.Select(digit => ready[digit - '1'])]))];

        var count = CommitPart.EndOf(fragments, countMax);
        var last = new CommitPart(fragments, ready[..(held.Max() - '0')], count).GetPositions([])[^1].Offset;

        Assert.Equal((end, position), (count, $"{last}"));
    }

    private Checkpoint Begin(long offset) =>
        _fixture.Delivery.Positions.Begin(new SourcePosition(Source, offset, ""));

    /// <summary>More than the committer and the destination hold, so that the builder waits as well.</summary>
    private Task SendUntilStoppedAsync(Func<long, LogBatch> begin, CancellationToken cancel) =>
        SendAsync(begin, long.MaxValue, cancel);

    private async Task SendAsync(Func<long, LogBatch> begin, long count, CancellationToken cancel = default)
    {
        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        var labels = _fixture.Labels.Of([new Label("job", "test")]);
        var line = new byte[LineBytes];
        for (var i = 0L; i < count; i++)
        {
            _random.NextBytes(line); // nothing to compress
            var batch = begin(i);
            batch.Add(i, labels, line, 0);
            await inlet.SendAsync(batch, cancel);
        }
    }

    private sealed class CountedLosses : ILossCounter
    {
        private int _lines;

        public string Source => "losing";

        public int Lines => Volatile.Read(ref _lines);

        public void GiveUp(int lines) => Interlocked.Add(ref _lines, lines);
    }
}
