using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary><c>loki.source.kafka</c> reads Kafka topics as a member of a consumer group. Each message is a
/// line.</summary>
[Component("loki.source.kafka")]
public sealed record KafkaSourceOptions : IValidated
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Bootstrap brokers, each as <c>host:port</c>. The other brokers are discovered from them.</summary>
    [Argument("brokers", Required = true)]
    public IReadOnlyList<string> Brokers { get; init; } = [];

    /// <summary>Topics to read. An entry that begins with <c>^</c> is a regular expression; new topics that match are
    /// found within 30 seconds.</summary>
    [Argument("topics", Required = true)]
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>The consumer group. Its members share the partitions. A new group begins with the oldest
    /// message.</summary>
    [Argument("group_id")]
    public string GroupId { get; init; } = "loki.source.kafka";

    /// <summary>Partition assignment strategy: <c>range</c>, <c>roundrobin</c> or <c>sticky</c>. All members must use
    /// the same one.</summary>
    [Argument("assignor")]
    public string Assignor { get; init; } = "range";

    /// <summary>How long the group waits for an unresponsive member before reassigning its partitions. Brokers allow 6s
    /// to 30m by default. Alloy has no such argument, and always uses 10s.</summary>
    [Argument("session_timeout")]
    [Range(Min = "1s", Max = "30m")]
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Has no effect: Weir negotiates the protocol version with each broker.</summary>
    [Argument("version")]
    public string Version { get; init; } = "2.2.1";

    /// <summary>Whether lines keep the timestamp of their message. Otherwise they get the time at which they are
    /// read.</summary>
    [Argument("use_incoming_timestamp")]
    public bool UseIncomingTimestamp { get; init; }

    /// <summary>Labels for every line.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Relabeling rules for each message. They can use the labels in <c>labels</c>, and
    /// <c>__meta_kafka_topic</c>, <c>__meta_kafka_partition</c>, <c>__meta_kafka_group_id</c>,
    /// <c>__meta_kafka_member_id</c>, <c>__meta_kafka_message_key</c> and <c>__meta_kafka_message_offset</c>.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>TLS and SASL.</summary>
    [Block("authentication")]
    public KafkaAuthenticationOptions Authentication { get; init; } = new();

    /// <summary>The effective group id. As in Alloy, an empty <c>group_id</c> means Promtail's default.</summary>
    internal string Group => GroupId.Length > 0 ? GroupId : "promtail";

    internal static bool IsPattern(string topic) => topic.StartsWith('^');

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Brokers.Count == 0) problems.Add("brokers", "must not be empty", "add a broker, as in [\"kafka:9092\"]");
        if (Topics.Count == 0) problems.Add("topics", "must not be empty", "add a topic, as in [\"logs\"]");
        foreach (var pattern in Topics.Where(IsPattern))
        {
            if (!GoRegex.TryCompile(pattern, out _, out var error))
                problems.Add("topics", $"\"{pattern}\" is not a valid regular expression: {error}");
        }

        if (Assignor is not ("" or "range" or "roundrobin" or "sticky"))
            problems.Add("assignor", $"\"{Assignor}\" is not supported", "use range, roundrobin or sticky");
    }

    /// <summary>Whether the options differ only in how lines are labelled, timestamped or forwarded, so that the member
    /// can stay in its group.</summary>
    internal bool JoinsLike(KafkaSourceOptions other) => OptionEquality.AreEqual(this, other with
    {
        ForwardTo = ForwardTo, Labels = Labels, RelabelRules = RelabelRules,
        UseIncomingTimestamp = UseIncomingTimestamp, Version = Version,
    });
}
