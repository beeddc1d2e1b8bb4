using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq;

public sealed class ClusterDeadLettersTests
{
    private readonly ShardFixture _fixture = new(now: DateTimeOffset.FromUnixTimeSeconds(1_700_000_000));
    private readonly ShardEndpoint _first;
    private readonly ShardEndpoint _second;
    private bool _isStrict = true;

    public ClusterDeadLettersTests()
    {
        _first = new ShardEndpoint(_fixture.Time, "a")
        {
            IsRefused = entry => _isStrict && IsPoisoned(entry),
        }.Readable();
        _second = new ShardEndpoint(_fixture.Time, "b");
    }

    [Fact]
    public void They_are_listed_in_pages_shown_and_sent_again_to_the_endpoint_that_refused_them()
    {
        _fixture.Run(async () =>
        {
            _fixture.Assign(await _fixture.StartAsync("w1", _first, _second));
            await _fixture.SendAsync("host", "acme", 3);
            await _fixture.SendAsync("host", "other", 3);
            await _fixture.DeliveredAsync();
            var letters = Letters();

            var all = await ListAsync(letters, 0, 10, default);
            Assert.Equal(2, all.Count);
            Assert.Equal(all.Skip(1), await ListAsync(letters, all[0].Id, 10, default));
            Assert.Equal(all.Take(1), await ListAsync(letters, 0, 1, default));
            var (lane, reason) = (all[0].Letter.Lane, all[0].Letter.Reason);
            Assert.Equal(("a", DropReason.IngesterError, 400), (lane.Endpoint, reason, all[0].Letter.StatusCode));
            var shown = await letters.FindAsync(all[1].Id, default);
            Assert.True(IsPoisoned(ScriptedPushClient.Decode(shown!.Letter.Body.Span, "").Single()));
            Assert.Null(await letters.FindAsync(7, default));

            _isStrict = false;
            Assert.Equal(1, await letters.ResendAsync([all[1].Id], default));
            await _fixture.DeliveredAsync();
            Assert.Equal(all.Take(1), await ListAsync(letters, 0, 10, default));
            Assert.Equal(1, await letters.ResendAsync([all[0].Id, 7], default));
            await _fixture.DeliveredAsync();
            Assert.Empty(await ListAsync(letters, 0, 10, default));
        });

        Assert.Equal(6, _first.Stored.Distinct().Count());
        _fixture.AssertDelivered(_second);
    }

    [Fact]
    public void One_that_is_refused_again_is_a_dead_letter_again()
    {
        _fixture.Run(async () =>
        {
            _fixture.Assign(await _fixture.StartAsync("w1", _first));
            await _fixture.SendAsync("host", "", 2);
            await _fixture.DeliveredAsync();
            var letters = Letters();
            var before = await ListAsync(letters, 0, 10, default);

            await letters.ResendAsync([before.Single().Id], default);
            await _fixture.DeliveredAsync();

            var after = await ListAsync(letters, 0, 10, default);
            Assert.NotEqual(before.Single().Id, after.Single().Id);
        });
    }

    [Fact]
    public void Of_an_endpoint_that_is_gone_they_are_kept_with_that_reason()
    {
        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", _first, _second);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "", 2);
            await _fixture.DeliveredAsync();
            await node.ApplyAsync(_second);
            var letters = Letters();

            await letters.ResendAsync([(await ListAsync(letters, 0, 10, default)).Single().Id], default);
            await _fixture.DeliveredAsync();

            Assert.Equal(DropReason.NoEndpoint, (await ListAsync(letters, 0, 10, default)).Single().Letter.Reason);
        });
    }

    [Fact]
    public void Who_looks_while_another_one_does_is_told_so()
    {
        _fixture.Run(async () =>
        {
            _fixture.Assign(await _fixture.StartAsync("w1", _first));
            await _fixture.SendAsync("host", "", 2);
            await _fixture.DeliveredAsync();
            var other = _fixture.Broker.Connect("other");
            await using var session = await other.OpenSessionAsync(default);
            await session.ConsumeAsync(_fixture.Names.DeadLetters(ShardFixture.Id), QueueUse.DeadLetters, default);

            var refused = await Assert.ThrowsAsync<IOException>(async () => await Letters().ListAsync(0, 10, default));

            Assert.Contains("another node is reading", refused.Message);
        });
    }

    [Fact]
    public void More_than_can_be_read_in_time_are_listed_in_part_and_go_on_with_the_others()
    {
        const int Many = 200;
        _fixture.Run(async () =>
        {
            for (var i = 0; i < Many; i++) await PutAsync("w1", i);
            _fixture.Broker.LatencyMax = TimeSpan.FromMilliseconds(200); // each letter is put back: 100 ms or so
            var letters = Letters();

            var first = await letters.ListAsync(0, Many, default);
            Assert.True(first.HasUnread);
            Assert.InRange(first.Letters.Count, 20, Many - 20);
            var others = await letters.ListAsync(0, Many, default);
            Assert.NotEmpty(others.Letters.ExceptBy(first.Letters.Select(letter => letter.Id), letter => letter.Id));

            // Those come last now: who names them waits for as long as letters come.
            var ids = others.Letters.Select(letter => letter.Id).ToList();
            Assert.Equal(ids.Count, await letters.DiscardAsync(ids, default));
        });
    }

    [Fact]
    public void The_pages_of_a_list_hold_each_letter_once()
    {
        _fixture.Run(async () =>
        {
            for (var i = 0; i < 25; i++) await PutAsync("w1", i);
            var letters = Letters();

            var ids = new List<long> { 0 };
            while (await letters.ListAsync(ids[^1], 10, default) is { Letters.Count: > 0 } page)
                ids.AddRange(page.Letters.Select(letter => letter.Id));

            Assert.Equal(1 + 25, ids.Distinct().Count());
            Assert.Equal(ids.Order(), ids);
        });
    }

    [Fact]
    public void Letters_that_two_writers_made_at_the_same_moment_have_ids_of_their_own()
    {
        _fixture.Run(async () =>
        {
            foreach (var writer in (string[])["w1", "w2"]) await PutAsync(writer, 7);
            var letters = Letters();

            var both = await ListAsync(letters, 0, 10, default);
            Assert.Equal(1, await letters.DiscardAsync([both[0].Id], default));

            Assert.Equal(both[1].Id, Assert.Single(await ListAsync(letters, 0, 10, default)).Id);
        });
    }

    private async Task PutAsync(string writer, long sequence)
    {
        var client = _fixture.Broker.Connect(writer);
        var queue = _fixture.Names.DeadLetters(ShardFixture.Id);
        await client.DeclareAsync(queue, QueueUse.DeadLetters, default);
        var fields = new FragmentFields
        {
            Node = writer, Destination = ShardFixture.Id, Endpoint = "a", Sequence = sequence, Reason = "r",
        };
        var letter = FragmentMessage.Write(FragmentHeader.WithoutEntries(1), fields, [1]);
        Assert.Equal(PublishOutcome.Confirmed, await client.PublishAsync(queue, letter, default));
    }

    private static async Task<IReadOnlyList<StoredDeadLetter>> ListAsync(
        ClusterDeadLetters letters, long afterId, int countMax, CancellationToken cancel) =>
        (await letters.ListAsync(afterId, countMax, cancel)).Letters;

    private ClusterDeadLetters Letters() => new(
        _fixture.Broker.Connect("reader"), _fixture.Names, _fixture.Shards, () => [ShardFixture.Id], _fixture.Time);

    private static bool IsPoisoned(ReceivedEntry entry) => entry.Line.Contains("/2/", StringComparison.Ordinal);
}
