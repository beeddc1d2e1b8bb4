namespace Weir.Routing.Foundation.Faults;

/// <summary>Entries that were permanently rejected, and are kept as dead letters.</summary>
internal static class RejectionFaults
{
    private const string Section = "WeirEntriesRefused";
    private const string Resend = "then `weir deadletters resend --all`";

    private const string Rejected = "[[{rejected:if}the endpoint rejected ]][[{rejected:if}{is_partial:if}some of "
        + "]][[{rejected:entry|entries} in the last 5 minutes: ]]{answer}"
        + "[[{is_mixed:if}; some have other reasons, which the dead letters show]]";

    public static readonly FaultKind Other = new("rejected.entries", FaultLevel.Error)
    {
        Meaning = "Entries were rejected for a reason that has no code of its own.",
        Cause = Rejected,
        Remedy = "`weir deadletters` shows each response; fix the cause, " + Resend,
        Runbook = Section,
    };

    public static readonly FaultKind TooManyTenants = new("rejected.too_many_tenants", FaultLevel.Error)
    {
        Meaning = "The data has more active tenants than `max_tenants` allows.",
        Cause = Rejected,
        Remedy = "check stage.tenant and tenant_label, or raise max_tenants; `weir deadletters` shows the entries",
        PromtailRemedy = "check the tenant stages, or " + FaultText.Convert
            + "raise max_tenants; `weir deadletters` shows the entries",
        Runbook = Section,
    };

    public static readonly FaultKind InvalidTenant = new("rejected.invalid_tenant", FaultLevel.Error)
    {
        Meaning = "The pipeline sets a tenant id that cannot be sent, or that the endpoint rejects.",
        Cause = Rejected,
        Remedy = "change the tenant id where it is set, such as in stage.tenant: use ASCII letters, digits, - and _",
        PromtailRemedy = "change the tenant id in tenant_id or the tenant stage: use ASCII letters, digits, - and _",
        Runbook = Section,
    };

    public static readonly FaultKind SeriesLimit = new("rejected.series_limit", FaultLevel.Error)
    {
        Meaning = "The tenant has reached the endpoint's limit of active series.",
        Cause = Rejected,
        Remedy = "the endpoint rejects new series at the tenant's series limit: `weir series` shows where they come "
            + "from; drop series with write_relabel_config, or raise the limit",
        Runbook = Section,
    };

    public static readonly FaultKind StreamLimit = new("rejected.stream_limit", FaultLevel.Error)
    {
        Meaning = "The tenant has reached Loki's limit of active streams.",
        Cause = Rejected,
        Remedy = "labels create too many streams: move those with many values to structured metadata "
            + "(cardinality_guard { action = \"demote\" } in loki.write)[[{rejected:if}; " + Resend + "]]",
        PromtailRemedy = "labels create too many streams: move those with many values to a structured_metadata "
            + "stage[[{rejected:if}; then `weir deadletters resend --all`]]",
        Runbook = Section,
    };

    public static readonly FaultKind Blocked = new("rejected.ingestion_blocked", FaultLevel.Error)
    {
        Meaning = "Loki responds with status 260: its operator has blocked ingestion.",
        Cause = Rejected,
        Remedy = "ingestion is blocked for this tenant: contact the endpoint's operator; " + Resend,
        Runbook = Section,
    };

    public static readonly FaultKind TooNew = new("rejected.too_new", FaultLevel.Error)
    {
        Meaning = "The timestamps are too far in the future.",
        Cause = Rejected,
        Remedy = "the clock of the host that wrote them is ahead: check its time synchronisation (`timedatectl`); "
            + "if they are ahead by hours, correct the sender's time zone, or the location of the timestamp stage",
        Runbook = Section,
    };

    public static readonly FaultKind TooFarBehind = new("rejected.too_far_behind", FaultLevel.Error)
    {
        Meaning = "The entries are much older than the newest entry of their stream.",
        Cause = Rejected,
        Remedy = "set time_sharding = true in the endpoint block, run `weir reload`, " + Resend + "; if several "
            + "hosts or replicas send this stream, add a label that tells them apart, such as host",
        PromtailRemedy = "add the comment line \"# weir: time_sharding: true\" to the Promtail file, run `weir "
            + "reload`, then `weir deadletters resend --all`; if several hosts or replicas send this "
            + "stream, add a label that tells them apart, such as host",
        Runbook = Section,
    };

    public static readonly FaultKind RecordsTooFarBehind = new("rejected.records_too_far_behind", FaultLevel.Error)
    {
        Meaning = "OTLP log records are much older than the newest entry of their stream in Loki.",
        Cause = Rejected,
        Remedy = "set time_sharding_enabled: true under shard_streams in Loki's limits_config, " + Resend + "; if "
            + "several replicas send this stream, give each its own service.instance.id",
        Runbook = Section,
    };

    public static readonly FaultKind Unconfirmed = new("rejected.unconfirmed", FaultLevel.Error)
    {
        Meaning = "Loki rejected lines that it may have stored all the same, as after a kill during their push.",
        Cause = Rejected,
        Remedy = "Loki may have these lines: with read access, Weir looks them up for four hours and counts the stored "
            + "ones as delivered; if `weir deadletters` still lists some then, `weir deadletters resend --all`",
        Runbook = Section,
    };

    public static readonly FaultKind TooOld = new("rejected.too_old", FaultLevel.Error)
    {
        Meaning = "The timestamps are older than the endpoint accepts.",
        Cause = Rejected,
        Remedy = "if you need these lines, raise Loki's reject_old_samples_max_age, " + Resend + "; otherwise, "
            + "if `weir deadletters` lists no others that you need, `weir deadletters discard --all`; if they are not "
            + "really old, check the host's clock",
        Runbook = Section,
    };

    public static readonly FaultKind LateSamples = new("rejected.late_samples", FaultLevel.Error)
    {
        Meaning = "The samples are older than the endpoint accepts, or than the newest sample of their series.",
        Cause = Rejected,
        Remedy = "raise out_of_order_time_window at the endpoint (in prometheus.yml, under storage.tsdb; in "
            + "Mimir also past_grace_period), " + Resend
            + "; if two senders write the same series, give them different labels",
        Runbook = Section,
    };

    public static readonly FaultKind DeadLetters = new("rejected.dead_letters", FaultLevel.Warning)
    {
        Meaning = "Entries that were rejected more than five minutes ago are still kept.",
        Cause = "{count:dead letter} with entries that endpoints permanently rejected",
        Remedy = "`weir deadletters` lists them with the reasons; `weir deadletters resend --all` sends them again, "
            + "`weir deadletters discard --all` deletes them",
        Runbook = Section,
    };
}
