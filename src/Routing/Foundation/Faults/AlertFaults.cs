namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of alert rules and receivers. Data flows in spite of them, so none is an error.</summary>
internal static class AlertFaults
{
    /// <summary>The name of the fact that is set when Weir runs in a container and a receiver's URL points to that
    /// container's loopback address.</summary>
    public const string ContainerLoopback = "container_loopback";

    public static readonly FaultKind RuleInvalid = new("alert.rule_invalid", FaultLevel.Warning)
    {
        Meaning = "A rule is invalid, or cannot be counted on separate hosts, and is skipped. If it was valid before, "
            + "its last good form still runs.",
        Cause = "{subject}: {error}",
        Remedy = "correct the rule; `weir validate CONFIG` lists all errors, and rule files reload automatically",
    };

    public static readonly FaultKind RuleFailed = new("alert.rule_failed", FaultLevel.Warning)
    {
        Meaning = "The expression of a rule fails on the current counts. Its alerts keep their state.",
        Cause = "the rule {subject} cannot be evaluated: {error}",
        Remedy = "correct the rule's expression",
    };

    public static readonly FaultKind RecordingRule = new("alert.recording_rule", FaultLevel.Note)
    {
        Meaning = "A rule file has a recording rule. Weir evaluates only alerting rules.",
        Cause = "the recording rule at {subject} is skipped",
        Remedy = "run it in Loki's ruler, or use stage.metrics",
    };

    public static readonly FaultKind NoRuleFiles = new("alert.no_rule_files", FaultLevel.Note)
    {
        Meaning = "A wildcard in `rule_files` matches no file.",
        Cause = "no rule file matches {subject}",
        Remedy = "add a rule file, or correct rule_files",
    };

    public static readonly FaultKind DestinationUnclear = new("alert.destination_unclear", FaultLevel.Warning)
    {
        Meaning = "A rule counts the lines of one `loki.write`. It names an unknown one, or none of several.",
        Cause = "the rule {subject} [[names the unknown destination {unknown}]][[counts only the lines of {chosen}]]"
            + "[[{none:if}has no loki.write whose lines it could count]]",
        Remedy = "set destination in the alerting block or the rule to a loki.write component[[ ({known})]]",
    };

    public static readonly FaultKind TooManyGroups = new("alert.too_many_groups", FaultLevel.Warning)
    {
        Meaning = "A rule has reached the limit of groups or alerts. Further groups are not evaluated.",
        Cause = "the rule {subject} has too many groups, and some are left out",
        Remedy = "[[{new:if}narrow the filter of this rule; in other rules, ]]aggregate by labels with few values, "
            + "as in sum by (service) (…)",
    };

    public static readonly FaultKind ReceiverInvalid = new("alert.receiver_invalid", FaultLevel.Warning)
    {
        Meaning = "A receiver has no valid URL or type, and gets no messages.",
        Cause = "the receiver {subject} [[has an invalid URL: {error}]][[{empty:if}has an empty URL]]"
            + "[[{type:if}has no known type]][[{duplicate:if}is defined twice]]",
        Remedy = "give it a unique name, a URL, and one of the types alertmanager, webhook, slack, discord and ntfy; "
            + "for WEIR_NOTIFY_URL, set the type in WEIR_NOTIFY_TYPE",
    };

    public static readonly FaultKind ReceiverFailing = new("alert.receiver_failing", FaultLevel.Warning)
    {
        Meaning = "A receiver is unreachable or rejects messages. Weir retries with backoff.",
        Cause = "the receiver {subject} [[returned status {status}]][[ {redirect}]]"
            + "[[{proxied:if}, or its proxy did]][[is unreachable: {error}]][[did not respond in {timeout:time}]]",
        Remedy = "[[{container_loopback:if}in a container, localhost is Weir's own container or pod, so use the name "
            + "of the receiver's service, or an address of its host; ]]"
            + "check its URL[[{redirect:unless} and credentials]], then run `weir alerts test`",
    };

    public static readonly FaultKind Rejected = new("alert.rejected", FaultLevel.Warning)
    {
        Meaning = "A receiver has rejected a message with a single alert. Weir sends the other alerts, and retries "
            + "this one after the next reload or `repeat_interval`.",
        Cause = "the receiver {subject} has rejected the alert {alert}[[ with status {status}]][[: {error}]]",
        Remedy = "correct the rule's labels and annotations or the receiver, then run `weir reload`",
    };

    public static readonly FaultKind LinesUncounted = new("alert.lines_uncounted", FaultLevel.Note)
    {
        Meaning = "A new node has read more lines than it can keep before it got the rules. They were delivered.",
        Cause = "alert rules have not seen {lines:line|lines} that this node read before it got the rules",
        Remedy = "search the first lines of this node with `weir logs` or in Loki",
    };

    public static readonly FaultKind QueueFull = new("alert.queue_full", FaultLevel.Warning)
    {
        Meaning = "In the last hour, resolved alerts were removed before a receiver had accepted them.",
        Cause = "the notification queue was full, and its oldest alerts were dropped",
        Remedy = "fix the receivers that fail in `weir alerts test`, or aggregate the rules that fire most often",
    };

    public static readonly FaultKind StateUnusable = new("alert.state_unusable", FaultLevel.Warning)
    {
        Meaning = "A file with alerts, silences or counts cannot be saved, or could not be read at the start.",
        Cause = "the alert state in {subject} [[cannot be saved: {error}]][[was reset: {damage}]]",
        Remedy = "check the disk and the file's permissions, and the silences in `weir alerts`",
    };

    public static readonly FaultKind WritersDiffer = new("alert.writers_differ", FaultLevel.Warning)
    {
        Meaning = "The writers have different rules or receivers. Only those of the evaluating writer apply.",
        Cause = "the writer {subject} has other alerting settings than {evaluator}, which evaluates the alerts",
        Remedy = "give all writers the same alerting block, rule files and WEIR_NOTIFY_URL",
    };

    public static readonly FaultKind RulesUnread = new("alert.older_node", FaultLevel.Note)
    {
        Meaning = "A rule uses syntax that a node's version lacks, so its lines are not counted. Absence rules fire "
            + "without them.",
        Cause = "alert rules do not see the lines of {subject}, because its version cannot read them all",
        Remedy = "upgrade the nodes that `weir alerts` names",
    };

    public static readonly FaultKind UnusedOnHost = new("alert.unused_on_host", FaultLevel.Note)
    {
        Meaning = "In a fleet, the writers evaluate rules and notify. A host uses its receivers only with "
            + "`when_cut_off`.",
        Cause = "a host does not use its own {subject}",
        Remedy = "configure alerting on the writers; with when_cut_off = true, a host reports its problems while it "
            + "reaches no writer",
    };
}
