namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults that any component or source can have.</summary>
internal static class ComponentFaults
{
    public static readonly FaultKind Crashed = new("component.crashed", FaultLevel.Error)
    {
        Meaning = "The component stopped with an unexpected error. Weir restarts it with backoff.",
        Cause = "it faulted and is restarting",
        Remedy = "`weir status --tree` shows the cause; if it persists, report it with a `weir support` bundle",
        Runbook = "WeirRestartsOften",
    };

    public static readonly FaultKind ArgumentsRejected = new("component.arguments_rejected", FaultLevel.Error)
    {
        Meaning = "A value from another component changed, and is not a valid argument. The previous arguments apply.",
        Cause = "{error}",
        Remedy = "correct its arguments or the value that they refer to, then `weir reload`",
    };

    public static readonly FaultKind Waiting = new("component.waiting", FaultLevel.Error)
    {
        Meaning = "The component has not started, because it needs a value that another component has not read yet.",
        Cause = "it starts when {subject} is read",
        Remedy = "fix the problem of {subject}",
        Effect = HealthEffect.Blocked,
    };

    public static readonly FaultKind MemoryLimit = new("component.memory_limit", FaultLevel.Error)
    {
        Meaning = "The component has reached a limit that Weir has lowered to fit its memory.",
        Cause = "the memory limit leaves room for only {limit} {subject}: {effect}",
        Remedy = "raise Weir's memory limit to {memory:bytes}, or reduce the number of {subject}",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind CertificateExpiring = new("component.certificate_expiring", FaultLevel.Note)
    {
        Meaning = "A certificate that Weir presents has expired, or has less than 14 days (`certificate_days`) and "
            + "less than a quarter of its lifetime left.",
        Cause = "Weir's certificate {name} in {subject} [[{has_expired:if}expired]][[{has_expired:unless}expires]] "
            + "on {date}",
        Remedy = "renew the certificate[[{is_inline:unless}; Weir loads the new files without a reload]]",
    };

    public static readonly FaultKind FileStale = new("component.file_stale", FaultLevel.Warning)
    {
        Meaning = "The database of `stage.geoip` or the rule file of `loki.secretfilter` has become unreadable or "
            + "invalid. Its last valid version stays in use until Weir stops.",
        Cause = "the last valid version of a file is still used: {error}",
        Remedy = "fix {subject} before Weir restarts, then run `weir reload`",
    };

    public static readonly FaultKind GeoIpLabelsOff = new("component.geoip_labels_off", FaultLevel.Note)
    {
        Meaning = "Promtail's `geoip` stage sets labels by itself. This node did not before an upgrade, so it sets "
            + "them only on request, because these labels multiply streams.",
        Cause = "the geoip stage does not set Promtail's geoip_* labels, because this node did not set them before an "
            + "upgrade, and they would multiply its streams",
        Remedy = "to get the labels, write `set_labels = \"always\"` in the stage; to keep the streams and end this "
            + "note, write `set_labels = \"never\"`",
        PromtailRemedy = "to get the labels, add `set_labels: always` to the stage; to keep the streams and end this "
            + "note, add `set_labels: never`",
    };

    public static readonly FaultKind TimestampFudged = new("component.timestamp_fudged", FaultLevel.Note)
    {
        Meaning = "A timestamp stage keeps failing on a stream, so its lines get the last time that could be read, "
            + "which is over two minutes old. The note lasts five minutes after the last such line.",
        Cause = "the timestamp stage keeps failing to read a time from {subject}, so lines get a time that is "
            + "{age:time} old",
        Remedy = "correct the stage's source and format, or add fallback_formats; to give such lines the time at "
            + "which they are read, set action_on_failure to skip",
    };

    public static readonly FaultKind JsonKeyUnquoted = new("component.json_key_unquoted", FaultLevel.Note)
    {
        Meaning = "Lines have a key with a dot, which an expression of a json stage reads as a path into a nested "
            + "object. The note lasts five minutes after the last such line.",
        Cause = "the json stage extracts nothing by {subject} from lines that have the single key {key}",
        Remedy = "quote the key within the expression: \"{escaped}\"",
        PromtailRemedy = "quote the key within the expression: '{expression}'",
        WarnsInLog = true,
    };

    public static readonly FaultKind Lagging = new("source.lagging", FaultLevel.Error)
    {
        Meaning = "Data that the source saw a minute ago is still unread, and the unread amount has not fallen. It "
            + "ends when nothing unread is older than a minute.",
        Cause = "reading[[ of {subject}]] is {lag:time} behind and has not caught up"
            + "[[: {bytes:bytes} unread]][[: {entries:entry|entries} unread]]",
        Remedy = "[[raise {own_rate_limit}, ]]simplify its pipeline, or give Weir more CPU; "
            + "`weir nodes NODE` shows the lag of each source",
        Summary = "{count:source is|sources are} falling behind",
        Effect = HealthEffect.None,
        Runbook = "WeirReadLag",
    };

    public static readonly FaultKind Blocked = new("source.blocked", FaultLevel.Error)
    {
        Meaning = "Backpressure has paused the source. `weir status` lists the problem of the spool or lane instead.",
        Cause = "held back by [[{destination}, which has no endpoint]][[the spool: {spool}]]"
            + "[[the spool: the backlog of {backlog} is full]]",
        Remedy = "`weir status` names the cause",
        Effect = HealthEffect.Blocked,
        IsConsequence = true,
        Runbook = "WeirSpoolTakesNothing",
    };
}
