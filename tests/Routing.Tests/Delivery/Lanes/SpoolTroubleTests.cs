using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>What the delivery path does, and says, while its spool has no room or its disk fails.</summary>
public sealed class SpoolTroubleTests
{
    private static readonly SpoolUsage Usage = new(1 << 20, 1 << 20, 3, 0, 0);

    private readonly DeliveryFixture _fixture = new();
    private readonly List<SpoolTransaction> _committed = [];

    [Theory]
    [InlineData(SpoolLimit.Disk, "spool.disk_full")]
    [InlineData(SpoolLimit.Budget, "spool.full")]
    [Provokes("spool.disk_full", "spool.full")]
    public void What_endpoints_have_taken_is_noted_while_there_is_no_room_for_more(SpoolLimit limit, string expected)
    {
        var client = new ScriptedPushClient();
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            await _fixture.SendAsync("1");
            await _fixture.DeliveredAsync();
            var isFull = true;
            RefuseWhile(() => isFull, transaction => transaction.Fragments.Count > 0,
                () => new SpoolFullException(limit, Usage, 0));
            var sending = _fixture.SendAsync("2");
            await Task.Delay(TimeSpan.FromMinutes(5), _fixture.Time);
            var fault = _fixture.Events.SpoolFault!;
            isFull = false;
            await sending;
            await _fixture.DeliveredAsync();

            Assert.Equal(expected, fault.Code);
            Assert.Single(_fixture.Log.Lines, line => line.Contains(fault.Message));
            Assert.Null(_fixture.Delivery.SpoolTrouble);
        });

        Assert.Equal("1 2", DeliveryFixture.Lines(client.Pushes));
        Assert.Equal(1, _fixture.Metric("weir_spool_full_total", limit == SpoolLimit.Disk ? "disk" : "budget"));
    }

    [Fact]
    [Provokes("spool.disk_failed")]
    public void A_disk_that_fails_for_fragments_takes_acknowledgements_and_is_told_from_a_full_one()
    {
        var client = new ScriptedPushClient();
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            var isFailing = false;
            RefuseWhile(() => isFailing, transaction => transaction.Fragments.Count > 0,
                () => new IOException("input/output error"));
            await _fixture.SendAsync("1");
            isFailing = true; // from the next commit of fragments on, while the first is on its way
            var sending = _fixture.SendAsync("2");
            await Task.Delay(TimeSpan.FromMinutes(5), _fixture.Time);
            var (fault, owed) = (_fixture.Events.SpoolFault!, _fixture.Spool.Fragments.Count);
            isFailing = false;
            await sending;
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time); // longer than the disk is left alone
            await _fixture.DeliveredAsync();

            Assert.Equal(("spool.disk_failed", "input/output error"), (fault.Code, fault["error"]));
            Assert.Equal(0, owed);
            Assert.Null(_fixture.Delivery.SpoolTrouble);
        });

        Assert.Equal(2, client.Pushes.Sum(push => push.Entries.Count));
    }

    [Fact]
    public void A_disk_that_took_the_rest_at_the_second_attempt_is_not_asked_for_more()
    {
        var client = new ScriptedPushClient();
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            var isFirst = true;
            RefuseWhile(
                () => true,
                transaction => transaction.Fragments.Count + transaction.Positions.Count == 0
                    && (transaction.Acknowledged.Count == 0 || (isFirst, isFirst = false).Item1),
                () => new IOException("input/output error"));
            await _fixture.SendAsync("1");
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);

            Assert.False(isFirst);
            Assert.Null(_fixture.Delivery.SpoolTrouble);
        });

        Assert.Empty(_fixture.Spool.Fragments);
    }

    [Fact]
    public void A_dead_letter_that_finds_no_room_holds_up_no_acknowledgement()
    {
        var refusing = new ScriptedPushClient((push, _) => ValueTask.FromResult(
            ScriptedPushClient.Status(push.Entries.Any(entry => entry.Line == "bad") ? 400 : 204)));
        var other = new ScriptedPushClient();
        _fixture.Run(
            DeliveryFixture.Settings(DeliveryFixture.Endpoint(refusing), DeliveryFixture.Endpoint(other, "b")),
            async () =>
            {
                var isFull = true;
                RefuseWhile(() => isFull, transaction => transaction.DeadLetters.Count > 0,
                    () => new SpoolFullException(SpoolLimit.Disk, Usage, 0));
                await _fixture.SendAsync("bad");
                await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
                var acknowledged = _committed.SelectMany(one => one.Acknowledged).ToList();
                isFull = false;
                await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);

                Assert.Equal("b", Assert.Single(acknowledged).Endpoint);
            });

        Assert.Equal("ingester_error", Assert.Single(_fixture.Spool.DeadLetters).Letter.Reason);
        Assert.Empty(_fixture.Spool.Fragments);
    }

    [Fact]
    [Provokes("spool.unreadable")]
    public void A_lane_whose_fragments_cannot_be_read_says_so_and_goes_on_without_what_is_lost()
    {
        var client = new ScriptedPushClient((_, _) => ValueTask.FromResult(ScriptedPushClient.Status(503)));
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            await _fixture.SendAsync("1");
            await Task.Delay(TimeSpan.FromSeconds(5), _fixture.Time);
            await _fixture.Delivery.RemoveAsync(DeliveryFixture.Id, default); // so that all is read from the spool
            var failures = 3;
            _fixture.Spool.Reading = () =>
            {
                if (failures-- > 0) throw new IOException("input/output error");
                foreach (var fragment in _fixture.Spool.Fragments.Take(1)) _fixture.Spool.Lose(fragment.Id);
                _fixture.Spool.Losses = new SpoolLosses(1, 1, _fixture.Time.GetUtcNow());
                _fixture.Spool.Reading = () => { };
            };
            await _fixture.Delivery.ApplyAsync(
                DeliveryFixture.Id, DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)));
            await Task.Delay(TimeSpan.FromMilliseconds(300), _fixture.Time);
            var during = Assert.Single(_fixture.Delivery.Lanes);
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
            var after = Assert.Single(_fixture.Delivery.Lanes);
            var trouble = _fixture.Delivery.SpoolTrouble;
            await Task.Delay(TimeSpan.FromHours(1), _fixture.Time);

            Assert.Equal(LaneState.Retrying, during.State);
            Assert.Equal(("spool.unreadable", "input/output error"), (during.Fault!.Code, during.Fault["error"]));
            Assert.Equal((LaneState.Idle, 0, 0, ""),
                (after.State, after.BacklogFragments, after.BacklogBytes, after.LastError));
            Assert.NotNull(trouble);
            Assert.Null(_fixture.Delivery.SpoolTrouble);
        });
    }

    [Fact]
    public void Lines_whose_checkpoint_is_stuck_are_delivered_after_15_seconds_without_their_position()
    {
        var client = new ScriptedPushClient();
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            var checkpoint = _fixture.Delivery.Positions.Begin(new(new("loki.source.file.all", "log"), 42, ""));
            var batch = _fixture.Batch(["1"]);
            batch.Checkpoint = checkpoint;
            checkpoint.Retain(); // as a blocked branch of the pipeline does
            await inlet.SendAsync(batch, default);

            await Task.Delay(TimeSpan.FromSeconds(10), _fixture.Time);
            Assert.Empty(client.Pushes);

            await Task.Delay(TimeSpan.FromSeconds(20), _fixture.Time);
            Assert.Single(client.Pushes);
            Assert.Empty(_fixture.Spool.PositionsAtOpen);

            checkpoint.Release();
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
            Assert.Equal(42, Assert.Single(_fixture.Spool.PositionsAtOpen).Offset);
        });

        Assert.Equal("1", DeliveryFixture.Lines(client.Pushes));
        Assert.Equal(1, _fixture.Metric("weir_spool_commits_forced_total"));
    }

    private void RefuseWhile(Func<bool> isOn, Func<SpoolTransaction, bool> which, Func<IOException> refusal) =>
        _fixture.Spool.Committing = transaction =>
        {
            if (isOn() && which(transaction)) throw refusal();
            _committed.Add(transaction with
            {
                Acknowledged = [.. transaction.Acknowledged], DeadLetters = [.. transaction.DeadLetters],
            });
            return ValueTask.CompletedTask;
        };
}
