using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

[Trait("Kind", "Slow")]
public sealed class ClientSettingsTests
{
    [Theory]
    [InlineData(84, "450560", "450560")]
    [InlineData(1024, "4194304", "1048576")]
    public void Fetches_follow_the_heap_with_sizes_that_the_library_accepts(
        long heapMebibytes, string response, string partition)
    {
        var settings = new ClientSettings(new KafkaSourceOptions(), new HeapRoom(heapMebibytes << 20));

        var properties = settings.ToProperties(commits: true);

        Assert.Equal((response, partition), (properties["fetch.max.bytes"], properties["max.partition.fetch.bytes"]));
        KafkaLibrary.Load();
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(properties).SetLogHandler((_, _) => { }).Build();
    }
}
