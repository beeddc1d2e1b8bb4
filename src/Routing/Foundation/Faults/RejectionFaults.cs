namespace Weir.Routing.Foundation.Faults;

/// <summary>Entries that were rejected, and are kept as dead letters.</summary>
internal static class RejectionFaults
{
    private const string Section = "WeirEntriesRefused";
    private const string Resend = "then `weir deadletters resend --all`";

    /// <summary>The last step for a cause that passes. RabbitMQ fleets and OTLP exporters do not retry it.</summary>
    private const string RetryOrResend =
        "[[{is_retried:if}Weir retries the dead letters by itself]][[{is_retried:unless}" + Resend + "]]";

    private const string LokiSharding = "set time_sharding_enabled: true under shard_streams in Loki's limits_config, ";

    /// <summary>The step before a resend of old lines. Their stream has received newer lines by then, and over OTLP,
    /// Loki has to do the time sharding itself.</summary>
    private const string ShardInLoki = "[[{own_time_sharding:unless}" + LokiSharding + "]]";

    private const string ResendToLoki = ShardInLoki + Resend;

    private const string RaiseStreams =
        "these dead letters keep their labels, so raise Loki's max_global_streams_per_user if you need them";

    private const string Rejected = "[[{rejected:if}the endpoint rejected ]][[{rejected:if}{is_partial:if}some of "
        + "]][[{rejected:entry|entries} in the last 5 minutes: ]]{answer}"
        + "[[{is_mixed:if}; some have other reasons, which the dead letters show]]";

    public static readonly FaultKind Other = new("rejected.entries", FaultLevel.Error)
    {
        Meaning = "Entries were rejected for a reason that has no code of its own.",
        Cause = Rejected,
        Remedy = "`weir deadletters` shows each response; fix the cause; " + Resend,
        Runbook = Section,
    };

    public static readonly FaultKind TooManyTenants = new("rejected.too_many_tenants", FaultLevel.Error)
    {
        Meaning = "The data has more active tenants than `max_tenants` or the memory limit allows.",
        Cause = Rejected,
        Remedy = "check {own_tenant}, or raise max_tenants, or the memory limit if that is reached; "
            + "`weir deadletters` shows the entries",
        PromtailRemedy = "check the tenant stages, or " + FaultText.Convert
            + "raise max_tenants; `weir deadletters` shows the entries",
        Runbook = Section,
    };

    public static readonly FaultKind InvalidTenant = new("rejected.invalid_tenant", FaultLevel.Error)
    {
        Meaning = "The pipeline sets a tenant id that cannot be sent, or that the endpoint rejects.",
        Cause = Rejected,
        Remedy = "change the tenant id where it is set, such as in {own_tenant}: use ASCII letters, digits, - and _",
        Runbook = Section,
    };

    public static readonly FaultKind SeriesLimit = new("rejected.series_limit", FaultLevel.Error)
    {
        Meaning = "The tenant has reached the endpoint's limit of active series.",
        Cause = Rejected,
        Remedy = "the endpoint rejects new series at the tenant's series limit[[{own_series_guard:if}: `weir series` "
            + "shows where they come from]]; drop series with {own_filter}, or raise the limit",
        Runbook = Section,
    };

    public static readonly FaultKind StreamLimit = new("rejected.stream_limit", FaultLevel.Error)
    {
        Meaning = "The tenant has reached Loki's limit of active streams.",
        Cause = Rejected,
        Remedy = "labels create too many streams: [[{needs_alloy:if}" + FaultText.Convert + "]]"
            + "[[add {own_guard} { action = \"demote\" } to loki.write]]"
            + "[[{own_guard:if}{has_writers:if} on the hosts]]"
            + "[[{own_guard:if}; each host counts only its own values, so add the line max_values_per_label = {budget} "
            + "to the guard (more if a host has more values of a label that your queries select by)]]"
            + "[[{own_guard:if}{has_writers:if}, and reload the hosts]]"
            + "[[{own_guard:if}{has_writers:unless}, and run `weir reload`]]"
            + "[[{own_guard:unless}remove resource attributes with many values in an otelcol.processor.transform]]; "
            + "[[{own_guard:if}{keeps_labels:unless}wait about 30 minutes, until Loki has freed the idle streams]]"
            + "[[{own_guard:if}{keeps_labels:if}" + RaiseStreams + "]][[{own_guard:unless}" + RaiseStreams + "]]; "
            + ShardInLoki + RetryOrResend,
        PromtailRemedy = "labels create too many streams: move those with many values to a structured_metadata stage; "
            + RaiseStreams + "; " + RetryOrResend + "[[{keeps_labels:unless}; if you cannot raise the limit, "
            + FaultText.Convert + "add cardinality_guard { action = \"demote\" }]]",
        Runbook = Section,
    };

    public static readonly FaultKind Blocked = new("rejected.ingestion_blocked", FaultLevel.Error)
    {
        Meaning = "Loki responds with status 260: its operator has blocked ingestion.",
        Cause = Rejected,
        Remedy = "ingestion is blocked for this tenant: contact the endpoint's operator; when it is lifted, "
            + ShardInLoki + RetryOrResend,
        Runbook = Section,
    };

    public static readonly FaultKind TooNew = new("rejected.too_new", FaultLevel.Error)
    {
        Meaning = "The timestamps are too far in the future.",
        Cause = Rejected,
        Remedy = "the clock of the host that wrote them is ahead: check its time synchronisation (`timedatectl`); "
            + "if they are ahead by hours, correct the sender's time zone[[, or {own_time_zone}]]; "
            + "[[{is_retried:if}Weir sends the dead letters again when their time has come]]"
            + "[[{is_retried:unless}to deliver them with these timestamps, wait until that time, " + Resend + "]]",
        Runbook = Section,
    };

    public static readonly FaultKind TooFarBehind = new("rejected.too_far_behind", FaultLevel.Error)
    {
        Meaning = "The entries are much older than the newest entry of their stream.",
        Cause = Rejected,
        Remedy = "[[{own_time_sharding}, run `weir reload`, ]]" + ResendToLoki
            + "; if several hosts or replicas send this stream, add a label that tells them apart, such as host",
        Runbook = Section,
    };

    public static readonly FaultKind RecordsTooFarBehind = new("rejected.records_too_far_behind", FaultLevel.Error)
    {
        Meaning = "OTLP log records are much older than the newest entry of their stream in Loki.",
        Cause = Rejected,
        Remedy = LokiSharding + Resend
            + "; if several replicas send this stream, give each its own service.instance.id",
        Runbook = Section,
    };

    public static readonly FaultKind Unconfirmed = new("rejected.unconfirmed", FaultLevel.Error)
    {
        Meaning = "Loki rejected lines that it may have stored all the same, as after a kill during their push.",
        Cause = Rejected,
        Remedy = "Loki may have these lines: with read access, Weir looks them up for four hours, counts the stored "
            + "ones as delivered, and resends those that are certainly absent; if `weir deadletters` still lists "
            + "some after that, " + ResendToLoki,
        Runbook = Section,
    };

    public static readonly FaultKind TooOld = new("rejected.too_old", FaultLevel.Error)
    {
        Meaning = "The timestamps are older than the endpoint accepts.",
        Cause = Rejected,
        Remedy = "if you need these lines, raise Loki's reject_old_samples_max_age; " + ResendToLoki + "; otherwise, "
            + "if `weir deadletters` lists no others that you need, `weir deadletters discard --all`; if they are not "
            + "really old, check the host's clock",
        Runbook = Section,
    };

    public static readonly FaultKind LateSamples = new("rejected.late_samples", FaultLevel.Error)
    {
        Meaning = "The samples are older than the endpoint accepts, or than the newest sample of their series.",
        Cause = Rejected,
        Remedy = "if two senders write the same series, such as two hosts with the same name, give them different "
            + "labels; otherwise raise out_of_order_time_window at the endpoint (in prometheus.yml, under "
            + "storage.tsdb; in Mimir also past_grace_period), " + Resend,
        Runbook = Section,
    };

    public static readonly FaultKind DuplicateSamples = new("rejected.duplicate_samples", FaultLevel.Error)
    {
        Meaning = "The endpoint already has another value for the same series and timestamp.",
        Cause = Rejected,
        Remedy = "a second sender probably writes the same series: look for an Alloy or Prometheus that still scrapes "
            + "these targets, another host with the same name, two scrapes with the same job and instance, or a rule "
            + "that removes the label which tells two series apart; stop one of them, or give them different labels; "
            + "`weir deadletters` shows all series, and a resend would be rejected again",
        Runbook = Section,
    };

    public static readonly FaultKind RetriesExhausted = new("rejected.retries_exhausted", FaultLevel.Error)
    {
        Meaning = "The endpoint failed for as many attempts as the configuration allows.",
        Cause = "[[{rejected:entry|entries} in the last 5 minutes: ]]{answer}",
        Remedy = "check the endpoint; once it accepts pushes, " + RetryOrResend,
        Runbook = Section,
    };

    public static readonly FaultKind Retrying = new("rejected.retrying", FaultLevel.Warning)
    {
        Meaning = "Dead letters have a cause that can pass, and Weir retries them without an operator.",
        Cause = "{count:entry is|entries are} kept in dead letters, because {cause}; {next}",
        Remedy = "wait for the retry; `weir deadletters` lists them with the endpoint's responses",
        Summary = "{count:rejected entry waits|rejected entries wait} for a retry",
        Runbook = Section,
    };

    public static readonly FaultKind Retried = new("rejected.retried", FaultLevel.Note)
    {
        Meaning = "Entries were rejected in the last hour, and Weir has sent them again. An entry counts each "
            + "time that it was sent again.",
        Cause = "{count:entry was|entries were} sent again, because {cause}",
        Remedy = "none is needed; `weir audit` compares the delivered lines with Loki",
        Runbook = Section,
    };

    public static readonly FaultKind DeadLetters = new("rejected.dead_letters", FaultLevel.Warning)
    {
        Meaning = "Entries that were rejected more than five minutes ago wait for an operator.",
        Cause = "{count:dead letter} with entries that endpoints permanently rejected",
        Remedy = "`weir deadletters` lists them with the reasons; once those are fixed, "
            + "`weir deadletters resend --all` sends them again, or `weir deadletters discard --all` deletes them",
        Runbook = Section,
    };
}
