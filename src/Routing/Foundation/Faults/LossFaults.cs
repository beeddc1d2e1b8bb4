namespace Weir.Routing.Foundation.Faults;

/// <summary>Data that is lost. A loss is a problem for an hour after it last happened, also across restarts. Its
/// subject is the source or destination, or empty for the spool.</summary>
internal static class LossFaults
{
    private const string Streams = "[[ (in streams such as {streams}, between {from} and {to})]]";
    private const string Section = "WeirEntriesLost";
    private const string Missed = "{count:line} could not be collected: {reason}";
    private const string MissedSummary = "{count:line} could not be collected, and cannot be read again";

    public static readonly FaultKind Malformed = new("loss.malformed", FaultLevel.Warning)
    {
        Meaning = "A source could not parse messages. Like every loss, it is shown for an hour.",
        Cause = Missed,
        Remedy = "fix the sender: its messages are not in the format that this source expects",
        Summary = MissedSummary,
        Runbook = Section,
    };

    public static readonly FaultKind Incomplete = new("loss.incomplete", FaultLevel.Warning)
    {
        Meaning = "Some chunks of a chunked message never arrived.",
        Cause = Missed,
        Remedy = "send shorter messages: parts of long ones are lost in transit",
        Summary = MissedSummary,
        Runbook = Section,
    };

    public static readonly FaultKind TimestampsBehind = new("source.timestamps_behind", FaultLevel.Note)
    {
        Meaning = "The lines of a stream are always equally old when they are read, by 25 minutes or more. The note "
            + "ends 15 minutes after the last such line.",
        Cause = "the timestamps of {stream}[[ and {others:more stream}]] are {lag:time} behind",
        Remedy = "correct the sender's time zone or clock; if a timestamp stage reads local times, set its location; "
            + "to use the time of arrival instead, remove that stage[[ or {own_incoming_time}]]",
        Runbook = Section,
    };

    public static readonly FaultKind Unverified = new("delivery.unverified", FaultLevel.Note)
    {
        Meaning = "Loki accepted late or fast streams in requests whose response can hide a rejection, or lines went "
            + "to a URL that accepts any request.",
        Cause = "Loki accepted {count:line}, but its response does not prove that it stored them" + Streams,
        Remedy = "`weir audit` compares the delivered lines with Loki",
        Runbook = Section,
    };

    public static readonly FaultKind UnverifiedAmidRejections = new("delivery.possibly_lost", FaultLevel.Warning)
    {
        Meaning = "Lines are unverified, and Loki has rejected late or fast streams of their tenant within an hour.",
        Cause = "Loki accepted {count:line} without proof of storage, while it rejected late or fast streams"
            + Streams,
        Remedy = "`weir audit` shows whether Loki lacks lines; correct the time zone of streams that are always late; "
            + "this warning ends when an audit finds all lines, or an hour after the last such line",
        Summary = "{count:line} may be missing in Loki",
        Runbook = Section,
    };

    public static readonly FaultKind AtEndpoint = new("loss.at_endpoint", FaultLevel.Warning)
    {
        Meaning = "An audit did not find lines of the last 24 hours that the endpoint had accepted.",
        Cause = "an audit did not find {count:line} that the endpoint had accepted",
        Remedy = "`weir audit` lists the streams and hours; check Loki's storage, and any proxy in front of it; this "
            + "warning ends when an audit on this node finds all lines, or an hour after the last one that did not",
        Runbook = "An endpoint lacks lines",
    };

    public static readonly FaultKind NotFound = new("delivery.not_found", FaultLevel.Note)
    {
        Meaning = "An audit did not find lines, but no more than were in the backlog or discarded. The note lasts an "
            + "hour.",
        Cause = "an audit did not find {count:line}, which may have been in the backlog, rejected or discarded",
        Remedy = "`weir ledger` shows how many lines were not delivered; if there is a backlog, run `weir audit` "
            + "again when it is delivered",
        Runbook = "An endpoint lacks lines",
    };

    public static readonly FaultKind TracesPaced = new("delivery.traces_paced", FaultLevel.Note)
    {
        Meaning = "The backlog of an outage is sent slowly, because Tempo silently discards a flood of traces.",
        Cause = "the backlog of an outage is sent at {rate:trace} a second, and new traces wait behind it",
        Remedy = "if the endpoint can take more, raise backlog_traces_per_second in the exporter's retry_on_failure "
            + "block, or set it to 0 for no limit; then `weir reload`",
        Runbook = Section,
    };

    public static readonly FaultKind TracesUnverified = new("delivery.traces_unverified", FaultLevel.Note)
    {
        Meaning = "A backlog of over 2,000 traces was accepted. Tempo may have discarded some if other senders were "
            + "catching up too. The note ends after an hour.",
        Cause = "a backlog of {count:span} was delivered[[ at {rate:trace} a second]], but is unverified: Tempo also "
            + "answers 200 when it discards traces",
        Remedy = "check whether Tempo's metric tempo_discarded_spans_total has risen; if so, divide 500 among all "
            + "senders with backlog_traces_per_second in the exporter's retry_on_failure block; for a backend without "
            + "such a limit, set it to 0",
        Runbook = Section,
    };

    public static readonly FaultKind FileRemoved = new("loss.file_removed", FaultLevel.Warning)
    {
        Meaning = "A file disappeared before Weir had read all of it. The number of lost lines is unknown.",
        Cause = "{count:file} could not be read to the end after a rotation or removal",
        Remedy = "the node's log names the paths; keep more rotated files, readable and in or below the log's folder, "
            + "plain or gzipped (logrotate: rotate, olddir; kubelet: containerLogMaxFiles)",
        Runbook = Section,
    };

    public static readonly FaultKind JournalRemoved = new("loss.journal_removed", FaultLevel.Warning)
    {
        Meaning = "journald deleted entries before Weir had read them.",
        Cause = Missed,
        Remedy = "raise journald's disk limit (SystemMaxUse=)",
        Summary = MissedSummary,
        Runbook = Section,
    };

    public static readonly FaultKind JournalDamaged = new("loss.journal_damaged", FaultLevel.Warning)
    {
        Meaning = "A journal file is damaged, and some of its unread entries cannot be read.",
        Cause = Missed,
        Remedy = "find the damaged file with `sudo journalctl --verify` (add --directory if the component has a "
            + "path), and check its disk unless the host has crashed",
        Summary = MissedSummary,
        Runbook = Section,
    };

    public static readonly FaultKind Gap = new("source.gap", FaultLevel.Note)
    {
        Meaning = "A log was removed or replaced while Weir could not see it, and nothing shows that it had unread "
            + "lines. The note lasts an hour.",
        Cause = "{subject} disappeared or was replaced while Weir could not read it: any lines written to it between "
            + "{from} and {to} may be missing",
        Remedy = "if it was idle, nothing is needed; otherwise keep logs until Weir has read them",
        Runbook = Section,
    };

    public static readonly FaultKind UdpOverflow = new("loss.udp_overflow", FaultLevel.Warning)
    {
        Meaning = "Datagrams arrived faster than Weir could store them.",
        Cause = Missed,
        Remedy = "[[{is_syslog:if}send syslog over TCP, or ]]reduce the senders' bursts: UDP has no backpressure",
        Summary = MissedSummary,
        Runbook = Section,
    };

    public static readonly FaultKind NotCollected = new("loss.not_collected", FaultLevel.Warning)
    {
        Meaning = "A source gave up data that it cannot read again.",
        Cause = Missed,
        Remedy = "check the node's log for a failure downstream of the source",
        Summary = MissedSummary,
        Runbook = Section,
    };

    public static readonly FaultKind BacklogDropped = new("loss.backlog_dropped", FaultLevel.Warning)
    {
        Meaning = "A backlog was full, and its `when_full` is `\"drop_oldest\"`.",
        Cause = "{count:entry was|entries were} deleted from a full backlog by drop_oldest",
        Remedy = "to keep more during an outage, raise max_bytes in the endpoint's backlog block or "
            + "--spool.max-bytes, or set when_full = \"block\"",
        Runbook = Section,
    };

    public static readonly FaultKind Dropped = new("loss.dropped", FaultLevel.Warning)
    {
        Meaning = "A destination dropped data at one of its limits, or because it could not be sent.",
        Cause = "{count:entry was|entries were} dropped before delivery: {reason}",
        Remedy = "[[{queue_is_full:if}set block_on_overflow = true; ]][[{too_old:if}raise sample_age_limit; "
            + "]][[{stream_limited:if}raise max_streams; ]][[{no_labels:if}give every stream a label; "
            + "]][[{no_endpoint:if}give the destination an endpoint; ]]`weir ledger` shows the sources",
        PromtailRemedy = "[[{stream_limited:if}raise max_streams in limits_config; ]][[{no_labels:if}give every "
            + "stream a label; ]]`weir ledger` shows the sources",
        Runbook = Section,
    };

    public static readonly FaultKind DeadLettersEvicted = new("loss.dead_letters_evicted", FaultLevel.Warning)
    {
        Meaning = "Undelivered dead letters were deleted, because the spool was full.",
        Cause = "{count:rejected entry was|rejected entries were} deleted, because the spool had no more room for "
            + "dead letters",
        Remedy = "fix the rejections that `weir deadletters` lists, then resend or discard the remaining ones",
        Runbook = Section,
    };

    public static readonly FaultKind Damaged = new("loss.spool_damaged", FaultLevel.Error)
    {
        Meaning = "Fragments in the spool are missing, unreadable, or fail their checksum.",
        Cause = "its disk has lost {count:entry|entries}",
        Remedy = "check the disk; `weir deadletters` shows the details",
        Summary = "the disk of a spool has lost {count:entry|entries}",
        Runbook = Section,
    };

    public static readonly FaultKind HeldDamaged = new("loss.held_lines_damaged", FaultLevel.Error)
    {
        Meaning = "The stored lines of `stage.multiline`, `stage.cri` or `stage.detect` were damaged when Weir "
            + "started.",
        Cause = "the disk has lost {count:entry|entries} that a stage held",
        Remedy = "check the disk (kernel log)",
        Runbook = Section,
    };

    public static readonly FaultKind IndexDamaged = new("loss.index_damaged", FaultLevel.Error)
    {
        Meaning = "The spool's index was damaged or missing, and Weir has rebuilt it from the backlog.",
        Cause = "the spool's index was rebuilt: source positions, dead letters and held lines are lost, and lines may "
            + "be sent twice",
        Remedy = "check the disk (kernel log); `weir audit` compares what was sent with what the endpoint has",
        Summary = "the index of a spool was lost and rebuilt",
        Runbook = Section,
    };

    public static readonly FaultKind Unaccounted = new("loss.unaccounted", FaultLevel.Error)
    {
        Meaning = "The ledger does not balance.",
        Cause = "[[{lost} were read but are unaccounted for]][[{doubled} more were delivered than read]]",
        Remedy = "[[{has_broker:if}this is expected if a writer was removed with its ledger; otherwise it is ]]a bug "
            + "in Weir: please report it with a `weir support` bundle",
        Runbook = "WeirLedgerDiffers",
    };
}
