using System.Text;
using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>What goes wrong for <c>loki.source.kafka</c> is named and counted, and stops nothing else.</summary>
[Trait("Kind", "Slow")]
public sealed class KafkaTroubleTests : KafkaTrial
{
    private const string Errors = "weir_source_kafka_errors_total";
    private const string Changed = "weir_source_kafka_changed_messages_total";

    [Fact]
    [Provokes("kafka.unreachable")]
    public async Task A_broker_that_is_away_at_the_start_or_later_is_named_and_waited_for()
    {
        Produce("logs", "one");
        Kafka.Leave();

        await LoadAsync();

        await FaultAsync("kafka.unreachable", Kafka.Brokers);
        await Graph.UntilAsync("a count", () => Count(Errors, "unreachable") > 0);
        Kafka.Return();
        await CommittedAsync(1);

        Kafka.Leave();
        await FaultAsync("kafka.unreachable");
        Kafka.Return();
        await HealthAsync(HealthState.Healthy, "reading 1 partition");
        Produce("logs", "two");
        Assert.Equal(["one", "two"], await Graph.Receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData(MockKafka.Fetch, ErrorCode.TopicAuthorizationFailed, "rights", "kafka.topic_denied")]
    [InlineData(MockKafka.JoinGroup, ErrorCode.GroupAuthorizationFailed, "rights", "kafka.group_denied")]
    [InlineData(MockKafka.OffsetCommit, ErrorCode.GroupAuthorizationFailed, "rights", "kafka.group_denied")]
    [InlineData(MockKafka.JoinGroup, ErrorCode.InconsistentGroupProtocol, "group", "kafka.assignor_mismatch")]
    [InlineData(MockKafka.JoinGroup, ErrorCode.InvalidSessionTimeout, "group", "kafka.session_timeout_rejected")]
    [Provokes("kafka.topic_denied", "kafka.group_denied", "kafka.assignor_mismatch", "kafka.session_timeout_rejected")]
    public async Task A_refusal_is_named_until_it_is_over(short request, ErrorCode error, string reason, string code)
    {
        Produce("logs", "one");
        Kafka.Refuse(request, (int)error);

        await LoadAsync();

        await FaultAsync(code);
        Assert.True(Count(Errors, reason) > 0);
        Kafka.Allow(request);
        await HealthAsync(HealthState.Healthy, "reading 1 partition");
        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Provokes("kafka.offset_reset")]
    public async Task Messages_that_Kafka_removed_before_they_were_read_are_reported(bool isCommitted)
    {
        foreach (var line in new[] { "0", "1", "2" }) Produce("logs", line);
        using var group = OpenGroup();
        if (isCommitted) group.Commit([new TopicPartitionOffset("logs", 0, 1)]);
        else Positions.Put(new PartitionPlace(PartitionPlace.None, 1).ToPosition(new(Id, $"{Group}/logs/0"), 1));
        Kafka.RemoveBefore("logs", 2);

        await LoadAsync();

        Assert.Equal(["2"], await Graph.Receiver.LinesAsync(1));
        await Graph.Log.SeenAsync("kafka.offset_reset");
        var source = (IProgressSource)Graph[Id].Component!;
        Assert.Equal("kafka.offset_reset", Assert.Single(source.ReadProgress().Faults).Code);
        Skip(TimeSpan.FromHours(1));
        Assert.Empty(source.ReadProgress().Faults);
        Assert.True(Count(Errors, "offset_reset") > 0);
    }

    [Fact]
    public async Task A_message_that_is_too_long_or_no_text_becomes_a_line_as_far_as_it_can()
    {
        var longest = new string('x', MessageLines.LineBytesMax - 1);
        Produce(new TopicPartition("logs", 0),
            new() { Value = Encoding.UTF8.GetBytes(longest + "é") }, new() { Value = [(byte)'a', 0xff] },
            new() { Value = null! }, new() { Value = "last"u8.ToArray() });

        await LoadAsync();

        Assert.Equal([longest, "a\ufffd", "", "last"], await Graph.Receiver.LinesAsync(4));
        Assert.Equal((1, 1), (Count(Changed, "too_long"), Count(Changed, "invalid_utf8")));
        Assert.EndsWith(
            "topic=logs partition=0 offset=0",
            await Graph.Log.SeenAsync("is truncated at 4 MiB"), StringComparison.Ordinal);
        Assert.EndsWith("offset=1", await Graph.Log.SeenAsync("has invalid UTF-8"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Any_bytes_become_the_line_that_dotnet_reads_in_them()
    {
        var random = new Random(25);
        byte[] Bytes() => random.GetItems<byte>([0, 10, 65, 0x80, 0xbf, 0xc3, 0xe2, 0xed, 0xf0, 0xff], random.Next(9));
        Message<byte[], byte[]>[] messages =
            [.. Enumerable.Range(0, 2000).Select(_ => new Message<byte[], byte[]> { Key = Bytes(), Value = Bytes() })];
        Produce(new TopicPartition("logs", 0), messages);

        await LoadAsync("relabel_rules = RULES(__meta_kafka_message_key)");

        Assert.Equal(
            messages.Select(message => Encoding.UTF8.GetString(message.Value)),
            await Graph.Receiver.LinesAsync(messages.Length));
    }

    [Theory]
    [InlineData(1, "before damaged beside after", 0)]
    [InlineData(int.MaxValue, "before after", 2)]
    public async Task A_damaged_batch_is_fetched_again_and_then_passed_over(int times, string lines, int dropped)
    {
        Produce("logs", "before");
        Produce("logs", "damaged", "beside");
        Produce("logs", "after");
        OpenDoor().Damage = answer =>
        {
            if (answer.AsSpan().IndexOf("damaged"u8) is >= 0 and var at && times-- > 0) answer[at] = 0;
        };

        await LoadAsync();

        await Graph.UntilAsync("the last line", () => Graph.Receiver.Lines.Contains("after"));
        Assert.Equal(lines, string.Join(' ', Graph.Receiver.Lines));
        Assert.Equal(dropped, Count("weir_source_kafka_dropped_messages_total", "malformed"));
        Assert.Equal(dropped,
            Graph.Log.Lines.Count(line => line.Contains("skipped a corrupt message", StringComparison.Ordinal)));
    }
}
