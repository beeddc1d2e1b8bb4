namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of the systemd journal.</summary>
internal static class JournalFaults
{
    private const string Unread = "the systemd journal cannot be read";

    private const string Regroup = "[[on the host, run `sudo chgrp -R systemd-journal {folder} && sudo chmod -R g+rX "
        + "{folder} && sudo chmod g+s {folder}`; ]]";

    public static readonly FaultKind LibraryMissing = new("journal.library_missing", FaultLevel.Error)
    {
        Meaning = "libsystemd is not installed, or is older than version 230.",
        Cause = "{subject} is not installed or is too old, and Weir needs it to read a journal[[: {error}]]",
        Remedy = "install the package libsystemd0 (Debian, Ubuntu) or systemd-libs (Fedora, Arch); Alpine has none: "
            + "use an image based on Debian",
        Summary = Unread,
    };

    public static readonly FaultKind Missing = new("journal.missing", FaultLevel.Error)
    {
        Meaning = "The journal directory does not exist, or has no journal files.",
        Cause = "[[directory {subject} does not exist or is not accessible{named:if}]][[no journal found in "
            + "{subject}{host:if}]][[{subject}: no journal file yet{empty:if}]]",
        Remedy = "check path, and that journald stores a journal; in a container, mount it from the host[[, with "
            + "/etc/machine-id{host:if}]]",
        Summary = Unread,
    };

    public static readonly FaultKind MachineUnknown = new("journal.machine_unknown", FaultLevel.Error)
    {
        Meaning = "The machine ID is unreadable, or matches no folder of the persistent journal.",
        Cause = "[[no journal for this machine ({machine}) in {subject}]][[{file} cannot be read, and it identifies "
            + "this host's journal]]",
        Remedy = "in a container, also mount the host's /etc/machine-id; for another machine's journal, set path",
        Summary = Unread,
    };

    public static readonly FaultKind Denied = new("journal.denied", FaultLevel.Error)
    {
        Meaning = "Weir's user cannot read some or all of the journal files. Weir delivers their entries once "
            + "it can read them.",
        Cause = "{subject}: [[{denied} of {files} files are skipped, because ]]"
            + "Weir's user [[{user} ]]lacks read permission[[ (the files belong to the group {owner})]]",
        Remedy = Regroup + "{step_join_journal}",
        PodRemedy = Regroup + "add [[the group {gid}]][[{gid:unless}the ID of the node's systemd-journal group]] "
            + FaultText.AddPodGroup,
        Summary = Unread,
    };

    public static readonly FaultKind Unreadable = new("journal.unreadable", FaultLevel.Error)
    {
        Meaning = "libsystemd cannot open, watch or read the journal. Weir retries with backoff.",
        Cause = "{error}",
        Remedy = "check the files with `sudo journalctl --verify`[[, and raise fs.inotify.max_user_instances and "
            + "fs.inotify.max_user_watches{watch:if}]]",
        Summary = Unread,
    };

    public static readonly FaultKind NamespaceUnread = new("journal.namespace_unread", FaultLevel.Note)
    {
        Meaning = "Units with LogNamespace= write to a journal of their own, and no component reads it.",
        Cause = "the journal of the namespace {name} is not read, so the output of its units is not collected "
            + "({subject})",
        Remedy = "to collect it, set `namespaces = [\"*\"]` in the component; to end this note without collecting "
            + "it, set `namespaces = []`",
        PromtailRemedy = "to collect it, add a journal job whose path is {subject}",
    };

    public static readonly FaultKind TooManyNamespaces = new("journal.too_many_namespaces", FaultLevel.Warning)
    {
        Meaning = "A component selects more journals of namespaces than it can follow.",
        Cause = "{subject} is not read, because the component already reads {limit} journals of namespaces",
        Remedy = "name the namespaces in `namespaces`, and spread them over several components; or remove the "
            + "folders of those that are no longer used",
    };

    public static readonly FaultKind ClockAhead = new("journal.clock_ahead", FaultLevel.Warning)
    {
        Meaning = "The last entry read is more than a minute ahead of the clock.",
        Cause = "the last entry read has a timestamp in the future, so entries of other hosts or boots may be "
            + "skipped",
        Remedy = "check the clocks of the hosts that write this journal",
    };

    public static readonly FaultKind FileSkipped = new("journal.file_skipped", FaultLevel.Warning)
    {
        Meaning = "libsystemd skips a journal file that is damaged, or whose format is newer than the library.",
        Cause = "{subject} is skipped: {error}",
        Remedy = "remove it if `sudo journalctl --verify` reports damage (name the file with --file); otherwise run "
            + "Weir with a libsystemd as new as the host's",
        Effect = HealthEffect.None,
    };
}
