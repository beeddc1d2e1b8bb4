using System.Globalization;
using Weir.Node.Collect.Sources.Kafka.Relay;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>The librdkafka properties and the timing of a consumer group member.</summary>
internal sealed class ClientSettings(KafkaSourceOptions options, HeapRoom room)
{
    /// <summary>Maximum size of a fetch response, and of librdkafka's message queue. A small heap lowers the
    /// former. A single larger producer batch is still read.</summary>
    private const int FetchBytesMax = 4 * 1024 * 1024;

    /// <summary>The most of one partition in a fetch response, as librdkafka's default.</summary>
    private const int PartitionBytesMax = 1024 * 1024;

    /// <summary>librdkafka would skip a larger zstd batch as corrupt. Its default is 100 MB.</summary>
    private const int ResponseBytesMax = 1_000_000_000;

    /// <summary>The longest that a member waits for metadata, or for its pipeline in a rebalance.</summary>
    public static readonly TimeSpan BlockedMax = TimeSpan.FromSeconds(30);

    /// <summary>A member that does not poll for this long loses its partitions to other members.</summary>
    private static readonly TimeSpan PollIntervalMax = 2 * BlockedMax;

    /// <summary>The poll timeout, the broker's fetch wait, and the interval between offset commits.</summary>
    public TimeSpan Turn { get; } = TimeSpan.FromSeconds(Math.Min(1, options.SessionTimeout.TotalSeconds / 10));

    /// <summary>The heartbeat interval. Three heartbeats fit into the session timeout, with time to spare.</summary>
    public TimeSpan Heartbeat { get; } = TimeSpan.FromSeconds(Math.Min(3, options.SessionTimeout.TotalSeconds * 0.3));

    /// <param name="commits">Whether offsets are committed to the consumer group.</param>
    /// <exception cref="ComponentException">Credentials are missing.</exception>
    public Dictionary<string, string> ToProperties(bool commits)
    {
        var sasl = options.Authentication.UsedSasl;
        var fetchBytes = room.Fit(FetchBytesMax, MemoryCosts.FetchedByte).Value;
        var properties = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["bootstrap.servers"] = string.Join(',', options.Brokers),
            ["client.id"] = "weir",
            ["group.id"] = options.Group,
            ["partition.assignment.strategy"] =
                options.Assignor switch { "" => "range", "sticky" => "cooperative-sticky", var other => other },
            ["session.timeout.ms"] = Text(options.SessionTimeout),
            ["heartbeat.interval.ms"] = Text(Heartbeat),
            ["max.poll.interval.ms"] =
                Text(options.SessionTimeout > PollIntervalMax ? options.SessionTimeout : PollIntervalMax),
            // librdkafka commits only offsets that Weir stores explicitly, and those only cover data in the spool.
            ["enable.auto.offset.store"] = "false",
            ["enable.auto.commit"] = commits ? "true" : "false",
            ["auto.commit.interval.ms"] = Text(Turn),
            // The next three settings have the same values as in Alloy.
            ["auto.offset.reset"] = "earliest",
            ["isolation.level"] = "read_uncommitted",
            ["check.crcs"] = "true",
            ["fetch.wait.max.ms"] = Text(Turn),
            ["fetch.max.bytes"] = Text(fetchBytes),
            ["max.partition.fetch.bytes"] = Text(Math.Min(fetchBytes, PartitionBytesMax)),
            // This limits only requests, but librdkafka rejects a value above fetch.max.bytes.
            ["message.max.bytes"] = Text(fetchBytes),
            ["receive.message.max.bytes"] = Text(ResponseBytesMax),
            ["queued.min.messages"] = Text(FetchedMemory.QueuedMessagesMax),
            ["queued.max.messages.kbytes"] = Text(FetchBytesMax / 1024),
            // Fetch again 50 ms after the queue was full. The default of one second would limit throughput to one full
            // queue per second.
            ["fetch.queue.backoff.ms"] = "50",
            ["fetch.error.backoff.ms"] = Text(Turn / 4),
            // Enable end-of-partition events, which show that a partition is readable again even if it has no new
            // messages.
            ["enable.partition.eof"] = "true",
            ["enable.metrics.push"] = "false",
            ["dotnet.consumer.consume.result.fields"] = "topic,timestamp",
            // The relay adds TLS, and connects while librdkafka waits for its first response.
            ["security.protocol"] = sasl is null ? "plaintext" : "sasl_plaintext",
            ["api.version.request.timeout.ms"] = Text(BrokerRelay.ConnectTimeout + TimeSpan.FromSeconds(5)),
        };
        if (sasl is not null) AddSasl(sasl, properties);
        return properties;
    }

    private static void AddSasl(KafkaSaslOptions sasl, Dictionary<string, string> properties)
    {
        properties["sasl.mechanism"] = sasl.Mechanism.Length > 0 ? sasl.Mechanism : "PLAIN";
        if (sasl.Mechanism == KafkaSaslOptions.Bearer) return;
        // Check the credentials here and not at load time, because they often come from environment variables that
        // `weir validate` does not have.
        if (sasl is not { User.Length: > 0, Password.IsEmpty: false })
            throw new ComponentException("user or password is empty: set both in sasl_config");
        (properties["sasl.username"], properties["sasl.password"]) = (sasl.User, sasl.Password.Reveal());
    }

    private static string Text(TimeSpan time) => Text((int)time.TotalMilliseconds);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
