namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of a node's process, storage and clock.</summary>
internal static class NodeFaults
{
    /// <summary>The cause template for a node that has stopped reporting. The fact <c>address</c> is set only if that
    /// node is a writer of a fleet.</summary>
    internal const string Unheard = "[[{address:unless}nothing is heard from the node: it crashed, or its host or "
        + "network is down]][[this writer cannot reach the writer at {address}: it is down, or the path between them "
        + "is broken]][[; its last reported backlog was {backlog:bytes}]]";

    internal const string ReachWriter = "[[{address:if}if that writer is running, open both cluster ports in both "
        + "directions, or correct its address with --cluster.advertise-addr; otherwise start it]]";

    public static readonly FaultKind CrashLoop = new("node.crash_loop", FaultLevel.Error)
    {
        Meaning = "The process exited uncleanly three times in ten minutes. The problem ends with a normal stop, or "
            + "after ten minutes without an unclean exit.",
        Cause = "the process crashed or was killed {exits:time|times} in a row",
        Remedy = "look for the exit status or an out-of-memory kill in {step_find_exit}, and raise the memory limit if "
            + "it was reached; report a crash with a `weir support` bundle; a normal restart clears this problem",
        Summary = "{count:node keeps|nodes keep} crashing",
        Effect = HealthEffect.None,
        Runbook = "WeirCrashLoop",
    };

    public static readonly FaultKind TaskFailed = new("node.task_failed", FaultLevel.Error)
    {
        Meaning = "A background task ended with an unexpected error, and the node runs without it.",
        Cause = "the task {subject} failed with {exception}",
        Remedy = "report it with a `weir support` bundle, then {step_restart}",
        Effect = HealthEffect.Degraded,
        Runbook = "WeirRestartsOften",
    };

    public static readonly FaultKind Silent = new("node.silent", FaultLevel.Error)
    {
        Meaning = "A node stopped reporting without a normal stop.",
        Cause = Unheard,
        Remedy = "[[{address:unless}check that the host is up and that Weir runs there; it sends its backlog when it "
            + "is back]]" + ReachWriter + "[[; if it is gone for good, run `weir cluster forget {id}`]]",
        Runbook = "WeirNodeSilent",
    };

    public static readonly FaultKind DuplicateId = new("node.duplicate_id", FaultLevel.Error)
    {
        Meaning = "Two nodes have the same id, usually because a storage folder was copied.",
        Cause = "another node has this node's id: was its storage folder copied?",
        Remedy = "stop one, remove its spool/node-id, and start it",
    };

    public static readonly FaultKind TemporaryStorage = new("node.temporary_storage", FaultLevel.Warning)
    {
        Meaning = "The spool is beside a Promtail positions file in a folder that does not survive a reboot.",
        Cause = "the spool is in the temporary folder {subject}, so a reboot can delete undelivered lines",
        Remedy = "[[{step_move_storage}]][[{no_durable:if}stop Weir, move that folder to a persistent disk, and start "
            + "Weir with --storage.path=NEW_FOLDER]]",
    };

    public static readonly FaultKind VolumeDenied = new("node.volume_denied", FaultLevel.Warning)
    {
        Meaning = "In the place of Promtail or Alloy, the container's user may not write to the image's volume.",
        Cause = "this user may not write to {subject}, so the spool is in {storage}, and a backlog in the volume is "
            + "not sent",
        Remedy = "run the container as the owner of {subject}, or change that owner to the container's user; a spool "
            + "outside a volume is lost when the container is recreated",
    };

    public static readonly FaultKind VolumeUnused = new("node.volume_unused", FaultLevel.Warning)
    {
        Meaning = "A volume was added for the storage of a container, and Weir could not move its spool there.",
        Cause = "the spool stays in {storage}, where `docker compose down` can lose it, because it cannot be moved to "
            + "{subject}: {error}",
        Remedy = "give the container's user a writable volume of its own with enough room, and restart the container",
    };

    public static readonly FaultKind BacklogLeft = new("node.backlog_left", FaultLevel.Warning)
    {
        Meaning = "A container has a spool in its storage volume, and another with undelivered data in the image's "
            + "volume.",
        Cause = "the spool in {subject} has undelivered data that is not sent, because Weir uses the one in {storage}",
        Remedy = "recreate the container without the volume that has {storage}, wait until `weir lanes` and "
            + "`weir deadletters` show nothing undelivered, and add the volume again",
    };

    public static readonly FaultKind UnitMissing = new("node.unit_missing", FaultLevel.Warning)
    {
        Meaning = "Weir runs in a service that it has taken over, and the unit file is deleted or masked. Removing the "
            + "package of Promtail or Alloy does that.",
        Cause = "the unit file of {subject} is gone, so Weir will not start again after a crash or a reboot",
        Remedy = "on that host, move Weir to its own service with `sudo weir takeover {name} --finish`, or restore the "
            + "unit file",
        Summary = "Weir will not start after a reboot",
    };

    public static readonly FaultKind OtherVersion = new("node.other_version", FaultLevel.Warning)
    {
        Meaning = "Only in `weir doctor`: the running node has a different version than the binary.",
        Cause = "the node runs {running}, and this binary is {installed}",
        Remedy = "after an upgrade, restart the node",
    };

    public static readonly FaultKind UpgradeNeeded = new("node.upgrade_needed", FaultLevel.Warning)
    {
        Meaning = "A node's version is below the minimum for this fleet. Its data is delivered or waits. Searches "
            + "leave it out, its backlog cannot be moved or discarded, and it may ignore settings and revocations.",
        Cause = "it runs an unsupported version[[, below {minimum}]], so searches leave it out, and its problems and "
            + "alerts may be missing",
        Remedy = "upgrade this node; `weir nodes` lists the versions",
    };

    public static readonly FaultKind ShortHostName = new("node.short_host_name", FaultLevel.Note)
    {
        Meaning = "Only in `weir doctor` and the log: an upgrade has kept the short host name in labels, which differs "
            + "from Alloy's.",
        Cause = "labels name this host {subject}, as they did before the upgrade; Alloy and new installations use "
            + "{hostname}[[, and {instance} from HOSTNAME as the instance of exporters]]",
        Remedy = "start Weir with --hostname.form=full to switch, which begins new series and streams, or with "
            + "--hostname.form=short to keep the name without this note",
    };

    public static readonly FaultKind UnsharedWork = new("node.unshared_work", FaultLevel.Warning)
    {
        Meaning = "The node was started with Alloy's `--cluster.enabled`, but is not in a fleet.",
        Cause = "--cluster.enabled has no effect outside a fleet, so every replica collects all targets of clustered "
            + "components and sends duplicates",
        Remedy = "join the replicas to a fleet with --cluster.token-file, or run one replica without --cluster.enabled",
    };

    public static readonly FaultKind ClockSetBack = new("clock.set_back", FaultLevel.Warning)
    {
        Meaning = "The node's clock was set back by at least 5 s in the last hour.",
        Cause = "it was set back by {step:time}: new lines appear older than earlier ones, and endpoints may reject "
            + "them",
        Remedy = "check its time synchronisation (`timedatectl`, `chronyc tracking`)",
        Runbook = "WeirEntriesRefused",
    };

    public static readonly FaultKind ClockDiffers = new("clock.differs", FaultLevel.Warning)
    {
        Meaning = "The node's clock differs from the clocks of other nodes by at least 30 s.",
        Cause = "it is [[{ahead:time} ahead of]][[{behind:time} behind]] that of {subject}",
        Remedy = "check its time synchronisation (`timedatectl`, `chronyc tracking`)"
            + "[[{is_pair:if}, and that of {subject}, because either clock may be wrong]]",
        Runbook = "WeirEntriesRefused",
    };

    public static readonly FaultKind StoreHistoryShort = new("node.store_history_short", FaultLevel.Note)
    {
        Meaning = "The embedded store is full, and has evicted lines of the last hour. Small services keep theirs.",
        Cause = "the store holds only the last {history:time} of {subject}, because {heaviest} fills it",
        Remedy = "find the noisy lines with `weir patterns`, or raise --store.max-bytes",
        PodRemedy = "find the noisy lines with `weir patterns`, or raise the Helm value store.maxBytes "
            + "(--store.max-bytes)",
    };

    public static readonly FaultKind StoreDamaged = new("node.store_damaged", FaultLevel.Warning)
    {
        Meaning = "Some lines of the embedded store cannot be read. Searches of their period are marked as partial.",
        Cause = "the store has lost lines in {count:block}, because its file is damaged",
        Remedy = "check the disk and the kernel log; after an hour, this warning becomes a note",
    };

    public static readonly FaultKind StoreDamagedEarlier = new("node.store_damaged_earlier", FaultLevel.Note)
    {
        Meaning = "The embedded store still has blocks that were found to be damaged earlier.",
        Cause = "the store has lost lines in {count:block}, so searches of their period are partial",
        Remedy = "search a later period; the note ends when these blocks are evicted",
    };

    public static readonly FaultKind StoreConversionPaused = new("node.store_conversion_paused", FaultLevel.Note)
    {
        Meaning = "A store that was created without SQLite's `auto_vacuum` has to be copied once before its file can "
            + "shrink, and the disk has no room for the copy. All lines remain searchable.",
        Cause = "the store cannot shrink its file, because the disk needs {missing:bytes} more free space for a copy",
        Remedy = "free space on the disk, or lower --store.max-bytes; the conversion continues by itself",
    };

    public static readonly FaultKind StoreMaintenanceFailed = new("node.store_maintenance_failed", FaultLevel.Note)
    {
        Meaning = "A step of the embedded store's maintenance has failed, and is retried after 30 s to 10 min. The "
            + "other steps go on. It is a warning if the step keeps failing and the store exceeds its age or size.",
        Cause = "the store cannot [[{task}]][[{task:unless}merge or delete lines]]"
            + "[[, and exceeds its {exceeded} limit]]: {error}",
        Remedy = "[[{is_busy:unless}{is_damaged:unless}free space on the disk, or check the kernel log]]"
            + "[[{is_busy:if}end the other program that has the store's file open]]"
            + "[[{is_damaged:if}to have the readable lines copied to a new file, stop Weir, rename store.db to "
            + "store.db-damaged, and start Weir]]",
    };

    public static readonly FaultKind StoreUnavailable = new("node.store_unavailable", FaultLevel.Warning)
    {
        Meaning = "The embedded store cannot open its file, so it accepts no lines and searches are partial. Delivery "
            + "to other endpoints is not affected. Weir leaves the file in place, and retries every 30 s.",
        Cause = "the store cannot open {subject}[[: {error}]]",
        Remedy = "[[{is_busy:unless}{is_newer:unless}free space on the disk, and let Weir's user write to the store's "
            + "files]][[{is_busy:if}end the other program that has the file open]]"
            + "[[{is_newer:if}run the newer version, or move the file away to begin an empty store]]",
    };

    public static readonly FaultKind StoreReplaced = new("node.store_replaced", FaultLevel.Warning)
    {
        Meaning = "The file of the embedded store was too damaged to open or write. Weir has renamed it, begun a new "
            + "store, and copies the readable lines back. After that and an hour, this warning becomes a note.",
        Cause = "the store was damaged, and its old file {subject} takes {size:bytes}: "
            + "[[{is_pending:if}its lines are missing until they have been copied back]]"
            + "[[, for which the disk needs {missing:bytes} more free space]][[lines {period} may be missing]]"
            + "[[{is_pending:unless}{period:unless}all its lines have been copied back]]",
        Remedy = "[[{missing:if}free space on the disk, or delete the old file to give up its lines]]"
            + "[[{missing:unless}check the disk and the kernel log, unless the store was copied while it ran]]"
            + "[[{is_pending:unless}; delete the old file to end this problem, or Weir does when its lines expire]]",
    };

    public static readonly FaultKind CopyIncomplete = new("node.store_copy_incomplete", FaultLevel.Note)
    {
        Meaning = "The copy of `--store.copy` has skipped lines within the last hour, because they came faster than it "
            + "could store them, or its disk is full or failing. Delivery is not affected.",
        Cause = "the copy in the embedded store lacks {count:line}, so search, errors and patterns count too few",
        Remedy = "query the endpoint for these lines; weir_store_uncopied_lines_total has the reason",
    };
}
