using System.Text;
using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary><c>loki.source.kafka</c> from its text to lines and offsets.</summary>
[Trait("Kind", "Slow")]
public sealed class KafkaSourceTests : KafkaTrial
{
    /// <summary>For tests that a rebalance would spoil: a slow machine must not cause one.</summary>
    private const string LongSession = "session_timeout = \"6s\"\n";

    private static readonly SourceKey Key = new(Id, $"{Group}/logs/0");

    [Fact]
    public async Task Rules_see_where_a_message_is_from_and_the_group_gets_its_offset()
    {
        Produce(new TopicPartition("logs", 0),
            new() { Key = "k"u8.ToArray(), Value = "one"u8.ToArray(), Timestamp = new(5000, TimestampType.CreateTime) },
            new() { Value = "two"u8.ToArray() });

        await Graph.LoadAsync($$"""
            loki.source.kafka "s" {
              forward_to             = [OUT]
              brokers                = ["{{Kafka.Brokers}}"]
              topics                 = ["logs"]
              group_id               = "readers"
              session_timeout        = "1500ms"
              labels                 = {job = "shop"}
              use_incoming_timestamp = true
              relabel_rules          = loki.relabel.all.rules
            }
            loki.relabel "all" {
              forward_to = []
              rule {
                action = "labelmap"
                regex  = "__meta_kafka_(.+)"
              }
            }
            """);

        Assert.Collection(
            await Graph.EntriesAsync(2),
            first => Assert.Matches(Shown("one", "k", 0), first),
            second => Assert.Matches(Shown("two", "none", 1), second));
        Assert.Equal(5_000_000_000, Graph.Receiver.Entries[0].Timestamp);
        await CommittedAsync(2, "readers");
        await Graph.UntilAsync("the status", () => Status.Partitions is [("logs", 0, 2, 2)]);
        await Graph.MetricsAsync("weir_source_kafka_messages_total=2", "weir_source_kafka_partitions=1");

        static string Shown(string line, string key, int offset) => $@"^{line} \{{group_id=readers, job=shop, "
            + $@"member_id=\w+, message_key={key}, message_offset={offset}, partition=0, topic=logs\}}$";
    }

    [Fact]
    public async Task Rules_drop_by_key_and_change_without_a_rebalance_and_each_line_has_a_time_of_its_own()
    {
        Message<byte[], byte[]> Of(string key) => new()
        {
            Key = Encoding.UTF8.GetBytes(key), Value = "same"u8.ToArray(), Timestamp = new(5, TimestampType.CreateTime),
        };
        Produce(new TopicPartition("logs", 0), Of("a"), Of("noise"), Of("a"), Of("noise"));

        await Graph.LoadAsync(Source(LongSession + "relabel_rules = loki.relabel.quiet.rules") + """
            loki.relabel "quiet" {
              forward_to = []
              rule {
                source_labels = ["__meta_kafka_message_key"]
                regex         = "noise"
                action        = "drop"
              }
            }
            """);

        await CommittedAsync(4);
        Assert.Equal([$"same {{job={Id}}}", $"same {{job={Id}}}"], await Graph.EntriesAsync(2));
        Assert.Equal(2, Count("weir_source_kafka_dropped_messages_total", "relabel"));
        Assert.InRange(Graph.Receiver.Entries[0].Timestamp, 5_000_001, Graph.Receiver.Entries[1].Timestamp - 1);

        Kafka.Refuse(MockKafka.JoinGroup, (int)ErrorCode.GroupAuthorizationFailed);
        await LoadAsync(LongSession + "relabel_rules = RULES(__meta_kafka_message_key)");
        Produce(new TopicPartition("logs", 0), Of("noise"), Of("b"));

        Assert.Equal(["same {copy=noise}", "same {copy=b}"], (await Graph.EntriesAsync(4))[2..]);
    }

    [Fact]
    [Provokes("kafka.topic_missing")]
    public async Task Topics_that_match_a_pattern_of_Go_or_come_later_are_read()
    {
        foreach (var topic in new[] { "App-1", "app-x" }) Kafka.CreateTopic(topic);
        foreach (var topic in new[] { "App-1", "app-x", "logs" }) Produce(topic, topic);

        await LoadAsync("""topics = [`^(?i)app-\d+$`, "late"]""");

        Assert.Equal(["App-1"], await Graph.Receiver.LinesAsync(1));
        await FaultAsync("kafka.topic_missing", "late");
        Assert.Equal(1, Count("weir_source_kafka_errors_total", "topic"));

        foreach (var topic in new[] { "app-2", "late" }) Kafka.CreateTopic(topic);
        foreach (var topic in new[] { "app-2", "late" }) Produce(topic, topic);
        Skip(TimeSpan.FromSeconds(30));

        Assert.Equal(["App-1", "app-2", "late"], (await Graph.Receiver.LinesAsync(3)).Order(StringComparer.Ordinal));
        await HealthAsync(HealthState.Healthy, "reading 3 partitions");
    }

    [Theory]
    [InlineData("", "range", 1500)]
    [InlineData("assignor = \"roundrobin\"\nsession_timeout = \"1700ms\"", "roundrobin", 1700)]
    [InlineData("assignor = \"sticky\"", "cooperative-sticky", 1500)]
    public async Task The_group_is_told_the_assignor_and_the_timeout(string arguments, string assignor, int timeout)
    {
        Produce("logs", "one");
        var door = OpenDoor();

        await LoadAsync(arguments);

        await Graph.EntriesAsync();
        var join = Encoding.Latin1.GetString(door.Joins.First());
        Assert.Contains(assignor, join, StringComparison.Ordinal);
        Assert.Contains($"{Group}\0\0{(char)(timeout >> 8)}{(char)(timeout & 255)}", join, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_offset_stays_before_a_line_that_a_stage_holds_and_a_stop_leaves_all_to_the_group()
    {
        const string Stages = """
            loki.process "joined" {
              forward_to = [OUT]
              stage.multiline {
                firstline     = "^first"
                max_wait_time = "1h"
              }
            }
            """;
        Produce("logs", "first", "more", "first again");

        await Graph.LoadAsync(Source(LongSession + "forward_to = [loki.process.joined.receiver]") + Stages);

        await CommittedAsync(2);
        Assert.Equal(["first\nmore"], Graph.Receiver.Lines);
        Assert.Equal(2, Positions.Find(Key)!.Offset);

        await Graph.LoadAsync(Stages);

        await CommittedAsync(3);
        Assert.Equal(["first\nmore", "first again"], Graph.Receiver.Lines);
        await Graph.UntilAsync("no position", () => Positions.Find(Key) is null);
    }

    [Theory]
    [InlineData(3, "-1", -1, "3")] // killed before the first commit
    [InlineData(3, "1", 2, "3")] // killed before the last one
    [InlineData(2, "1", 4, "4")] // another member has read on
    [InlineData(4, "3", 1, "1")] // an operator has set the group back
    [InlineData(4, "3", -1, "0")] // the topic is a new one
    [InlineData(3, "-1 99999999999999 -1", -1, "3")] // no commit yet, and the messages are those that were read
    [InlineData(3, "-1 5000 -1", -1, "0")] // they are newer: the topic was recreated
    [InlineData(9, "-1 99999999999999 -1", -1, "0")] // it was recreated with old timestamps, and is shorter
    [InlineData(3, "-1 99999999999999 1000", 1000, "3")] // killed between an offset reset and its commit
    public async Task Reading_begins_at_the_stored_position_where_the_group_only_lags(
        long stored, string known, long committed, string first)
    {
        Produce("logs", "0", "1", "2", "3", "4");
        Positions.Put(new SourcePosition(Key, stored, known));
        using (var group = OpenGroup())
            if (committed >= 0) group.Commit([new TopicPartitionOffset("logs", 0, committed)]);

        await LoadAsync();

        Assert.Equal(first, (await Graph.Receiver.LinesAsync(1))[0]);
    }

    [Fact]
    public async Task A_group_that_lags_gets_the_stored_position_although_no_message_comes()
    {
        Produce("logs", "0", "1");
        Positions.Put(new PartitionPlace(PartitionPlace.None, long.MaxValue).ToPosition(Key, 2));

        await LoadAsync();

        await CommittedAsync(2);
        Assert.Empty(Graph.Receiver.Lines);
    }

    [Theory]
    [InlineData("brokers = []", "brokers: must not be empty")]
    [InlineData("topics = []", "topics: must not be empty")]
    [InlineData("topics = [\"^(\"]", "\"^(\" is not a valid regular expression")]
    [InlineData("assignor = \"fair\"", "use range, roundrobin or sticky")]
    [InlineData("authentication { type = \"tls\" }", "use none, ssl or sasl")]
    [InlineData("authentication {\nsasl_config { mechanism = \"GSSAPI\" }\n}", "use PLAIN, SCRAM-SHA-256")]
    [InlineData("authentication {\nsasl_config { mechanism = \"OAUTHBEARER\" }\n}", "requires an oauth_config")]
    [InlineData("authentication {\nsasl_config {\noauth_config {\ntoken_provider = \"aws\"\nscopes = [\"a\"]\n}\n}\n}",
        "use azure")]
    public async Task Mistakes_are_refused_at_load(string arguments, string message) =>
        Assert.Contains(message, await Graph.TryLoadAsync(Source(arguments)), StringComparison.Ordinal);
}
