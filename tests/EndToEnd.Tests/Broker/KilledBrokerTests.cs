using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Broker;

/// <summary>A broker that is killed and comes back: what it confirmed is there.</summary>
[Collection(BrokerCollection.Name)]
[Needs(Need.RabbitMq)]
public sealed class KilledBrokerTests(BrokerFixture fixture)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Nothing_confirmed_is_lost_when_the_broker_is_killed()
    {
        const int AtLeast = 100;
        await using var client = fixture.Connect(isToBeKilled: true);
        var queue = fixture.NewQueue();
        await client.Broker.DeclareAsync(queue, QueueUse.Shard, default);
        await using var session = await client.ConsumeAsync(queue);
        var confirmed = new List<int>();
        var publishing = PublishAsync(client, queue, confirmed, AtLeast);

        await publishing.WaitAsync(Patience);
        await Assert.ThrowsAsync<BrokerSessionLostException>(async () =>
        {
            while (true) await session.ReadAsync(default).AsTask().WaitAsync(Patience);
        });
        Assert.Equal(PublishOutcome.NotSent,
            await client.Broker.PublishAsync(queue, BrokerClient.Message(-1), default).WaitAsync(Patience));
        Assert.False(client.Broker.Status.IsConnected);
        await fixture.Server.ReturnAsync();
        await client.UntilAsync(status => status.IsConnected, "a connection");
        await using var next = await client.ConsumeAsync(queue);
        var read = new List<int>();
        while (!confirmed.All(read.Contains))
            read.AddRange(await BrokerClient.TakeAsync(next, 1));

        Assert.True(confirmed.Count >= AtLeast);
        Assert.Equal(read.Order(), read);
    }

    /// <summary>RabbitMQ 3.10 loses such a queue mostly, others may keep it.</summary>
    [Fact]
    public async Task A_queue_that_a_killed_broker_lost_is_known_by_that_and_works_once_it_is_made_again()
    {
        await using var client = fixture.Connect();
        var queue = fixture.NewQueue();
        await client.Broker.DeclareAsync(queue, QueueUse.Parked, default);
        await fixture.Server.KillAsync();
        await fixture.Server.ReturnAsync();
        await client.UntilAsync(status => status.IsConnected, "a connection");

        await client.Broker.DeclareAsync(queue, QueueUse.Parked, default);
        if (!await client.Broker.HasLeaderAsync(queue, default))
        {
            Assert.Contains(client.Broker.Status.QueueFaults, fault => fault.Subject == queue);
            await using (var session = await client.Broker.OpenSessionAsync(default))
                await session.DeleteAsync(queue, default);
            await client.Broker.DeclareAsync(queue, QueueUse.Parked, default);
        }

        Assert.True(await client.Broker.HasLeaderAsync(queue, default));
        await client.PutAsync(queue, BrokerClient.Message(1));
        await using var next = await client.ConsumeAsync(queue);
        Assert.Equal([1], await BrokerClient.TakeAsync(next, 1)); // and no mark
    }

    /// <summary>One message on its way at a time; the broker is killed under it.</summary>
    private async Task PublishAsync(
        BrokerClient client, string queue, List<int> confirmed, int killAfter)
    {
        Task killed = Task.CompletedTask;
        for (var number = 0; ; number++)
        {
            if (number == killAfter) killed = fixture.Server.KillAsync();
            var outcome = await client.Broker.PublishAsync(queue, BrokerClient.Message(number, 1000), default);
            if (outcome != PublishOutcome.Confirmed) break;
            confirmed.Add(number);
        }

        await killed;
    }
}
