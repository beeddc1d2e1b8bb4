using Confluent.Kafka;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Sources.Kafka;

/// <summary>Asks the brokers which topics there are, and chooses those that the options name.</summary>
/// <remarks>The library could match patterns itself, but not in Go's syntax. An answer also shows that the brokers are
/// back after a failure.</remarks>
/// <param name="timeoutMin">A request blocks the member, and a stop. So the timeout grows only for a broker that is
/// connected and slow.</param>
internal sealed class TopicChoice(
    KafkaSourceOptions options, KafkaHealth health, TimeProvider time, TimeSpan timeoutMin)
{
    private const int TimeoutGrowth = 4;

    /// <summary>As in Alloy.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    private readonly (string Text, GoRegex? Pattern)[] _wanted =
    [
        .. options.Topics.Select(topic => (topic, KafkaSourceOptions.IsPattern(topic) ? GoRegex.Compile(topic) : null)),
    ];

    private string[] _topics = [];
    private TimeSpan? _longerTimeout;
    private long? _lookedAt;
    private bool _mayChange = true;

    /// <summary>Without patterns, nobody is asked again once all topics are there.</summary>
    public bool IsDue => _lookedAt is not { } at || health.DoubtsBrokers || health.IsCutOff
        || (_mayChange && time.GetElapsedTime(at) >= LookInterval);

    /// <summary>A topic is gone.</summary>
    public void Doubt() => _lookedAt = null;

    /// <returns>The topics to read; null: the same as before, or no broker answers.</returns>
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

    /// <returns>Null: no broker answers.</returns>
    private List<TopicMetadata>? ListTopics(IClient client)
    {
        var timeout = _longerTimeout ?? timeoutMin;
        // Not kept: it has a thread that wakes ten times a second.
        using var admin = new DependentAdminClientBuilder(client.Handle).Build();
        try
        {
            return admin.GetMetadata(timeout).Topics;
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
