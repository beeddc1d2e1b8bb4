using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Protocol.Batches;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>Offsets advance behind a slow pipeline, with a slow broker, and after an offset reset.</summary>
[Trait("Kind", "Slow")]
public sealed class KafkaProgressTests : KafkaTrial
{
    [Fact]
    public async Task A_member_polls_and_commits_while_its_pipeline_blocks()
    {
        Produce("logs", Numbers(200));

        await LoadLimitedAsync("rate = 0.001\nburst = 32");

        // Only a poll brings the answer to a commit.
        await Graph.UntilAsync("a commit", () => Status.Partitions is [(_, _, _, 32)]);
        var (_, _, next, _) = Status.Partitions[0];
        Assert.InRange(next, 33, 97); // two windows, and the message that paused the partition
    }

    [Fact]
    public async Task A_paused_partition_resumes_at_its_next_message()
    {
        Produce("logs", Numbers(50));

        await LoadLimitedAsync("rate = 25\nburst = 1");

        await CommittedAsync(50);
        Assert.Equal(Numbers(50), Graph.Receiver.Lines);
    }

    [Theory]
    [InlineData(0.1, 1, 1)]
    [InlineData(50, 25, 50)]
    [InlineData(1e6, 4096, 4096)]
    public void The_window_follows_the_rate_of_the_pipeline(double rate, int least, int most)
    {
        var window = new ReadWindow(TimeSpan.FromSeconds(1));

        for (var turn = 0; turn < 10; turn++)
            window.Adjust(window.Messages, TimeSpan.FromSeconds(window.Messages / rate));

        Assert.InRange(window.Messages, least, most);
    }

    [Fact]
    public async Task The_spool_records_a_commit_so_that_a_recreated_topic_is_read_from_its_start()
    {
        var key = new SourceKey(Id, $"{Group}/logs/0");
        Produce("logs", Numbers(3));

        await LoadAsync("session_timeout = \"6s\"");

        await Graph.UntilAsync("the commit in the spool", () => Positions.Find(key)?.Context == "3");
        Assert.Null(PartitionPlace.FindAhead(Positions.Find(key)!, PartitionPlace.None));
    }

    [Fact]
    public async Task A_lower_offset_is_committed_after_a_reset()
    {
        Produce("logs", Numbers(5));
        // The library itself commits this position, which lies beyond the end of the partition.
        Positions.Put(new PartitionPlace(0).ToPosition(new SourceKey(Id, $"{Group}/logs/0"), 1000));
        using (var group = OpenGroup()) group.Commit([new TopicPartitionOffset("logs", 0, 0)]);
        Kafka.Refuse(MockKafka.Fetch, (int)ErrorCode.TopicAuthorizationFailed);
        await LoadAsync("session_timeout = \"6s\"");
        await Graph.UntilAsync("a commit", () => Status.Partitions is [(_, _, _, 1000)]);

        Kafka.Allow(MockKafka.Fetch);

        await CommittedAsync(5);
        Assert.Equal(Numbers(5), Graph.Receiver.Lines);
    }

    [Fact]
    public async Task Metadata_may_take_longer_than_a_heartbeat()
    {
        Produce("logs", "one");
        Kafka.CreateTopic("unread");
        OpenDoor().MetadataDelay = TimeSpan.FromMilliseconds(600);

        await LoadAsync();

        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
    }

    private static string[] Numbers(int count) => [.. Enumerable.Range(0, count).Select(number => $"{number}")];

    private Task LoadLimitedAsync(string limit) => Graph.LoadAsync(
        Source("session_timeout = \"3s\"\nforward_to = [loki.process.slow.receiver]")
        + $"loki.process \"slow\" {{\nforward_to = [OUT]\nstage.limit {{\n{limit}\n}}\n}}\n");
}
