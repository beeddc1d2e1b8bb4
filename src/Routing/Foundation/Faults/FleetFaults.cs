namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults that writers detect in a fleet.</summary>
internal static class FleetFaults
{
    private const string Remainder = "[[, leaving {dead_letters:dead letter}]][[, leaving {held_lines:held line}]]"
        + "[[, while its reading was {lag:time} behind]]";

    public static readonly FaultKind WriterBuildMissing = new("fleet.writer_build_missing", FaultLevel.Warning)
    {
        Meaning = "The package `weir-writer` was removed from a running writer.",
        Cause = "{subject} is gone, so this writer will not start again after a restart or a reboot",
        Remedy = "install the package weir-writer on that node again",
        Summary = "a writer will not start again",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind HostMissing = new("fleet.host_missing", FaultLevel.Error)
    {
        Meaning = "An enrolled host stopped reporting without a normal stop.",
        Cause = NodeFaults.Unheard + Remainder
            + "[[{is_lower_bound:if}; no writer saw it go, so it may have run for longer and left more data]]",
        Remedy = "[[{address:unless}start Weir on the host or restore its network, and it sends its backlog]]"
            + NodeFaults.ReachWriter
            + "; if the host is gone for good, `weir cluster forget {id}` acknowledges the loss",
        Runbook = "WeirHostMissing",
    };

    public static readonly FaultKind HostUnknown = new("fleet.host_unknown", FaultLevel.Error)
    {
        Meaning = "This writer cannot reach the writer that the host reports to, so it cannot tell whether the host "
            + "is running.",
        Cause = "the state of the host is unknown, because [[the writer {subject} is unreachable]][[a writer with the "
            + "id of this one runs at {copy}]]; it may still be delivering",
        Remedy = "[[restore the connection to {subject}]][[{copy:if}stop whichever is the copy]] first, or run "
            + "@`weir status` on that writer or on the host",
        Runbook = "WeirWritersSplit",
    };

    public static readonly FaultKind WriterCopied = new("fleet.writer_copied", FaultLevel.Error)
    {
        Meaning = "Two running writers have the same id, because a machine or a storage folder was copied. Both keep "
            + "delivering, but neither is a spare for the other.",
        Cause = "another writer, at {subject}, has the id of this one, so one is a copy of the other",
        Remedy = "get a token with `weir cluster token --writer` on the original; on the copy, stop Weir, then run "
            + "`weir cluster leave --force` and `weir cluster join TOKEN`, both with its --storage.path if it has one",
        Runbook = "WeirWritersSplit",
    };

    public static readonly FaultKind PeerUnreachable = new("fleet.peer_unreachable", FaultLevel.Warning)
    {
        Meaning = "Another writer is running and has connected to this one, but its advertised address does not work.",
        Cause = "the writer {subject} is running, but this writer cannot connect to it at {address}: {error}",
        Remedy = "open that port, or if the address is wrong or has changed, restart {subject} with "
            + "--cluster.advertise-addr; `weir cluster check` tests all paths",
        Runbook = "WeirWritersSplit",
        Summary = "{count:path between writers is|paths between writers are} broken",
    };

    public static readonly FaultKind Rerouted = new("fleet.rerouted", FaultLevel.Warning)
    {
        Meaning = "A writer cannot deliver to an endpoint, so another writer delivers those lanes. They return by "
            + "themselves after a minute of successful tests, or later after a relapse.",
        Cause = "this writer cannot deliver to {address}[[ for tenant {tenant}]] ({error}), so the writer at {writer} "
            + "delivers those lanes",
        Remedy = "check this writer's network path and credentials for that endpoint; `weir cluster check` tests them",
        Runbook = "WeirDeliveryLate",
        Summary = "{count:lane is|lanes are} rerouted around a writer that cannot deliver",
    };

    public static readonly FaultKind HostStopped = new("fleet.host_stopped", FaultLevel.Error)
    {
        Meaning = "A host was stopped with a backlog, dead letters, acknowledged lines that a stage held, or a source "
            + "that was lagging.",
        Cause = "the host stopped[[ with {backlog:bytes} of undelivered data in its spool]]" + Remainder,
        Remedy = "start Weir on the host, which then sends its backlog[[{dead_letters:if}, and resend or discard what "
            + "`weir deadletters` lists]]; if the host is gone for good, `weir cluster forget {id}` acknowledges the "
            + "loss",
        Runbook = "WeirHostMissing",
    };

    public static readonly FaultKind HostCannotStart = new("fleet.host_cannot_start", FaultLevel.Error)
    {
        Meaning = "A host stopped with an invalid configuration file, or failed to start with one, so it collects "
            + "nothing. The problem ends when the host returns, or an hour after the last report of an ephemeral host.",
        Cause = "the host stopped[[ with {backlog:bytes} of undelivered data in its spool]]" + Remainder
            + ", and cannot start with its configuration: {error}",
        Remedy = "correct the host's configuration and start Weir, or with Helm, correct the values and upgrade the "
            + "release; if the host is gone for good, run `weir cluster forget {id}`",
        Runbook = "WeirHostMissing",
    };

    public static readonly FaultKind HostRejected = new("fleet.host_rejected", FaultLevel.Error)
    {
        Meaning = "A running host has an outdated certificate, so the writers accept none of its data.",
        Cause = "the certificate of {subject}[[ and {others} more]] has expired or predates the key rotation, so no "
            + "lines are accepted",
        Remedy = "on each such host, stop Weir and run `weir cluster join TOKEN` with a new token",
        Runbook = "WeirWriterRefusesHosts",
    };

    public static readonly FaultKind TokenExpires = new("fleet.token_expires", FaultLevel.Note)
    {
        Meaning = "A named token that was issued for 30 days or more expires within 14 days, or has expired within the "
            + "last 7 days.",
        Cause = "the {role} token {subject} [[expires at {ends_at}]][[expired at {ended_at}]]"
            + "[[{is_for_hosts:if}, and no host can join with it after that]]",
        Remedy = "create a token under a new name with `weir cluster token --name {arguments:words}` on a writer"
            + "[[{is_for_hosts:if}, adding `--ephemeral` if it is for autoscaled hosts]]; replace the old token "
            + "wherever it is used; then run `weir cluster tokens revoke {subject}`",
        Runbook = "WeirTokenExpires",
    };

    public static readonly FaultKind JoinRefused = new("fleet.join_refused", FaultLevel.Error)
    {
        Meaning = "A host tries to join with a token of this cluster that has expired, or whose record was lost in a "
            + "restore. The problem ends when the host has joined, or ten minutes after its last attempt.",
        Cause = "{subject}[[ and {others} more]] cannot join or deliver lines, because "
            + "[[{is_unknown:if}this writer has no record of the token]]"
            + "[[{is_unknown:unless}the token ]][[{token} ]][[{is_unknown:unless}has expired]]",
        Remedy = "create a token with `weir cluster token --name {arguments:words}` on a writer, adding `--expires` "
            + "if it is needed for more than a day; give it to each such host, and to whatever starts new ones",
        Runbook = "WeirWriterRefusesHosts",
        Summary = "hosts cannot join the fleet",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind JoinRevoked = new("fleet.join_revoked", FaultLevel.Note)
    {
        Meaning = "A host has tried to join with a revoked token within the last ten minutes.",
        Cause = "{subject}[[ and {others} more]] tried to join with the revoked token[[ {token}]]",
        Remedy = "if the host is yours, give it a token from `weir cluster token --name {arguments:words}`",
        Runbook = "WeirWriterRefusesHosts",
    };

    public static readonly FaultKind WriterIsolated = new("fleet.writer_isolated", FaultLevel.Error)
    {
        Meaning = "A writer has not been able to join or form a cluster of writers.",
        Cause = "this writer is not connected to a cluster, but still serves hosts",
        Remedy = "check that its actor port {port} is free and that it can reach the other writers' actor ports[[: "
            + "trying {subject}]]; if a writer advertises the wrong address, restart it with --cluster.advertise-addr",
        Runbook = "WeirWritersSplit",
    };

    public static readonly FaultKind WritersSplit = new("fleet.writers_split", FaultLevel.Error)
    {
        Meaning = "Two writers have answered each other for two minutes without staying in one cluster for a minute. "
            + "Delivery continues, but alerts may be late or sent twice.",
        Cause = "this writer reaches {subject}, but they do not stay in one cluster",
        Remedy = "open the actor port between all writers, in both directions (this writer's is {port}); "
            + "`weir cluster check` names the writers that cannot connect",
        Runbook = "WeirWritersSplit",
        Summary = "the writers do not form one cluster",
    };

    public static readonly FaultKind WriterLeftOut = new("fleet.writer_left_out", FaultLevel.Error)
    {
        Meaning = "A writer was not confirmed in a key rotation.",
        Cause = "the cluster key was rotated without this writer, so it serves no host",
        Remedy = "stop it, run `weir cluster leave --force`, then `weir cluster join TOKEN` with a new writer token",
        Runbook = "WeirWritersSplit",
    };

    public static readonly FaultKind RotationUnfinished = new("fleet.rotation_unfinished", FaultLevel.Warning)
    {
        Meaning = "A key rotation was started and has not been finished.",
        Cause = "the key rotation is not finished, so the old key still works",
        Remedy = "run `weir cluster rotate --finish` on a writer",
    };

    public static readonly FaultKind DecisionsMissing = new("fleet.decisions_missing", FaultLevel.Error)
    {
        Meaning = "A new writer reaches no other writer.",
        Cause = "this new writer serves no host until another writer has sent it the cluster's revocations",
        Remedy = "start another writer, or if all are gone for good, stop this one and run `weir cluster create`",
        Runbook = "WeirWritersSplit",
    };

    public static readonly FaultKind DatabaseFailing = new("fleet.database_failing", FaultLevel.Error)
    {
        Meaning = "A writer cannot read or store operator decisions. Delivery continues, but this writer knows only "
            + "the pauses and revocations that it has in memory or receives from other writers.",
        Cause = "this writer's database is failing: {error}",
        Remedy = "[[if this persists, check the disk of {path} for free space and errors]][[check that PostgreSQL is "
            + "running at {server}, and check --cluster.database]]; delivery continues",
        Runbook = "WeirWriterDatabaseFails",
    };

    public static readonly FaultKind EndpointsDiffer = new("fleet.endpoints_differ", FaultLevel.Error)
    {
        Meaning = "Two writers have different endpoints, routes, tenants or backlog limits.",
        Cause = "the writer {subject} has [[{policy:if}different tenants or a different backlog limit for ]]"
            + "[[{route:if}a different route for ]]the endpoint {endpoint} in {destination}"
            + "[[{lacking:if}, but this one does not]][[{route:if}, so hosts keep the route that they have]]",
        Remedy = "give all writers the same endpoints[[, and start that one, or if it is gone for good: `weir cluster "
            + "forget {stopped_id}`]]",
        Runbook = "WeirWriterRefusesHosts",
    };
}
