using Confluent.Kafka;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Kafka;

/// <summary>A fault whose age decides whether it is reported.</summary>
internal sealed record TimedFault(Fault Fault, long Timestamp);

/// <summary>Classifies and counts the errors of the library, and reports the component's faults.</summary>
/// <remarks>The library never says that an error is over. So each holds until what failed is seen to work. Only the
/// loop of the member uses it, except for <see cref="Note"/> and <see cref="FindTimedFaults"/>.</remarks>
internal sealed class KafkaHealth(KafkaContext context, KafkaSourceOptions options)
{
    // What can fail beside a topic. No topic has a space in its name.
    private const string Brokers = " brokers";
    private const string Group = " group";

    private const string Unreachable = "unreachable";

    /// <summary>Longer than a leader election, or a rebalance that waits for a dead member.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan LossShownFor = TimeSpan.FromHours(1);

    private readonly SortedDictionary<string, Fault> _troubles = new(StringComparer.Ordinal);
    private (string Reason, Fault Fault)? _refusal;
    private IReadOnlyList<string> _missing = [];
    private string _doing = "fetching topic metadata from the brokers";
    private bool _hasTopics;
    private volatile TimedFault? _rebalance, _reset;

    /// <summary>A connection has failed since the brokers last answered.</summary>
    public bool DoubtsBrokers => _refusal is not null;

    /// <summary>No broker answers.</summary>
    public bool IsCutOff => _troubles.ContainsKey(Brokers);

    /// <summary>A connection has failed. That is no trouble while another broker answers.</summary>
    public void FailConnection(Error error)
    {
        if (error.Code == ErrorCode.Local_AllBrokersDown)
        {
            _refusal ??= (Unreachable, CreateUnreachable(error.Reason));
            return;
        }

        var refusal = Explain(error);
        Count(refusal);
        // One broker that refuses says more than others that are away.
        if (refusal.Reason != Unreachable || _refusal is null or (Unreachable, _)) _refusal = refusal;
    }

    /// <summary>No broker has answered a question.</summary>
    public void MissBrokers(Error error) => Set(Brokers, _refusal?.Fault ?? CreateUnreachable(error.Reason));

    /// <summary>A broker has answered.</summary>
    /// <param name="missing">The configured topics and patterns for which it has no topic.</param>
    public void SeeBrokers(IReadOnlyList<string> missing)
    {
        foreach (var _ in missing.Except(_missing)) context.Metrics.CountError("topic");
        (_refusal, _missing) = (null, missing);
        _troubles.Remove(Brokers);
        Report();
    }

    /// <summary>A request has failed.</summary>
    /// <param name="topic">Null: it was one of the group.</param>
    public Fault Fail(Error error, string? topic)
    {
        var trouble = Explain(error, topic);
        Count(trouble);
        Set(topic ?? Group, trouble.Fault);
        return trouble.Fault;
    }

    /// <summary>The group has given partitions, or has taken offsets.</summary>
    public void SeeGroup() => Set(Group, null);

    /// <summary>A topic was read, or is read no more.</summary>
    public void SeeTopic(string topic) => Set(topic, null);

    public void Subscribe(bool hasTopics)
    {
        (_hasTopics, _rebalance) = (hasTopics, null);
        BeginRebalance();
    }

    public void BeginRebalance()
    {
        if (_hasTopics) _rebalance ??= Stamp(KafkaFaults.Stalled.Create().With("group", options.Group));
    }

    public void EndRebalance()
    {
        _rebalance = null;
        SeeGroup();
    }

    public void ResetOffset(Fault fault)
    {
        _reset = Stamp(fault);
        Count(("offset_reset", fault));
    }

    /// <param name="stall">Of a partition. A stall is reported only if no error explains it.</param>
    public IEnumerable<Fault> FindTimedFaults(TimedFault? stall)
    {
        var time = context.Host.Time;
        if (_troubles.Count == 0 && (_rebalance ?? stall) is { } stuck
            && time.GetElapsedTime(stuck.Timestamp) >= StalledAfter) yield return stuck.Fault;
        if (_reset is { } reset && time.GetElapsedTime(reset.Timestamp) < LossShownFor) yield return reset.Fault;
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
            ResetOffset(KafkaFaults.OffsetReset.Create().With("error", line.Message));
        // Failed connections come as errors too.
        else if (isWarning && line.Facility is not ("FAIL" or "ERROR")) context.Warn(line.Message);
        else context.Host.Events.Log.Write(LogSeverity.Debug, context.Host.Id, line.Message);
    }

    private (string Reason, Fault Fault) Explain(Error error, string? topic = null) => error.Code switch
    {
        ErrorCode.Local_Transport or ErrorCode.Local_Resolve or ErrorCode.Local_TimedOut =>
            (Unreachable, CreateUnreachable(error.Reason)),
        ErrorCode.Local_Ssl => ("tls", KafkaFaults.TlsFailed.Create().With("error", error.Reason)),
        ErrorCode.Local_Authentication => ("authentication", KafkaFaults.AuthenticationFailed.Create()
            .With("error", error.Reason)
            .With("oauth", options.Authentication.UsedSasl?.Mechanism == KafkaSaslOptions.Bearer)),
        ErrorCode.TopicAuthorizationFailed =>
            ("rights", KafkaFaults.TopicDenied.Create(topic ?? "").With("error", error.Reason)),
        ErrorCode.GroupAuthorizationFailed => ("rights", KafkaFaults.GroupDenied.Create(options.Group)),
        ErrorCode.InconsistentGroupProtocol => ("group", KafkaFaults.AssignorMismatch.Create(options.Group)),
        ErrorCode.InvalidSessionTimeout => ("group", KafkaFaults.SessionTimeoutRejected.Create()),
        ErrorCode.Local_MaxPollExceeded =>
            ("group", KafkaFaults.RequestFailed.Create().With("error", error.Reason).With("backpressure", true)),
        _ => ("other", KafkaFaults.RequestFailed.Create(topic ?? "").With("error", error.Reason)),
    };

    private Fault CreateUnreachable(string error) =>
        KafkaFaults.Unreachable.Create(string.Join(", ", options.Brokers)).With("error", error);

    private TimedFault Stamp(Fault fault) => new(fault, context.Host.Time.GetTimestamp());

    private void Count((string Reason, Fault Fault) error)
    {
        context.Metrics.CountError(error.Reason);
        context.Warn(error.Fault.Message, new LogField("code", error.Fault.Code));
    }

    /// <param name="fault">Null: it works.</param>
    private void Set(string what, Fault? fault)
    {
        if (fault is not null) _troubles[what] = fault;
        else if (!_troubles.Remove(what)) return;
        Report();
    }

    private void Report() => context.Host.Report(
        [.. _troubles.Values, .. _missing.Select(topic => KafkaFaults.TopicMissing.Create(topic))], _doing);
}
