using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq;

/// <summary>The queues for what lanes have parked: full, new, and no longer needed.</summary>
[Trait("Kind", "Slow")]
public sealed class ParkedQueuesTests
{
    private const int LineBytes = 64 << 10;

    private readonly ShardFixture _fixture = new(shards: 1);
    private readonly ShardEndpoint _endpoint;
    private bool _isBad = true;

    public ParkedQueuesTests()
    {
        _endpoint = new ShardEndpoint(_fixture.Time)
        {
            Instead = push => _isBad && push.Tenant.StartsWith("bad", StringComparison.Ordinal)
                ? ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromSeconds(5) } : null,
        };
    }

    [Fact]
    public void A_full_parked_queue_holds_up_nobody_and_its_lane_gets_everything_in_order_later()
    {
        _fixture.Broker.ParkedBytesMax = 40 * LineBytes;

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.WaitAsync(5);
            await _fixture.SendAsync("host", "bad", 200, LineBytes);
            await AssertPromptAsync(20);
            Assert.True(node.Writers.Lanes.Single(lane => lane.Lane.Tenant == "bad").HoldsBack);
            _isBad = false;
            await _fixture.DeliveredAsync();
            Assert.DoesNotContain(node.Writers.Lanes, lane => lane.HoldsBack);
        });

        _fixture.AssertDelivered(_endpoint);
    }

    [Fact]
    public void The_next_owner_finds_all_queues_of_a_lane_in_order()
    {
        _fixture.Broker.ParkedBytesMax = 40 * LineBytes;

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", 100, LineBytes);
            await _fixture.WaitAsync(10);
            node.Kill();
            var next = await _fixture.StartAsync("w2", _endpoint);
            _fixture.Assign(next);
            await _fixture.SendAsync("host", "bad", 100, LineBytes);
            await AssertPromptAsync(10);
            _isBad = false;
            await _fixture.DeliveredAsync();
        });

        _fixture.AssertDelivered(_endpoint);
    }

    [Fact]
    public void Above_all_bounds_what_is_owed_becomes_dead_letters_and_the_others_go_on()
    {
        _fixture.Broker.ParkedBytesMax = 4 * LineBytes;
        const int sent = 200;

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", sent, LineBytes);
            await _fixture.WaitAsync(30);
            await AssertPromptAsync(10);
            _isBad = false;
            await _fixture.DeliveredAsync();
            Assert.Contains(node.Log.Lines, line => line.Contains("parked_full", StringComparison.Ordinal));
        });

        var letters = _fixture.Broker.Messages(_fixture.Names.DeadLetters(ShardFixture.Id)).Count;
        var stored = _endpoint.Stored.Count(one => one.Tenant == "bad");
        Assert.InRange(letters, 1, sent - 8 * 3);
        Assert.Equal(sent, stored + letters);
    }

    [Theory]
    [InlineData("bad")]
    [InlineData("bad1 bad2")]
    public void A_lane_that_is_parked_for_the_first_time_waits_for_no_new_queue(string tenants)
    {
        _fixture.Broker.NewQueueSettles = TimeSpan.FromSeconds(3);

        _fixture.Run(async () =>
        {
            _fixture.Assign(await _fixture.StartAsync("w1", _endpoint));
            await _fixture.WaitAsync(30);
            var burst = tenants.Split(' ').Select(tenant => _fixture.SendAsync("host", tenant, 98, LineBytes));
            var sending = Task.WhenAll(burst);
            await AssertPromptAsync(10);
            await sending;
            _isBad = false;
            await _fixture.DeliveredAsync();
        });

        _fixture.AssertDelivered(_endpoint);
    }

    [Fact]
    public void Parked_queues_end_when_nobody_has_used_them_for_long()
    {
        _fixture.Broker.ParkedBytesMax = 40 * LineBytes;

        _fixture.Run(async () =>
        {
            _fixture.Assign(await _fixture.StartAsync("w1", _endpoint));
            for (var tenant = 0; tenant < 12; tenant++) await _fixture.SendAsync("host", $"bad{tenant}", 6, LineBytes);
            await _fixture.SendAsync("host", "bad", 100, LineBytes);
            await _fixture.WaitAsync(60);
            Assert.InRange(ParkedQueues(), 14, 30);
            _isBad = false;
            await _fixture.DeliveredAsync();
            Assert.InRange(ParkedQueues(), 14, 30);
            await _fixture.WaitAsync(ShardLimits.FreeMax.TotalSeconds + 60);
            Assert.Equal(ShardLimits.SpareQueues, ParkedQueues());
            await _fixture.SendAsync("host", "bad", 10, LineBytes);
            await _fixture.DeliveredAsync();
        });

        _fixture.AssertDelivered(_endpoint);
        Assert.Equal(ShardLimits.SpareQueues, NotesLeft());
    }

    [Fact]
    public void The_next_owner_ends_what_a_killed_one_left()
    {
        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            for (var tenant = 0; tenant < 12; tenant++) await _fixture.SendAsync("host", $"bad{tenant}", 6, LineBytes);
            await _fixture.WaitAsync(60);
            node.Kill();
            _isBad = false;
            _fixture.Assign(await _fixture.StartAsync("w2", _endpoint));
            await _fixture.DeliveredAsync();
            await _fixture.WaitAsync(ShardLimits.FreeMax.TotalSeconds + 60);
        });

        _fixture.AssertDelivered(_endpoint);
        Assert.Equal((ShardLimits.SpareQueues, ShardLimits.SpareQueues), (ParkedQueues(), NotesLeft()));
    }

    [Fact]
    public void Spare_queues_that_the_broker_lost_are_replaced_before_a_lane_needs_them()
    {
        _fixture.Run(async () =>
        {
            LoseSpareQueues();
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.WaitAsync(15);
            Assert.Equal(2, node.Log.Lines.Count(line => line.Contains("had no leader", StringComparison.Ordinal)));
            await _fixture.SendAsync("host", "bad", 98, LineBytes);
            await AssertPromptAsync(10);

            node.Kill();
            _isBad = false;
            var next = await _fixture.StartAsync("w2", _endpoint);
            _fixture.Assign(next);
            await _fixture.DeliveredAsync();
            next.Kill();
            LoseSpareQueues();
            _isBad = true;
            _fixture.Assign(await _fixture.StartAsync("w3", _endpoint));
            await _fixture.SendAsync("host", "bad", 98, LineBytes); // at once: its lane waits for a queue that works
            await _fixture.WaitAsync(20);
            await AssertPromptAsync(10);
            _isBad = false;
            await _fixture.DeliveredAsync();
        });

        _fixture.AssertDelivered(_endpoint, once: false); // a killed writer's pushes may come again
        Assert.Empty(_fixture.Broker.Leaderless);
    }

    private void LoseSpareQueues()
    {
        for (var number = 1; number <= ShardLimits.SpareQueues; number++)
            _fixture.Broker.Leaderless.Add(_fixture.Names.Parked(ShardFixture.Id, 0, number));
    }

    [Fact]
    public void Bytes_of_what_is_parked_grow_with_its_fragments()
    {
        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", 50, LineBytes);
            await _fixture.WaitAsync(20);
            var before = node.Writers.Lanes.Single(lane => lane.Lane.Tenant == "bad");
            await _fixture.SendAsync("host", "bad", 150, LineBytes);
            await _fixture.WaitAsync(20);
            var after = node.Writers.Lanes.Single(lane => lane.Lane.Tenant == "bad");

            Assert.Equal((50, 200), (before.BacklogFragments, after.BacklogFragments));
            Assert.InRange((double)after.BacklogBytes / before.BacklogBytes, 3.6, 4.4);
            _isBad = false;
            await _fixture.DeliveredAsync();
            Assert.Equal(0, node.Writers.Lanes.Sum(lane => lane.BacklogBytes));
        });
    }

    [Fact]
    public void A_tenant_that_fills_the_dead_letters_holds_up_nobody_and_takes_no_room_from_others()
    {
        const int sent = 300;
        _fixture.Broker.DeadLettersBytesMax = 40 * LineBytes;
        _endpoint.Instead = push => push.Tenant is "bad" or "rare" ? ScriptedPushClient.Status(260) : null;
        var dropped = 0.0;

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "rare", 1, LineBytes);
            await _fixture.SendAsync("host", "bad", sent, LineBytes);
            await AssertPromptAsync(30);
            dropped = node.Metrics.Sum("weir_dead_letters_dropped_entries_total");
        });

        var letters = _fixture.Broker.Messages(_fixture.Names.DeadLetters(ShardFixture.Id))
            .Select(message => FragmentMessage.TryRead(message, out var read, out _)
                ? (read.Fields.Tenant, Entries: read.Header.EntryCount) : default).ToList();
        Assert.Single(letters, letter => letter.Tenant == "rare");
        Assert.Equal(sent, dropped + letters.Where(letter => letter.Tenant == "bad").Sum(letter => letter.Entries));
        Assert.InRange(letters.Sum(letter => letter.Entries), 10, 41);
    }

    [Fact]
    public void What_is_parked_for_an_endpoint_that_is_not_configured_any_more_is_shown_and_waits()
    {
        var other = new ShardEndpoint(_fixture.Time, "other");

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint, other);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", 20, LineBytes);
            await _fixture.WaitAsync(30);
            await node.ApplyAsync(other);
            await _fixture.WaitAsync(30);
            var orphan = Assert.Single(node.Writers.Lanes, lane => lane.State == LaneState.Orphaned);
            Assert.Equal(("a", "bad", 20), (orphan.Lane.Endpoint, orphan.Lane.Tenant, orphan.BacklogFragments));
            var parked = _fixture.Broker.Queues.Where(queue => queue.Contains('#', StringComparison.Ordinal))
                .SelectMany(_fixture.Broker.Messages).Sum(message => message.Length);
            Assert.InRange(orphan.BacklogBytes, parked * 0.9, parked * 1.1);
            Assert.InRange(orphan.OldestAge.TotalSeconds, 50, 60);
            _isBad = false;
            await node.ApplyAsync(_endpoint, other);
            await _fixture.DeliveredAsync();
            Assert.DoesNotContain(node.Writers.Lanes, lane => lane.State == LaneState.Orphaned);
        });

        _fixture.AssertDelivered(_endpoint);
        _fixture.AssertDelivered(other);
    }

    [Fact]
    public void What_is_parked_for_an_endpoint_that_is_gone_can_be_discarded_and_is_counted()
    {
        var other = new ShardEndpoint(_fixture.Time, "other");

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint, other);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", 100, LineBytes);
            await _fixture.WaitAsync(30);
            var lane = LanePauses.IdOf(ShardFixture.Id, "a", "bad");
            Assert.Equal(0, await node.Writers.DiscardAsync(lane, default)); // its endpoint is there
            await node.ApplyAsync(other);
            await _fixture.WaitAsync(5);

            Assert.Equal(100, await node.Writers.DiscardAsync(lane, default));

            Assert.Equal(100, node.Metrics.Sum("loki_write_dropped_entries_total"));
            await _fixture.WaitAsync(5);
            Assert.DoesNotContain(node.Writers.Lanes, one => one.State == LaneState.Orphaned);
            await node.ApplyAsync(_endpoint, other);
            await _fixture.DeliveredAsync();
        });

        Assert.Empty(_endpoint.Stored);
        _fixture.AssertDelivered(other);
    }

    [Fact]
    public void What_is_parked_under_a_former_name_of_an_endpoint_goes_to_it_in_order()
    {
        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", 50, LineBytes);
            await _fixture.WaitAsync(30);
            _endpoint.Settings = _endpoint.Settings with { Name = "renamed", FormerNames = ["a"] };
            await node.ApplyAsync(_endpoint);
            await _fixture.SendAsync("host", "bad", 50, LineBytes);
            await _fixture.WaitAsync(30);
            Assert.Equal("renamed", Assert.Single(node.Writers.Lanes).Lane.Endpoint);

            // Whoever owns the shard next need not know the former name.
            node.Kill();
            _endpoint.Settings = _endpoint.Settings with { FormerNames = [] };
            _fixture.Assign(await _fixture.StartAsync("w2", _endpoint));
            await _fixture.WaitAsync(30);
            _isBad = false;
            await _fixture.DeliveredAsync();
        });

        _fixture.AssertDelivered(_endpoint);
    }

    [Fact]
    public void The_lag_of_a_parked_lane_grows_over_drains_and_owners()
    {
        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "bad", 3);
            await _fixture.WaitAsync(24 * 60);
            AssertLag(node, 24);
            node.Kill();
            var next = await _fixture.StartAsync("w2", _endpoint);
            _fixture.Assign(next);
            await _fixture.WaitAsync(6 * 60);
            AssertLag(next, 30);
            _isBad = false;
            await _fixture.DeliveredAsync();
        });

        static void AssertLag(WriterNode node, int minutes) => Assert.InRange(
            Assert.Single(node.Writers.Lanes).OldestAge, TimeSpan.FromMinutes(minutes - 0.5),
            TimeSpan.FromMinutes(minutes));
    }

    private int ParkedQueues() =>
        _fixture.Broker.Queues.Count(queue => queue.Contains('#', StringComparison.Ordinal));

    private int NotesLeft() =>
        _fixture.Broker.Messages(_fixture.Names.ParkedIndex(ShardFixture.Id, 0)).Count;

    /// <summary>Each second a fragment of another tenant goes, and is stored within it.</summary>
    private async Task AssertPromptAsync(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            var before = _endpoint.Stored.Count(one => one.Tenant == "good");
            await _fixture.SendAsync("host", "good", 1);
            await _fixture.WaitAsync(1.9);
            Assert.Equal(before + 1, _endpoint.Stored.Count(one => one.Tenant == "good"));
        }
    }
}
