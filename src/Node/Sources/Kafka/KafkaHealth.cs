using Confluent.Kafka;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Kafka;

/// <summary>Makes a cause and a remedy of each error of the library, counts it, and tells the component's health.
/// </summary>
/// <remarks>The library never says that an error is over. So each holds until what failed is seen to work. Only the
/// loop of the member uses it, except for <see cref="Note"/>.</remarks>
internal sealed class KafkaHealth(KafkaContext context, KafkaSourceOptions options)
{
    // What can fail beside a topic. No topic has a space in its name.
    private const string Brokers = " brokers";
    private const string Group = " group";

    private const string Unreachable = "unreachable";

    private readonly SortedDictionary<string, string> _troubles = new(StringComparer.Ordinal);
    private (string Reason, string Text)? _refusal;
    private IReadOnlyList<string> _missing = [];
    private string _doing = "fetching topic metadata from the brokers";

    /// <summary>What was reported last.</summary>
    public string Message { get; private set; } = "";

    /// <summary>A connection has failed since the brokers last answered.</summary>
    public bool DoubtsBrokers => _refusal is not null;

    /// <summary>No broker answers.</summary>
    public bool IsCutOff => _troubles.ContainsKey(Brokers);

    /// <summary>A connection has failed. That is no trouble while another broker answers.</summary>
    public void FailConnection(Error error)
    {
        if (error.Code == ErrorCode.Local_AllBrokersDown)
        {
            _refusal ??= (Unreachable, AdviseOnBrokers(error.Reason));
            return;
        }

        var refusal = Explain(error);
        Count(refusal);
        // One broker that refuses says more than others that are away.
        if (refusal.Reason != Unreachable || _refusal is null or (Unreachable, _)) _refusal = refusal;
    }

    /// <summary>No broker has answered a question.</summary>
    public void MissBrokers(Error error) => Set(Brokers, _refusal?.Text ?? AdviseOnBrokers(error.Reason));

    /// <summary>A broker has answered.</summary>
    /// <param name="missing">The configured topics and patterns for which it has no topic.</param>
    public void SeeBrokers(IReadOnlyList<string> missing)
    {
        foreach (var _ in missing.Except(_missing)) context.Metrics.CountError("topic");
        (_refusal, _missing) = (null, missing);
        Set(Brokers, null);
    }

    /// <summary>A request has failed.</summary>
    /// <param name="topic">Null: it was one of the group.</param>
    public void Fail(Error error, string? topic)
    {
        var trouble = Explain(error, topic);
        Count(trouble);
        Set(topic ?? Group, trouble.Text);
    }

    /// <summary>The group has given partitions, or has taken offsets.</summary>
    public void SeeGroup() => Set(Group, null);

    /// <summary>A topic was read, or is read no more.</summary>
    public void SeeTopic(string topic)
    {
        if (_troubles.ContainsKey(topic)) Set(topic, null);
    }

    /// <summary>Says what the member does while nothing is wrong.</summary>
    public void Tell(string doing)
    {
        _doing = doing;
        Report();
    }

    /// <summary>Takes a line of the library's log, from any thread.</summary>
    public void Note(LogMessage line)
    {
        var isWarning = line.Level <= SyslogLevel.Warning;
        if (isWarning && line.Facility == "OFFSET")
        {
            Count(("offset_reset", $"{line.Message}. Resuming from the oldest message. If Kafka has removed "
                + "messages before they were read, raise retention.ms or retention.bytes of the topic"));
        }
        // Failed connections come as errors too.
        else if (isWarning && line.Facility is not ("FAIL" or "ERROR")) context.Warn(line.Message);
        else context.Host.Events.Log.Write(LogSeverity.Debug, context.Host.Id, line.Message);
    }

    private (string Reason, string Text) Explain(Error error, string? topic = null) => error.Code switch
    {
        ErrorCode.Local_Transport or ErrorCode.Local_Resolve or ErrorCode.Local_TimedOut =>
            (Unreachable, AdviseOnBrokers(error.Reason)),
        ErrorCode.Local_Ssl => ("tls", $"TLS failed: {error.Reason}; check tls_config, and that this port uses TLS"),
        ErrorCode.Local_Authentication => ("authentication",
            $"authentication failed: {error.Reason}; check mechanism and credentials in sasl_config"),
        ErrorCode.TopicAuthorizationFailed => ("rights", $"not allowed to read {topic ?? "a topic"}: {error.Reason}; "
            + "grant Weir's user the Read permission on the topic (kafka-acls.sh --add --consumer)"),
        ErrorCode.GroupAuthorizationFailed => ("rights", $"not allowed to use the group {options.Group}: "
            + "grant Weir's user Read on the group (kafka-acls.sh --add --consumer), or set another group_id"),
        ErrorCode.InconsistentGroupProtocol => ("group", $"other members of the group {options.Group} use another "
            + "assignor: set the same one on all members. Alloy and Weir cannot share sticky"),
        ErrorCode.InvalidSessionTimeout => ("group", "the brokers rejected session_timeout: set it between their "
            + "group.min.session.timeout.ms and group.max.session.timeout.ms"),
        ErrorCode.Local_MaxPollExceeded => ("group", "backpressure lasted too long, so Weir left the group "
            + "and is rejoining; check why the destination or the spool was full"),
        _ => ("other", $"{topic ?? "Kafka"}: {error.Reason}; retrying; check the broker's log for details"),
    };

    private string AdviseOnBrokers(string cause) =>
        $"{string.Join(", ", options.Brokers)} cannot be reached: {cause}; check brokers, the addresses that they "
        + "advertise, and whether authentication matches their listener";

    private void Count((string Reason, string Text) error)
    {
        context.Metrics.CountError(error.Reason);
        context.Warn(error.Text);
    }

    /// <param name="text">Null: it works.</param>
    private void Set(string what, string? text)
    {
        if (text is null) _troubles.Remove(what);
        else _troubles[what] = text;
        Report();
    }

    private void Report()
    {
        var (state, message) = _troubles.Count > 0 ? (HealthState.Unhealthy, _troubles.First().Value)
            : _missing.Count == 0 ? (HealthState.Healthy, _doing)
            : (HealthState.Degraded, $"no topic found for {string.Join(", ", _missing)}: create it, or "
                + "grant Weir's user Read on it; Weir reads the topic once it is available");
        if (message != Message) context.Host.Report(state, Message = message);
    }
}
