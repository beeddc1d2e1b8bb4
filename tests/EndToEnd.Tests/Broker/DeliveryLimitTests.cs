using System.Globalization;
using RabbitMQ.Client;
using Weir.Node.Fleet.RabbitMq;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Broker;

/// <summary>A real broker that gives up what was delivered too often, as RabbitMQ 4 does and a policy makes any
/// do.</summary>
public sealed class LimitedBrokerFixture : IAsyncLifetime
{
    public const int Limit = 20; // of RabbitMQ 4

    public BrokerFixture Broker { get; } = new();

    public async Task InitializeAsync()
    {
        await Broker.InitializeAsync();
        if (NeedsAttribute.Has(Need.RabbitMq)) await Broker.Server.LimitDeliveriesAsync(Limit);
    }

    public Task DisposeAsync() => Broker.DisposeAsync();
}

[Needs(Need.RabbitMq)]
public sealed class DeliveryLimitTests(LimitedBrokerFixture fixture) : IClassFixture<LimitedBrokerFixture>
{
    private const int Messages = 30;
    private const string Destination = "loki.write.default";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    [Provokes("broker.delivery_limit")]
    public async Task What_came_back_more_often_than_the_limit_is_put_back()
    {
        await using var client = fixture.Broker.Connect();
        var queue = fixture.Broker.NewQueue();
        await client.FillAsync(queue, Messages);

        for (var returns = 0; returns < LimitedBrokerFixture.Limit + 2; returns++)
        {
            await using var session = await client.ConsumeAsync(queue);
            await BrokerClient.ReadAsync(session, Messages);
        }

        await using var last = await client.ConsumeAsync(queue);
        var taken = await BrokerClient.TakeAsync(last, Messages);
        Assert.Equal(Enumerable.Range(0, Messages), taken.Order());
        Assert.Equal(Messages, GivenUp(client));
        Assert.Contains(client.Broker.Status.QueueFaults, fault => fault.Code == "broker.delivery_limit");
        Assert.Contains(client.Log.Lines, line => line.Contains("delivery limit", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Looking_at_dead_letters_costs_them_no_delivery()
    {
        await using var client = fixture.Broker.Connect();
        var names = new ShardNames(fixture.Broker.NewQueue());
        var letters = LettersOf(client, names);
        var queue = names.DeadLetters(Destination);
        await client.Broker.DeclareAsync(queue, QueueUse.DeadLetters, default);
        for (var i = 1; i <= Messages; i++) await client.PutAsync(queue, Letter(i));

        for (var looks = 0; looks < LimitedBrokerFixture.Limit + 4; looks++)
        {
            var listed = await letters.ListAsync(0, Messages * 2, default);
            Assert.Equal(Enumerable.Range(1, Messages), listed.Letters.Select(NumberOf).Order());
        }

        Assert.Equal(0, GivenUp(client));
        var ids = (await letters.ListAsync(0, Messages * 2, default)).Letters.Select(letter => letter.Id).ToList();
        Assert.NotNull(await letters.FindAsync(ids[^1], default));
        Assert.Equal(2, await letters.ResendAsync([ids[3], ids[^1]], default));
        var left = await letters.ListAsync(0, Messages * 2, default);
        Assert.Equal(Messages - 2, left.Letters.Count);
    }

    [Fact]
    public async Task More_dead_letters_than_are_delivered_ahead_are_all_listed()
    {
        var many = BrokerLimits.InHandMax(QueueUse.DeadLetters) * 5 + 7;
        await using var client = fixture.Broker.Connect();
        var names = new ShardNames(fixture.Broker.NewQueue());
        var queue = names.DeadLetters(Destination);
        await client.Broker.DeclareAsync(queue, QueueUse.DeadLetters, default);
        for (var i = 1; i <= many; i++) await client.PutAsync(queue, Letter(i));

        var listed = await LettersOf(client, names).ListAsync(0, many * 2, default);

        Assert.Equal(Enumerable.Range(1, many), listed.Letters.Select(NumberOf).Order());
        Assert.False(listed.HasUnread);
    }

    [Fact]
    public async Task What_a_queue_of_the_first_version_holds_is_moved_in_order()
    {
        await using var client = fixture.Broker.Connect();
        var (former, queue) = (fixture.Broker.NewQueue(), fixture.Broker.NewQueue());
        Assert.False(await client.Broker.MoveAsync(former, queue, default)); // an agent makes it later
        await DeclareAsync(client, former, FormerSettings());
        for (var i = 0; i < Messages; i++) await client.PutAsync(former, BrokerClient.Message(i));
        await client.Broker.DeclareAsync(queue, QueueUse.Shard, default);

        await client.Broker.MoveAsync(former, queue, default).AsTask().WaitAsync(Patience);
        await client.Broker.MoveAsync(fixture.Broker.NewQueue(), queue, default).AsTask().WaitAsync(Patience);

        await using var session = await client.ConsumeAsync(queue);
        Assert.Equal(Enumerable.Range(0, Messages), await BrokerClient.TakeAsync(session, Messages));
        Assert.Equal(0, (await session.InspectAsync(former, default)).Unread);
    }

    /// <summary>The broker counts none of them as soon as they are on their way to the mover.</summary>
    [Fact]
    public async Task A_move_waits_for_messages_that_take_long_to_come()
    {
        await using var client = fixture.Broker.Connect();
        for (var round = 0; round < 10; round++)
        {
            var (former, queue) = (fixture.Broker.NewQueue(), fixture.Broker.NewQueue());
            await client.FillAsync(former, messages: 2, bytes: 2 << 20);
            await client.Broker.DeclareAsync(queue, QueueUse.Shard, default);

            await client.Broker.MoveAsync(former, queue, default).AsTask().WaitAsync(Patience);

            await using var session = await client.Broker.OpenSessionAsync(default);
            Assert.Equal(2, await session.CountAsync(queue, default));
        }
    }

    [Fact]
    [Provokes("broker.queue_unsafe")]
    public async Task A_queue_that_may_lose_messages_is_named_and_one_of_another_size_is_not()
    {
        await using var client = fixture.Broker.Connect();
        var (sized, risky) = (fixture.Broker.NewQueue(), fixture.Broker.NewQueue());
        var settings = QueueSettings.Of(QueueUse.Shard, new QueueSizes { Shard = 7_000_000 }, "test.givenup");
        await DeclareAsync(client, sized, settings);
        await DeclareAsync(client, risky, FormerSettings());

        await client.Broker.DeclareAsync(sized, QueueUse.Shard, default);
        await client.Broker.DeclareAsync(risky, QueueUse.Shard, default);

        var fault = Assert.Single(client.Broker.Status.QueueFaults);
        Assert.Equal(("broker.queue_unsafe", risky), (fault.Code, fault.Subject));
        await client.PutAsync(risky, BrokerClient.Message(1)); // it is used all the same
    }

    /// <summary>As the first version declared them on RabbitMQ 3.</summary>
    private static Dictionary<string, object?> FormerSettings() => new()
    {
        ["x-queue-type"] = "quorum",
        ["x-single-active-consumer"] = true,
        ["x-overflow"] = "reject-publish",
        ["x-max-length-bytes"] = QueueSizes.ShardDefault,
    };

    private ClusterDeadLetters LettersOf(BrokerClient client, ShardNames names) =>
        new(client.Broker, names, 4, () => [Destination], TimeProvider.System);

    private static double GivenUp(BrokerClient client) =>
        client.Metrics.Counter("weir_broker_given_up_total", "").With().Value;

    private static int NumberOf(StoredDeadLetter letter) =>
        int.Parse(letter.Letter.Detail, CultureInfo.InvariantCulture);

    private static byte[] Letter(int number)
    {
        var fields = new FragmentFields
        {
            Node = "n1", Destination = Destination, Endpoint = "e", Sequence = number, Reason = "ingester_error",
            Detail = number.ToString(CultureInfo.InvariantCulture),
        };
        return FragmentMessage.Write(FragmentHeader.WithoutEntries(3), fields, [1, 2, 3]);
    }

    /// <summary>By a connection of its own, with whatever arguments.</summary>
    private async Task DeclareAsync(BrokerClient client, string queue, Dictionary<string, object?> settings)
    {
        await client.UntilAsync(status => status.IsConnected, "a connection");
        var factory = new ConnectionFactory { Uri = new Uri(fixture.Broker.Server.Url) };
        await using var connection = await factory.CreateConnectionAsync();
        await using var channel = await connection.CreateChannelAsync();
        await channel.QueueDeclareAsync(
            queue, durable: true, exclusive: false, autoDelete: false, settings);
    }
}
