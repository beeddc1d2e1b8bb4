using Confluent.Kafka;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Lists the brokers' topics, and selects those that the options name or match.</summary>
/// <remarks>librdkafka could match patterns itself, but not in Go's syntax. A response also shows that the brokers have
/// recovered from a failure.</remarks>
/// <param name="timeoutMin">The initial timeout. A request blocks the member and delays a stop, so the timeout grows
/// only for a broker that is connected but slow.</param>
internal sealed class TopicChoice(
    KafkaSourceOptions options, KafkaHealth health, TimeProvider time, TimeSpan timeoutMin)
{
    private const int TimeoutGrowth = 4;

    /// <summary>The interval between topic refreshes, as in Alloy.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    private readonly (string Text, GoRegex? Pattern)[] _wanted =
    [
        .. options.Topics.Select(topic => (topic, KafkaSourceOptions.IsPattern(topic) ? GoRegex.Compile(topic) : null)),
    ];

    private string[] _topics = [];
    private TimeSpan? _longerTimeout;
    private long? _lookedAt;
    private bool _mayChange = true;

    /// <summary>Whether the topics should be listed again. Without patterns, periodic listing stops once all topics
    /// exist.</summary>
    public bool IsDue => _lookedAt is not { } at || health.DoubtsBrokers || health.IsCutOff
        || (_mayChange && time.GetElapsedTime(at) >= LookInterval);

    /// <summary>Forces a new listing, because a topic has disappeared.</summary>
    public void Doubt() => _lookedAt = null;

    /// <returns>The topics to read. Null if they are unchanged, or no broker responds.</returns>
    public List<TopicMetadata>? FindChange(IClient client)
    {
        if (ListTopics(client) is not { } existing) return null;
        _lookedAt = time.GetTimestamp();
        var found = existing.FindAll(topic => _wanted.Any(one => Fits(one, topic.Topic)));
        string[] topics = [.. found.Select(topic => topic.Topic).Order(StringComparer.Ordinal)];
        string[] missing = [.. _wanted.Where(one => !topics.Any(topic => Fits(one, topic))).Select(one => one.Text)];
        _mayChange = missing.Length > 0 || _wanted.Any(one => one.Pattern is not null);
        health.SeeBrokers(missing);
        if (topics.SequenceEqual(_topics)) return null;
        _topics = topics;
        health.Tell($"joining group {options.Group}");
        health.Subscribe(hasTopics: topics.Length > 0);
        return found;
    }

    private static bool Fits((string Text, GoRegex? Pattern) wanted, string topic) =>
        wanted.Pattern?.IsMatch(topic) ?? wanted.Text == topic;

    /// <returns>Null if no broker responds.</returns>
    private List<TopicMetadata>? ListTopics(IClient client)
    {
        var timeout = _longerTimeout ?? timeoutMin;
        try
        {
            return TopicListing.Request(client, timeout);
        }
        catch (KafkaException silent)
        {
            var isSlow = silent.Error.Code == ErrorCode.Local_TimedOut;
            if (!isSlow || _longerTimeout is not null || health.DoubtsBrokers) health.MissBrokers(silent.Error);
            _longerTimeout = isSlow
                ? TimeSpan.FromTicks(Math.Min(timeout.Ticks * TimeoutGrowth, ClientSettings.BlockedMax.Ticks)) : null;
            return null;
        }
    }
}
