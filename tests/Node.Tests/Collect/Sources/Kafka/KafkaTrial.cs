using System.Collections.Concurrent;
using System.Text;
using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>A test with a broker that has the topic <c>logs</c>, and a configuration that reads from it.</summary>
public abstract class KafkaTrial : IAsyncLifetime
{
    protected const string Id = "loki.source.kafka.s";
    protected const string Group = "loki.source.kafka";

    private readonly SkippingTime _time = new();
    private BrokerDoor? _door;

    protected KafkaTrial()
    {
        Graph = new ConfiguredGraph(_time);
        Graph.Makers["loki.source.kafka"] = host => new KafkaSource(host, Positions, Variables.GetValueOrDefault);
        Kafka.CreateTopic("logs");
    }

    private protected ConfiguredGraph Graph { get; }

    protected MockKafka Kafka { get; } = new();

    protected MemoryPositions Positions { get; } = new();

    /// <summary>The environment of the source.</summary>
    protected ConcurrentDictionary<string, string> Variables { get; } = new();

    protected KafkaStatus Status => (KafkaStatus)Graph[Id].Status!;

    public Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        await Graph.DisposeAsync();
        if (_door is not null) await _door.DisposeAsync();
        Kafka.Dispose();
    }

    /// <summary>From now on the broker is reached through a door, which producers cannot pass.</summary>
    private protected BrokerDoor OpenDoor() => _door = new BrokerDoor(Kafka);

    protected void Skip(TimeSpan time) => _time.Skipped += time;

    /// <param name="body">Arguments; those that it lacks are added.</param>
    protected string Source(string body, string name = "s")
    {
        string Unless(string argument, string value) =>
            body.Contains($"{argument} ", StringComparison.Ordinal) ? "" : $"{argument} = {value}\n";
        return $"loki.source.kafka \"{name}\" {{\n" + Unless("forward_to", "[OUT]") + Unless("topics", "[\"logs\"]")
            + Unless("brokers", $"[\"{_door?.Address ?? Kafka.Brokers}\"]")
            + Unless("session_timeout", "\"1500ms\"") + body + "\n}\n";
    }

    protected Task LoadAsync(string body = "") => Graph.LoadAsync(Source(body));

    /// <summary>Writes lines to a topic, as one batch.</summary>
    protected void Produce(string topic, params string[] lines) => Produce(
        new TopicPartition(topic, 0),
        [.. lines.Select(line => new Message<byte[], byte[]> { Value = Encoding.UTF8.GetBytes(line) })]);

    protected void Produce(TopicPartition partition, params Message<byte[], byte[]>[] messages) =>
        ProduceWith(partition, messages.Any(one => one.Value?.Length > 100_000) ? CompressionType.Lz4 : null, messages);

    protected void ProduceWith(TopicPartition partition, CompressionType? codec, Message<byte[], byte[]>[] messages)
    {
        var settings = new ProducerConfig
        {
            BootstrapServers = Kafka.Brokers, MessageMaxBytes = 30_000_000, BatchSize = 30_000_000, LingerMs = 60_000,
            CompressionType = codec,
        };
        using var producer = new ProducerBuilder<byte[], byte[]>(settings).Build();
        // Messages for a topic that it does not know yet reach their partition one by one, and the flush may part them.
        using (var admin = new DependentAdminClientBuilder(producer.Handle).Build())
            admin.GetMetadata(partition.Topic, Signals.Patience);
        var sent = Array.ConvertAll(messages, message => producer.ProduceAsync(partition, message));
        Assert.Equal(0, producer.Flush(Signals.Patience));
        Task.WaitAll(sent);
    }

    /// <summary>A client as operators have one: it knows a group, and is no member.</summary>
    protected IConsumer<Ignore, Ignore> OpenGroup(string group = Group) => new ConsumerBuilder<Ignore, Ignore>(
        new ConsumerConfig { BootstrapServers = Kafka.Brokers, GroupId = group, EnableAutoCommit = false }).Build();

    protected async Task CommittedAsync(long offset, string group = Group)
    {
        using var client = OpenGroup(group);
        await Graph.UntilAsync($"the offset {offset} of {group}", () =>
            client.Committed([new TopicPartition("logs", 0)], Signals.Patience)[0].Offset == offset);
    }

    protected Task HealthAsync(HealthState state, string part) => Graph.UntilAsync(
        $"{state} with \"{part}\"",
        () => Graph[Id].Health is var health && health.State == state
            && health.Message.Contains(part, StringComparison.Ordinal));

    protected Task FaultAsync(string code, string part = "") =>
        Graph.UntilAsync($"{code} with \"{part}\"", () => Graph[Id].Health.Has(code, part));

    protected double Count(string metric, string reason) => Graph.Metrics.Counter(
        metric, "", "component_id", "reason").With(Id, reason).Value;

    /// <summary>Real time whose timestamps can jump ahead.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        public TimeSpan Skipped { get; set; }

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Skipped.TotalSeconds * TimestampFrequency);
    }
}
