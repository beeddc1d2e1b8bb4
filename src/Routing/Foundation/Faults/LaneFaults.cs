namespace Weir.Routing.Foundation.Faults;

/// <summary>Reasons for which a lane does not send its backlog. The subject is the lane's id.</summary>
internal static class LaneFaults
{
    /// <summary>A template that is appended to the cause of every problem of a lane.</summary>
    public const string Consequences = "[[; its backlog is full and blocks {blocked}]][[{blocks_more:if} and other "
        + "sources]][[; drop_oldest has dropped {dropped} from its backlog]][[; at this rate the spool is full in "
        + "about {full_in:time}]]";

    /// <summary>A template that is appended to the remedy of every problem of a lane.</summary>
    public const string Alternatives = "[[{can_drop:if}; to keep other endpoints current, give this one "
        + "{own_backlog} { when_full = \"drop_oldest\" }]]"
        + "[[{can_discard:if}; to discard the backlog instead: `weir lanes discard {subject} --force`]]"
        + "[[{withheld:if}; the endpoint is configured on the writers: @" + AskAWriter + "]]";

    /// <summary>Replaces the last error of a host's lane when the details are withheld from the host. The text is part
    /// of the protocol between nodes, so it must not change.</summary>
    public const string AskAWriter = "`weir status` on a writer says more";

    /// <summary>The name of a fact of <see cref="TenantHeld"/> that is set when the endpoint has <c>other_tenants =
    /// "skip"</c>.</summary>
    public const string IsSkipped = "is_skipped";

    private const string Late = "WeirDeliveryLate";

    private const string Retarget = "[[{can_retarget:if}; if the tenant is mistyped, correct the pipeline and run "
        + "`weir lanes move {subject} --tenant ID`]]";

    private const string StormSteps = "other streams are delivered first[[; to see what it logs: `weir patterns "
        + "{lines:words}`]][[; to delete its backlog: `weir lanes discard {subject} --streams {selector:words}`]]";

    private const string GetRid =
        "run [[`weir lanes move {subject} {target}` or ]][[{can_move:if}{target:unless}`weir lanes move {subject} "
        + "ENDPOINT` or ]]`weir lanes discard {subject} --force`";

    public static readonly FaultKind TenantHeld = new("lane.tenant_held", FaultLevel.Error)
    {
        Meaning = "The endpoint has tenant entries, but none for this tenant. Its data stays in the spool. With "
            + "`other_tenants = \"skip\"`, this is the backlog from the time when the endpoint accepted the tenant.",
        Cause = "no tenant entry for [[\"{tenant}\"]][[{no_tenant:if}data without a tenant]]"
            + "[[{is_skipped:if}; the endpoint skips new data, but this backlog is from before that change]]",
        Remedy = "[[{tenant:if}{is_skipped:unless}add it to the endpoint as a tenant block or in tenants_file, or if "
            + "it does not belong there, set other_tenants = \"skip\" and ]]"
            + "[[{tenant:if}{is_skipped:if}to deliver it to this endpoint, add the tenant's entry again until the "
            + "backlog is sent; otherwise ]]"
            + "[[{no_tenant:if}give the endpoint a tenant_id that has an entry, or ]]" + GetRid + Retarget,
        Runbook = Late,
    };

    public static readonly FaultKind TenantUnusable = new("lane.tenant_unusable", FaultLevel.Error)
    {
        Meaning = "The tenant's data is held because of an error in `tenants_file`.",
        Cause = "no tenant entry[[ for \"{tenant}\"]] can be used[[: {error}]]",
        Remedy = "fix tenants_file; Weir reads it again automatically",
        Runbook = Late,
    };

    public static readonly FaultKind Unrouted = new("lane.unrouted", FaultLevel.Error)
    {
        Meaning = "No endpoint of the destination accepts this tenant. Its data stays in the spool.",
        Cause = "every endpoint skips this tenant",
        Remedy = "add a tenant entry for it to an endpoint, or `weir lanes discard {subject} --force`" + Retarget,
        Runbook = Late,
    };

    public static readonly FaultKind TenantForbidden = new("lane.tenant_forbidden", FaultLevel.Error)
    {
        Meaning = "The host's join token limits it to other tenants.",
        Cause = "the writer rejected the tenant[[ \"{tenant}\"]], for which the host is not enrolled",
        Remedy = "join it again with a token from `weir cluster token --tenant ID`, or change the tenant in its "
            + "pipeline"
            + Retarget,
        Runbook = "WeirWriterRefusesHosts",
    };

    public static readonly FaultKind NoDestination = new("lane.no_destination", FaultLevel.Error)
    {
        Meaning = "The host reaches the writers, but their configuration has no matching destination.",
        Cause = "no writer has endpoints for this destination",
        Remedy = "add it to the configuration of the writers, with the same label and with any endpoint that this "
            + "host declares",
        Runbook = Late,
    };

    public static readonly FaultKind Paused = new("lane.paused", FaultLevel.Warning)
    {
        Meaning = "The lane is paused and has a backlog.",
        Cause = "an operator paused this lane[[{on_host:if} on its host]][[{on_writers:if} on the writers]]",
        Remedy = "[[{on_writers:unless}`weir lanes resume {subject}`]]"
            + "[[{on_writers:if}resume it there: @" + AskAWriter + "]]",
        Runbook = Late,
    };

    public static readonly FaultKind Orphaned = new("lane.orphaned", FaultLevel.Warning)
    {
        Meaning = "The lane has a backlog for an endpoint that was removed or renamed.",
        Cause = "this endpoint is no longer configured[[, but has a backlog of {fragments:fragment}]]",
        Remedy = "configure the endpoint again, [[{was_broker:if}start the node with its former broker, "
            + "]][[{was_writers:if}rejoin the cluster if this node has left it, ]][[send the backlog to {endpoint} "
            + "with `weir lanes move {subject}`, ]][[send the backlog to {endpoints} with `weir lanes move {subject} "
            + "ENDPOINT`, ]]or delete the backlog with `weir lanes discard {subject}`",
        Runbook = "WeirLaneOrphaned",
    };

    public static readonly FaultKind Behind = new("lane.behind", FaultLevel.Warning)
    {
        Meaning = "Pushes succeed, but the backlog is full, or its data is late. An error if the data is five "
            + "minutes old and the lane is not catching up.",
        Cause = "delivery is behind, at {rate:bytes} per second",
        Remedy = "if the backlog is not shrinking, check for a slow endpoint or network",
        Runbook = Late,
    };

    public static readonly FaultKind Storm = new("lane.storm", FaultLevel.Note)
    {
        Meaning = "A service writes several times its earlier rate, or more than a working endpoint accepts. Its "
            + "backlog waits in a side lane, so that it does not delay other services.",
        Cause = "{service} on {node} has {bytes:bytes} (compressed) waiting in {streams:stream}[[, and the lane "
            + "catches up in about {left:time}]]",
        Remedy = StormSteps + "[[; to drop its excess lines from now on, add this at the end of {process}: {stage}]]"
            + "[[; to drop its excess lines from now on, let {sender} forward to a new loki.process that forwards to "
            + "{destination}, with: {stage}]]",
        PromtailRemedy = StormSteps
            + "[[; to drop its excess lines from now on, add this at the end of its job's pipeline_stages: {stage}]]",
        Runbook = Late,
    };

    public static readonly FaultKind SetAsideFull = new("lane.set_aside_full", FaultLevel.Error)
    {
        Meaning = "The lane waits, because there is no room for more entries of its set-aside streams.",
        Cause = "{answer}",
        Remedy = "fix these streams at the endpoint, or delete their backlog with `weir lanes discard {subject} "
            + "--set-aside`",
        Runbook = Late,
    };

    public static readonly FaultKind NoBackend = new("lane.no_backend", FaultLevel.Error)
    {
        Meaning = "A load-balancing exporter has a backlog, but no backend.",
        Cause = "there is no backend",
        Remedy = "check the exporter's resolver, and that the backends are running",
        Runbook = Late,
    };

    public static readonly FaultKind QueueRejects = new("lane.queue_rejects", FaultLevel.Error)
    {
        Meaning = "RabbitMQ is reachable, but does not accept the lane's fragments.",
        Cause = "the queue of shard {shard} rejects messages: it is full, or the broker is failing",
        Remedy = "check that the broker is healthy, and that a writer is emptying its queues",
        Runbook = "WeirBrokerTakesNothing",
    };

    public static readonly FaultKind ParkedFull = new("lane.parked_full", FaultLevel.Warning)
    {
        Meaning = "With RabbitMQ, the writers have parked as much of this tenant's data as they may.",
        Cause = "endpoint {endpoint} is failing, and this tenant's parked queues are full: data stays in the spool",
        Remedy = "fix that endpoint: `weir lanes` shows its last error",
        Runbook = Late,
    };
}
