using Weir.Routing.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq;

public sealed class FragmentEpochsTests
{
    private readonly ShardFixture _fixture = new(shards: 1);

    [Fact]
    public void A_node_that_was_set_back_uses_its_numbers_again_and_loses_nothing()
    {
        var endpoint = new ShardEndpoint(_fixture.Time);
        WriterNode? writer = null;

        _fixture.Run(async () =>
        {
            writer = await _fixture.StartAsync("w1", endpoint);
            _fixture.Assign(writer);
            foreach (var epoch in new[] { 0L, 17L, 18L })
            {
                for (var sequence = 1; sequence <= 10; sequence++)
                    await PublishAsync(new SentFragment("host", "", sequence, 20) { Epoch = epoch });
                await _fixture.DeliveredAsync();
            }
        });

        Assert.Equal(30, endpoint.Stored.Select(entry => entry.Line).Distinct().Count());
        Assert.Equal(0, Repeated(writer!));
    }

    [Fact]
    public void What_comes_again_is_not_sent_again_and_counted()
    {
        var endpoint = new ShardEndpoint(_fixture.Time);
        WriterNode? writer = null;

        _fixture.Run(async () =>
        {
            writer = await _fixture.StartAsync("w1", endpoint);
            _fixture.Assign(writer);
            for (var copies = 0; copies < 2; copies++)
            {
                for (var sequence = 1; sequence <= 10; sequence++)
                    await PublishAsync(new SentFragment("host", "", sequence, 20) { Epoch = 17 });
                await _fixture.DeliveredAsync();
            }
        });

        Assert.Equal(10, endpoint.Stored.Count);
        Assert.Equal(10, Repeated(writer!));
    }

    [Fact]
    public void The_epoch_of_a_fragment_is_that_of_the_start_that_sealed_it()
    {
        var epochs = new FragmentEpochs([new FragmentEpoch(100, 7), new FragmentEpoch(200, 8)]);

        Assert.Equal([0, 7, 7, 8, 8], new long[] { 99, 100, 199, 200, 300 }.Select(epochs.Of));
    }

    private Task PublishAsync(SentFragment sent) => _fixture.PublishAsync(sent.Message());

    private static double Repeated(WriterNode writer) => writer.Metrics
        .Counter("weir_shard_repeated_entries_total", "", "component_id", "endpoint", "tenant", "reason")
        .With(ShardFixture.Id, "a", "", "handled").Value;
}
