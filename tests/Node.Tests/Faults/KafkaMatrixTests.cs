using Confluent.Kafka;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of <c>loki.source.kafka</c>. The library's own timers run in real time.</summary>
[Trait("Kind", "Slow")]
public sealed class KafkaMatrixTests : InputTrial
{
    private readonly IProducer<Null, string> _producer;

    public KafkaMatrixTests()
    {
        Kafka.CreateTopic("logs");
        _producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = Kafka.Brokers })
            .SetLogHandler((_, _) => { }).Build();
    }

    private MockKafka Kafka { get; } = new();

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _producer.Dispose();
        Kafka.Dispose();
    }

    [Theory]
    [InlineData(MockKafka.Fetch, ErrorCode.TopicAuthorizationFailed, "kafka.topic_denied")]
    [InlineData(MockKafka.Fetch, ErrorCode.Unknown, "kafka.request_failed")]
    [InlineData(MockKafka.Fetch, ErrorCode.NotLeaderForPartition, "source.lagging")]
    [InlineData(MockKafka.ListOffsets, ErrorCode.LeaderNotAvailable, "kafka.stalled")]
    [Provokes("kafka.request_failed", "kafka.stalled")]
    public async Task Errors_inside_responses_after_the_start(short request, ErrorCode error, string code)
    {
        await ReadAsync();
        Kafka.Refuse(request, (int)error);
        await ProduceAsync(1);
        await ExpectProblemsAsync(code);

        Kafka.Allow(request);
        await ExpectHealthyAsync();
        await UntilAsync("both lines", () => Lines.Count == 2);
    }

    [Fact]
    public async Task An_absent_broker_then_an_absent_topic_then_a_group_that_never_forms()
    {
        Kafka.Leave();
        Kafka.Refuse(MockKafka.JoinGroup, (int)ErrorCode.GroupLoadInProgress);
        await StartAsync(Source("late") + Pipeline());
        await ExpectProblemsAsync("kafka.unreachable");
        Kafka.Return();
        await ExpectProblemsAsync("kafka.topic_missing");
        Kafka.CreateTopic("late");
        await ExpectProblemsAsync("kafka.stalled");

        Kafka.Allow(MockKafka.JoinGroup);
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task A_broker_that_hangs()
    {
        await ReadAsync();
        Kafka.Delay(TimeSpan.FromMinutes(1));
        await UntilAsync("a problem", async () => await CheckAsync() == 1);
        Assert.Matches(@"\[kafka\.(stalled|unreachable)\]", Output.ToString());

        Kafka.Delay(TimeSpan.Zero);
        Kafka.Leave();
        Kafka.Return();
        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task Quiet_and_busy_topics_raise_no_alarm_but_a_slow_pipeline_does()
    {
        await ReadAsync();
        await ExpectContactAsync();
        await StayHealthyAsync(Long);
        for (var sent = 101; sent < 1000; sent += 100)
        {
            await ProduceAsync(100);
            Step = TimeSpan.FromMilliseconds(200);
            await UntilAsync("the lines", () => Lines.Count >= sent);
            Step = TimeSpan.FromSeconds(5);
            await StayHealthyAsync(Step * 2);
        }

        await ReloadAsync(Source() + Pipeline(Slow));
        EachStep = () => ProduceAsync(100);
        await ExpectProblemsAsync("source.lagging");
        StopSending();
        await ReloadAsync(Source() + Pipeline());
        await ExpectHealthyAsync();
    }

    private async Task ReadAsync()
    {
        await ProduceAsync(1);
        await StartAsync(Source() + Pipeline());
        await ExpectLineAsync("line");
        await ExpectHealthyAsync();
    }

    private async Task ProduceAsync(int lines) => await Task.WhenAll(
        Enumerable.Range(0, lines).Select(i => _producer.ProduceAsync("logs", new() { Value = $"line {i}" })));

    private string Source(string topic = "logs") => $$"""
        loki.source.kafka "s" {
          brokers         = ["{{Kafka.Brokers}}"]
          topics          = ["{{topic}}"]
          session_timeout = "1500ms"
          labels          = {job = "s"}
          {{Forward}}
        }
        """;
}
