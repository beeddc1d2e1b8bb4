namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of <c>loki.source.kafka</c>.</summary>
internal static class KafkaFaults
{
    public static readonly FaultKind LibraryMissing = new("kafka.library_missing", FaultLevel.Error)
    {
        Meaning = "librdkafka is missing from Weir's installation.",
        Cause = "{subject} cannot be loaded, and Weir needs it to read Kafka",
        Remedy = "reinstall Weir with all files from its package or tarball",
    };

    public static readonly FaultKind SettingsUnusable = new("kafka.settings_unusable", FaultLevel.Error)
    {
        Meaning = "The client cannot start, for example because a certificate or a password is missing.",
        Cause = "{error}",
        Remedy = "check brokers and authentication",
    };

    public static readonly FaultKind Unreachable = new("kafka.unreachable", FaultLevel.Error)
    {
        Meaning = "No broker responds.",
        Cause = "{subject} cannot be reached: {error}",
        Remedy = "check brokers, the addresses that they advertise, and whether authentication matches their "
            + "listener",
    };

    public static readonly FaultKind TlsFailed = new("kafka.tls_failed", FaultLevel.Error)
    {
        Meaning = "The TLS handshake with the brokers fails.",
        Cause = "TLS failed: {error}",
        Remedy = "check that this port uses TLS, and check tls_config: ca_file for the brokers' certificates, and "
            + "cert_file if they require one from the client",
    };

    public static readonly FaultKind AuthenticationFailed = new("kafka.authentication_failed", FaultLevel.Error)
    {
        Meaning = "The brokers reject the SASL login, or Weir cannot get an OAuth token.",
        Cause = "authentication failed: {error}",
        Remedy = "check mechanism and credentials in sasl_config[[{oauth:if}; set AZURE_TENANT_ID, AZURE_CLIENT_ID "
            + "and AZURE_CLIENT_SECRET, or give Weir a workload identity or a managed identity]]",
    };

    public static readonly FaultKind TopicDenied = new("kafka.topic_denied", FaultLevel.Error)
    {
        Meaning = "An ACL forbids reading a topic.",
        Cause = "not allowed to read[[ {subject}]]: {error}",
        Remedy = "grant Weir's user the Read permission on the topic (kafka-acls.sh --add --consumer)",
    };

    public static readonly FaultKind GroupDenied = new("kafka.group_denied", FaultLevel.Error)
    {
        Meaning = "An ACL forbids joining the consumer group or committing its offsets.",
        Cause = "not allowed to use the group {subject}",
        Remedy = "grant Weir's user Read on the group (kafka-acls.sh --add --consumer), or set another group_id",
    };

    public static readonly FaultKind AssignorMismatch = new("kafka.assignor_mismatch", FaultLevel.Error)
    {
        Meaning = "The members of the consumer group have no assignor in common.",
        Cause = "other members of the group {subject} use another assignor",
        Remedy = "set the same one on all members. Alloy and Weir cannot share sticky",
    };

    public static readonly FaultKind SessionTimeoutRejected = new("kafka.session_timeout_rejected", FaultLevel.Error)
    {
        Meaning = "session_timeout is outside the range that the brokers allow.",
        Cause = "the brokers rejected session_timeout",
        Remedy = "set it between their group.min.session.timeout.ms and group.max.session.timeout.ms",
    };

    public static readonly FaultKind RequestFailed = new("kafka.request_failed", FaultLevel.Error)
    {
        Meaning = "A request failed with another error. Weir retries it.",
        Cause = "[[{subject}: ]]{error}",
        Remedy = "check the broker's log for details[[{backpressure:if}, and why the destination or the spool was "
            + "full]]",
    };

    public static readonly FaultKind Stalled = new("kafka.stalled", FaultLevel.Error)
    {
        Meaning = "For two minutes, the group has not completed a rebalance, or the leader of a partition has not "
            + "responded.",
        Cause = "[[joining the group {group} does not complete]][[{subject} cannot be read: {error}]]",
        Remedy = "check that all brokers are running, and that this host can reach the addresses that they advertise",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind BatchTooLarge = new("kafka.batch_too_large", FaultLevel.Error)
    {
        Meaning = "A producer's batch does not fit into Weir's memory after decompression. Its partition is paused "
            + "and retried every minute, and the other partitions are read.",
        Cause = "partition {partition} of the topic {topic} is paused at offset {offset}: its next batch needs "
            + "{size:bytes}, but the memory limit leaves room for only {room:bytes}",
        Remedy = "restart Weir with a memory limit of {memory:bytes}, and lower the producer's batch size. Or skip the "
            + "batch, which loses its messages: stop the group's members, and run `kafka-consumer-groups.sh "
            + "--bootstrap-server {broker} --group {group} --topic {topic}:{partition} --reset-offsets --to-offset "
            + "{next} --execute`",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind TopicMissing = new("kafka.topic_missing", FaultLevel.Warning)
    {
        Meaning = "A configured topic or pattern matches no topic that Weir can see.",
        Cause = "no topic found for {subject}",
        Remedy = "create it, or grant Weir's user Read on it; Weir reads the topic once it is available",
    };

    public static readonly FaultKind OffsetReset = new("kafka.offset_reset", FaultLevel.Warning)
    {
        Meaning = "In the last hour, the next offset no longer existed: Kafka removed unread messages, or the topic "
            + "was recreated.",
        Cause = "reading resumed from the oldest message: [[{error}]][[Kafka removed the offsets {first} to {last} "
            + "of {subject} before they were read]]",
        Remedy = "unless the topic was recreated, raise retention.ms or retention.bytes of the topic",
        Effect = HealthEffect.None,
    };
}
