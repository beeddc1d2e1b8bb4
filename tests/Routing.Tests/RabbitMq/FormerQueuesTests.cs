using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq;

/// <summary>What nodes of the first version left in queues of their own names.</summary>
public sealed class FormerQueuesTests
{
    private const string Parking = "0123456789abcdef";

    private readonly ShardFixture _fixture = new(shards: 1);

    [Fact]
    public void Fragments_parked_lanes_and_dead_letters_of_the_first_version_are_taken_over_in_order()
    {
        var endpoint = new ShardEndpoint(_fixture.Time);
        var names = _fixture.Names;
        var agent = _fixture.Broker.Connect("agent of the first version");
        IReadOnlyList<StoredDeadLetter> letters = [];
        async Task PutAsync(string queue, byte[] message)
        {
            await agent.DeclareAsync(names.FormerOf(queue), QueueUse.Shard, default);
            await agent.PublishAsync(names.FormerOf(queue), message, default);
        }

        _fixture.Run(async () =>
        {
            var (shard, index) = (names.Shard(ShardFixture.Id, 0), names.ParkedIndex(ShardFixture.Id, 0));
            await PutAsync(index, Note());
            for (var i = 1; i <= 5; i++)
                await PutAsync(names.Parked(ShardFixture.Id, 0, "a", ""), Message(i, fields => fields with
                {
                    Parking = Parking,
                }));
            for (var i = 6; i <= 10; i++) await PutAsync(shard, Message(i, fields => fields));
            await PutAsync(names.DeadLetters(ShardFixture.Id), Letter());
            _fixture.Assign(await _fixture.StartAsync("w1", endpoint));
            await _fixture.DeliveredAsync();

            var reader = new ClusterDeadLetters(
                _fixture.Broker.Connect("reader"), names, 1, () => [ShardFixture.Id], _fixture.Time);
            letters = (await reader.ListAsync(0, 10, default)).Letters;
        });

        _fixture.AssertDelivered(endpoint);
        Assert.Equal("r", Assert.Single(letters).Letter.Reason);
    }

    private byte[] Message(int sequence, Func<FragmentFields, FragmentFields> change)
    {
        var sent = new SentFragment("host", "", sequence, 20);
        _fixture.Sent.Add(sent);
        Assert.True(FragmentMessage.TryRead(sent.Message(), out var message, out _));
        return FragmentMessage.Write(message.Header, change(message.Fields), message.Payload.Span);
    }

    private static byte[] Note() => FragmentMessage.Write(
        FragmentHeader.WithoutEntries(0),
        new FragmentFields
        {
            Node = "former", Destination = ShardFixture.Id, Endpoint = "a", Parking = Parking, Sequence = 0,
        },
        default);

    private static byte[] Letter() => FragmentMessage.Write(
        FragmentHeader.WithoutEntries(1),
        new FragmentFields
        {
            Node = "former", Destination = ShardFixture.Id, Endpoint = "a", Sequence = 7, Reason = "r",
        },
        [1]);
}
