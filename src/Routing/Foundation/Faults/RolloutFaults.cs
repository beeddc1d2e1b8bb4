namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of managed hosts, of rollouts and of <c>remotecfg</c>.</summary>
internal static class RolloutFaults
{
    private const string Section = "WeirConfigurationRefused";
    private const string NotApplied = "revision not applied: ";
    private const string Correct = "apply a corrected folder, or fix the host and apply the folder again";
    private const string Consent = "apply a corrected folder, or if this is intended, apply it again with --yes";
    private const string ServerError =
        "{subject} {error}: [[{cached:if}using the last good configuration]]"
        + "[[{idle:if}there is no configuration yet]]";

    public static readonly FaultKind NoConfiguration = new("revision.none", FaultLevel.Warning)
    {
        Meaning = "A managed host has no local file, and no revision has a file for it.",
        Cause = "this managed host has no configuration and collects nothing",
        Remedy = "run `weir config apply FOLDER` with a file for it, such as default.alloy",
        Runbook = Section,
    };

    public static readonly FaultKind Awaited = new("revision.awaited", FaultLevel.Note)
    {
        Meaning = "A managed host has started over ten seconds ago, and its sources with a position still wait, so "
            + "that they read nothing under an outdated configuration.",
        Cause = "log sources wait until [[{unnamed:if}a writer names this host's revision]]"
            + "[[{named:if}this host has planned its new revision]]",
        Remedy = "no action is needed: they continue at their positions",
    };

    public static readonly FaultKind NotLoaded = new("revision.not_loaded", FaultLevel.Warning)
    {
        Meaning = "A managed host cannot load or store its file, or does not trust the signature. Like the other "
            + "revision faults, it is an error if the host has no other configuration.",
        Cause = NotApplied + "[[{stored:if}the stored revision no longer loads: ]]"
            + "[[{previous:if}the previous configuration no longer loads: ]]"
            + "[[{storing:if}cannot store the revision: ]]{error}",
        Remedy = Correct,
        Runbook = Section,
    };

    public static readonly FaultKind Crashed = new("revision.crashed", FaultLevel.Warning)
    {
        Meaning = "The host's process ended during a trial without a normal stop. The host has reverted.",
        Cause = NotApplied + "the host crashed or was killed during its trial",
        Remedy = "check the host's log, then " + Correct,
        Runbook = Section,
    };

    public static readonly FaultKind Unhealthy = new("revision.unhealthy", FaultLevel.Warning)
    {
        Meaning = "A component became unhealthy during a trial. The host has reverted.",
        Cause = NotApplied + "{subject} became unhealthy: {cause} [{code}]",
        Remedy = Correct,
        Runbook = Section,
    };

    public static readonly FaultKind DeadLetters = new("revision.dead_letters", FaultLevel.Warning)
    {
        Meaning = "Lines were rejected for their content during a trial. The host has reverted.",
        Cause = NotApplied + "{subject} produced new dead letters ([[status {status}]][[{reason}]])[[: {detail}]]",
        Remedy = "`weir deadletters` lists them; apply a corrected folder",
        Runbook = Section,
    };

    public static readonly FaultKind Undeliverable = new("revision.undeliverable", FaultLevel.Warning)
    {
        Meaning = "The revision sends lines to a new tenant or destination that the writers hold or reject. The host "
            + "has reverted, or did not load it.",
        Cause = NotApplied + "the writers do not deliver the lines of {subject}[[ for the tenant \"{tenant}\"]]"
            + "[[ ({code})]]",
        Remedy = "correct the tenant or destination, or configure it on the writers first"
            + "[[; to deliver the held lines, run `weir lanes move {lane} --tenant ID` with the intended tenant]]"
            + "[[{is_rejected:if}; to deliver the spooled lines as another tenant, give the endpoint a tenant block "
            + "for each valid tenant, reload, and follow `weir status`]]",
        Runbook = Section,
    };

    public static readonly FaultKind StoppedReading = new("revision.stopped_reading", FaultLevel.Warning)
    {
        Meaning = "A busy host read nothing with the revision, and read again after it had reverted.",
        Cause = NotApplied + "the host read nothing for {silence:time}, and resumed with its previous configuration",
        Remedy = "check the sources of the revision, and apply a corrected folder",
        Runbook = Section,
    };

    public static readonly FaultKind StopsDelivery = new("revision.stops_delivery", FaultLevel.Warning)
    {
        Meaning = "The host declined a revision that would deliver none of its lines. It keeps its configuration.",
        Cause = NotApplied + "it would deliver none of this host's lines[[, because of {rules}]]",
        Remedy = Consent,
        Runbook = Section,
    };

    public static readonly FaultKind Unreadable = new("revision.source_unreadable", FaultLevel.Warning)
    {
        Meaning = "The host declined a revision with a new file, journal or Docker socket that it cannot read. It "
            + "keeps its configuration.",
        Cause = NotApplied + "{error}",
        Remedy = Correct + "; for a file that only some hosts have, use local.file_match",
        Runbook = Section,
    };

    public static readonly FaultKind PlanFailed = new("revision.plan_failed", FaultLevel.Warning)
    {
        Meaning = "The host declined a revision because it could not plan it. It keeps its configuration.",
        Cause = NotApplied + "the host could not plan it: {error}",
        Remedy = "fix the host and apply the folder again, or apply it with --yes",
        Runbook = Section,
    };

    public static readonly FaultKind DropsEverything = new("revision.drops_everything", FaultLevel.Warning)
    {
        Meaning = "The host had no lines to plan its revision with. Since then, rules have dropped every line that it "
            + "read, for at least ten minutes.",
        Cause = "with revision {subject}, this host has dropped every line that it read",
        Remedy = "`weir ledger` names the rule; " + Consent,
        Runbook = Section,
    };

    public static readonly FaultKind RolledBack = new("rollout.rolled_back", FaultLevel.Warning)
    {
        Meaning = "The latest rollout failed. The warning ends an hour after the rollout began.",
        Cause = "rollout {subject} failed and was rolled back",
        Remedy = "`weir config history` shows the cause; apply a fix, or abandon it with `weir config rollback`",
        Runbook = Section,
    };

    public static readonly FaultKind Paused = new("rollout.paused", FaultLevel.Note)
    {
        Meaning = "No further host gets the new revision, and no other rollout can start.",
        Cause = "rollout {subject} is paused",
        Remedy = "continue it with `weir config resume`, or cancel it with `weir config rollback`",
        Runbook = Section,
    };

    public static readonly FaultKind Displaced = new("rollout.displaced", FaultLevel.Note)
    {
        Meaning = "Both sides of a partition started a rollout, and the other one has won. The history shows this "
            + "code.",
        Cause = "{author} rolled out {revision} on the other side of a partition",
        Remedy = "to roll out this revision after all, apply its folder again",
        Runbook = Section,
    };

    public static readonly FaultKind UnknownRollout = new("rollout.unknown", FaultLevel.Warning)
    {
        Meaning = "A host got its revision from another cluster, or after the backup of the writers was taken.",
        Cause = "the host {subject} runs a revision that this writer does not know",
        Remedy = "start the other writers, or run `weir config apply FOLDER` if the cluster is new or restored",
        Runbook = Section,
    };

    public static readonly FaultKind FilesMissing = new("rollout.files_missing", FaultLevel.Error)
    {
        Meaning = "The writer cannot send the current revision to hosts, and no other writer has supplied it.",
        Cause = "this writer lacks the files of revision {subject}",
        Remedy = "check its disk, start a writer that has them, or run `weir config apply FOLDER` again",
        Runbook = Section,
    };

    public static readonly FaultKind ServerFails = new("remotecfg.server_fails", FaultLevel.Error)
    {
        Meaning = "The configuration server is unreachable or returns an error. It is a warning while the node has a "
            + "cached configuration.",
        Cause = ServerError,
        Remedy = "check that the server is running and allows this node access",
    };

    public static readonly FaultKind ServerUntrusted = new("remotecfg.tls", FaultLevel.Error)
    {
        Meaning = "The TLS handshake with the configuration server fails. It is a warning while the node has a cached "
            + "configuration.",
        Cause = ServerError,
        Remedy = "check tls_config (ca_file, server_name)",
    };

    public static readonly FaultKind NoRemoteFile = new("remotecfg.no_file", FaultLevel.Error)
    {
        Meaning = "The configuration server has no file for this node. It is a warning while the node has a cached "
            + "configuration.",
        Cause = ServerError,
        Remedy = "create default.alloy there, which applies to all nodes, and see `weir rollout`",
    };

    public static readonly FaultKind RemoteNotLoaded = new("remotecfg.not_loaded", FaultLevel.Error)
    {
        Meaning = "The node rejected the server's latest configuration.",
        Cause = "the latest remote configuration was not loaded[[{cached:if}, the last good one is still running]]: "
            + "{error}",
        Remedy = "correct it on the server",
        Runbook = Section,
    };

    public static readonly FaultKind RemoteNotTested = new("remotecfg.not_tested", FaultLevel.Warning)
    {
        Meaning = "A trial run does not contact the server, which would mistake it for the real node.",
        Cause = "a trial run does not fetch or test the remote configuration",
        Remedy = "check the server's files with `weir validate FILE`",
    };
}
