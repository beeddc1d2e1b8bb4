using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>Batches that are large after decompression, on a node with a room of 16 MiB.</summary>
[Trait("Kind", "Slow")]
public sealed class KafkaMemoryTests : KafkaTrial
{
    private const int Mebibyte = 1024 * 1024;

    public KafkaMemoryTests() => Graph.Events.Memory = new SourceMemory(32 * Mebibyte);

    private HeapRoom Room => Graph.Events.Memory.Room;

    private IReadOnlyList<Fault> Faults => ((IProgressSource)Graph[Id].Component!).ReadProgress().Faults;

    [Theory]
    [InlineData(CompressionType.Gzip, 4)]
    [InlineData(CompressionType.Snappy, 11)]
    [InlineData(CompressionType.Lz4, 12)]
    [InlineData(CompressionType.Zstd, 16)]
    [Provokes("kafka.batch_too_large")]
    public async Task A_batch_that_does_not_fit_pauses_only_its_partition(CompressionType codec, short version)
    {
        Kafka.LimitVersion(MockKafka.Fetch, version);
        Kafka.CreateTopic("other");
        Produce("logs", "before");
        ProduceLarge(codec, mebibytes: 20);
        Produce("logs", "after");

        await LoadAsync("topics = [\"logs\", \"other\"]");

        var fault = await RefusalAsync();
        Assert.Equal(("logs [[0]]", "1", "21"), (fault.Subject, fault["offset"], fault["next"]));
        Assert.InRange(long.Parse(fault["size"], CultureInfo.InvariantCulture), 30 * Mebibyte, 33 * Mebibyte);
        Assert.Equal($"{128 * Mebibyte}", fault["memory"]);
        Produce("other", "beside");
        Assert.Equal(["before", "beside"], await Graph.Receiver.LinesAsync(2));
        await CommittedAsync(1);
        Assert.True(Count("weir_source_kafka_errors_total", "too_large") > 0);
    }

    [Fact]
    public async Task Each_topic_s_remedy_has_the_end_of_its_own_batch()
    {
        Kafka.CreateTopic("other");
        ProduceLarge(CompressionType.Zstd, mebibytes: 12);
        ProduceLarge(CompressionType.Zstd, mebibytes: 20, new TopicPartition("other", 0));

        await LoadAsync("topics = [\"logs\", \"other\"]");

        await Graph.UntilAsync("two refusals", () => Faults.Count == 2);
        Assert.Equal(["logs 12", "other 20"], Faults.Select(fault => $"{fault["topic"]} {fault["next"]}").Order());
    }

    [Fact]
    public async Task A_refused_batch_is_read_whole_when_memory_has_become_free()
    {
        Room.Keep(10 * Mebibyte);
        Produce("logs", "before");
        ProduceLarge(CompressionType.Gzip, mebibytes: 8);
        await LoadAsync();
        await RefusalAsync();

        var source = (IProgressSource)Graph[Id].Component!;
        var contact = source.ReadProgress().LastContact;
        Skip(TimeSpan.FromSeconds(10));
        await Graph.UntilAsync("the partition's end", () => source.ReadProgress().LastContact != contact);
        Assert.Empty(source.ReadProgress().Unread); // it would be reported as a slow pipeline
        Room.Free(10 * Mebibyte);
        Skip(TimeSpan.FromMinutes(1));

        await CommittedAsync(9);
        Assert.Equal([6, .. Enumerable.Repeat(Mebibyte, 8)], Graph.Receiver.Lines.Select(line => line.Length));
        Assert.Empty(Faults);
    }

    [Fact]
    public async Task The_offset_in_the_remedy_skips_only_the_refused_batch()
    {
        Produce("logs", "before");
        ProduceLarge(CompressionType.Gzip, mebibytes: 20);
        Produce("logs", "after");
        await LoadAsync();
        var next = long.Parse((await RefusalAsync())["next"], CultureInfo.InvariantCulture);

        // The mock broker accepts an operator's commit only for a group that has never had a member.
        using (var group = OpenGroup("moved")) group.Commit([new TopicPartitionOffset("logs", 0, next)]);
        await LoadAsync("group_id = \"moved\"");

        Assert.Equal(["before", "after"], await Graph.Receiver.LinesAsync(2));
        Assert.Empty(Faults);
    }

    [Fact]
    public async Task A_backlog_of_batches_that_fit_only_in_turn_arrives_whole_and_frees_its_memory()
    {
        const int partitions = 3;
        Kafka.CreateTopic("wide", partitions);
        for (var partition = 0; partition < partitions; partition++)
        {
            for (var batch = 0; batch < 2; batch++)
                ProduceLarge(CompressionType.Zstd, mebibytes: 7, new TopicPartition("wide", partition), $"{batch}");
        }

        await LoadAsync("topics = [\"wide\"]");

        var lines = await Graph.Receiver.LinesAsync(partitions * 2 * 7);
        Assert.Equal(lines.Count, lines.Distinct().Count());
        Assert.Equal(0, Count("weir_source_kafka_errors_total", "too_large"));
        await Graph.UntilAsync("free memory", () => Room.KeptBytes == 0);
    }

    private async Task<Fault> RefusalAsync()
    {
        await Graph.UntilAsync("a refusal", () => Faults.Count > 0);
        var fault = Assert.Single(Faults);
        Assert.Equal("kafka.batch_too_large", fault.Code);
        return fault;
    }

    /// <summary>Writes one batch of different messages of 1 MiB each.</summary>
    private void ProduceLarge(CompressionType codec, int mebibytes, TopicPartition? partition = null, string name = "")
    {
        partition ??= new TopicPartition("logs", 0);
        var lines = Enumerable.Range(0, mebibytes).Select(i => $"{partition} {name} {i}".PadRight(Mebibyte, 'x'));
        ProduceWith(
            partition, codec,
            [.. lines.Select(line => new Message<byte[], byte[]> { Value = Encoding.UTF8.GetBytes(line) })]);
    }
}
