using Confluent.Kafka;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>A fault whose age decides whether it is reported.</summary>
internal sealed record TimedFault(Fault Fault, long Timestamp);

/// <summary>Classifies and counts the errors of the library, and reports the component's faults.</summary>
/// <remarks>librdkafka never reports that an error has ended, so each fault stays until the failed operation succeeds.
/// Only the member's loop uses this class, except for <see cref="Note"/> and <see cref="FindTimedFaults"/>.</remarks>
internal sealed class KafkaHealth(KafkaContext context, KafkaSourceOptions options)
{
    // Keys for faults that do not belong to a topic. Topic names cannot contain a space.
    private const string Brokers = " brokers";
    private const string Group = " group";

    private const string Unreachable = "unreachable";

    /// <summary>A rebalance or an unresponsive partition is reported as stalled after this time. It is longer than a
    /// leader election, or a rebalance that waits for a dead member.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan LossShownFor = TimeSpan.FromHours(1);

    private readonly SortedDictionary<string, Fault> _troubles = new(StringComparer.Ordinal);
    private (string Reason, Fault Fault)? _refusal;
    private IReadOnlyList<string> _missing = [];
    private string _doing = "fetching topic metadata from the brokers";
    private bool _hasTopics;
    private volatile TimedFault? _rebalance, _reset;

    /// <summary>Whether a connection has failed since the brokers last responded.</summary>
    public bool DoubtsBrokers => _refusal is not null;

    /// <summary>Whether all brokers are unreachable.</summary>
    public bool IsCutOff => _troubles.ContainsKey(Brokers);

    /// <summary>Records a failed connection. It is not reported as a fault while another broker responds.</summary>
    public void FailConnection(Error error)
    {
        if (error.Code == ErrorCode.Local_AllBrokersDown)
        {
            _refusal ??= (Unreachable, CreateUnreachable(error.Reason));
            return;
        }

        var refusal = Explain(error);
        Count(refusal);
        // Keep the most informative error: a rejection by one broker is not replaced by another broker being
        // unreachable.
        if (refusal.Reason != Unreachable || _refusal is null or (Unreachable, _)) _refusal = refusal;
    }

    /// <summary>Reports that no broker responded to a request.</summary>
    public void MissBrokers(Error error) => Set(Brokers, _refusal?.Fault ?? CreateUnreachable(error.Reason));

    /// <summary>Clears the broker fault after a broker has responded.</summary>
    /// <param name="missing">The configured topics and patterns that match no existing topic.</param>
    public void SeeBrokers(IReadOnlyList<string> missing)
    {
        foreach (var _ in missing.Except(_missing)) context.Metrics.CountError("topic");
        (_refusal, _missing) = (null, missing);
        _troubles.Remove(Brokers);
        Report();
    }

    /// <summary>Counts and reports a failed request.</summary>
    /// <param name="topic">The request's topic, or null for a consumer group request.</param>
    public Fault Fail(Error error, string? topic)
    {
        var trouble = Explain(error, topic);
        Count(trouble);
        Set(topic ?? Group, trouble.Fault);
        return trouble.Fault;
    }

    /// <summary>Clears the group's fault after a successful assignment or commit.</summary>
    public void SeeGroup() => Set(Group, null);

    /// <summary>Clears a topic's fault after the topic was read or unassigned.</summary>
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

    /// <param name="stall">A stalled partition, if any. A stall is reported only if no error explains it.</param>
    public IEnumerable<Fault> FindTimedFaults(TimedFault? stall)
    {
        var time = context.Host.Time;
        if (_troubles.Count == 0 && (_rebalance ?? stall) is { } stuck
            && time.GetElapsedTime(stuck.Timestamp) >= StalledAfter) yield return stuck.Fault;
        if (_reset is { } reset && time.GetElapsedTime(reset.Timestamp) < LossShownFor) yield return reset.Fault;
    }

    /// <summary>Sets the status text that is shown while the component is healthy.</summary>
    public void Tell(string doing)
    {
        _doing = doing;
        Report();
    }

    /// <summary>Counts and logs an error.</summary>
    public void Count((string Reason, Fault Fault) error)
    {
        context.Metrics.CountError(error.Reason);
        context.Warn(error.Fault.Message, new LogField("code", error.Fault.Code));
    }

    /// <summary>Handles a log message of librdkafka. Thread-safe.</summary>
    public void Note(LogMessage line)
    {
        var isWarning = line.Level <= SyslogLevel.Warning;
        if (isWarning && line.Facility == "OFFSET")
            ResetOffset(KafkaFaults.OffsetReset.Create().With("error", line.Message));
        // Skip the warning for failed connections (FAIL and ERROR), because the error handler already logs them.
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

    /// <param name="fault">The fault, or null to clear it.</param>
    private void Set(string what, Fault? fault)
    {
        if (fault is not null) _troubles[what] = fault;
        else if (!_troubles.Remove(what)) return;
        Report();
    }

    private void Report() => context.Host.Report(
        [.. _troubles.Values, .. _missing.Select(topic => KafkaFaults.TopicMissing.Create(topic))], _doing);
}
