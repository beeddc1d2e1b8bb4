namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of log files and of the globs that find them.</summary>
internal static class FileFaults
{
    private const string Unread = "{count:file} cannot be read";

    private const string GrantPositions = "let the user that runs weir read the file and enter the folders above it";

    /// <summary>The commands that grant access: joining the file's group if that is enough, or else a drop-in.
    /// </summary>
    private const string GrantAccess = "[[to grant that, {step_join_readers}]][[{step_join_readers:unless}"
        + FaultText.RestartForGroup + "]][[{step_join_readers:unless}; to let Weir read all files, {step_read_all}]]";

    public static readonly FaultKind Denied = new("file.denied", FaultLevel.Error)
    {
        Meaning = "Weir's user cannot open a file. The configuration names it, it was read before, or its glob matches "
            + "no readable file.",
        Cause = "[[{subject}: ]][[its rotated file {rotated}: ]]permission denied",
        Remedy = "let {step_user} read the file, and give it execute permission on the folders above; " + GrantAccess
            + "; Weir then catches up by itself, unless the file was rotated away",
        Summary = Unread,
    };

    public static readonly FaultKind FolderUnreadable = new("file.folder_unreadable", FaultLevel.Error)
    {
        Meaning = "Weir's user cannot enter or list a folder that a glob needs.",
        Cause = "{subject}: permission denied",
        Remedy = "let {step_user} list and enter this folder; " + GrantAccess,
        Summary = "{count:folder} cannot be read",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind NameInvalid = new("file.name_invalid", FaultLevel.Warning)
    {
        Meaning = "A wildcard found a file or folder whose name is not valid UTF-8. Weir cannot open it.",
        Cause = "{subject} cannot be read, because its name is not valid UTF-8",
        Remedy = "rename it, or exclude it with a wildcard in {own_exclude}",
        Summary = "{count:name} cannot be decoded",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind Skipped = new("file.skipped", FaultLevel.Note)
    {
        Meaning = "A wildcard found a file or folder that Weir's user cannot read.",
        Cause = "{subject} is skipped: permission denied",
        Remedy = "to collect it, let {step_user} read it; " + GrantAccess + "; to end this note without collecting it, "
            + "name it in {own_exclude}, a folder as FOLDER/**",
    };

    public static readonly FaultKind Missing = new("file.missing", FaultLevel.Warning)
    {
        Meaning = "A target names a file that does not exist.",
        Cause = "[[{subject}: ]][[its rotated file {rotated}: ]]there is no such file",
        Remedy = "check the path; it is read as soon as it appears",
        Summary = Unread,
        Effect = HealthEffect.Unhealthy,
    };

    public static readonly FaultKind NoMatch = new("file.no_match", FaultLevel.Warning)
    {
        Meaning = "None of a component's globs has matched a file since the start, or for a minute. It is a note with "
            + "`optional = true` in `local.file_match`, as in the built-in configuration.",
        Cause = "{subject}[[ matches{alone:if}]][[ and {others:more glob} match]] no file",
        Remedy = "check the spelling, and in a container whether the folder is mounted: a file is read as soon as it "
            + "appears",
    };

    public static readonly FaultKind PodUnmatched = new("file.pod_unmatched", FaultLevel.Note)
    {
        Meaning = "A running pod of this node is a target, but its path matches no file, so its logs are not read. "
            + "This happens to static pods, such as etcd, if the path is built from the pod's UID.",
        Cause = "no log is read of the running pod {subject}[[ and {others:more pod}]], because {path} matches no "
            + "file",
        Remedy = "[[{replacement:unless}correct the rule that sets __path__: the kubelet writes "
            + "/var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log]][[a static pod's folder is named after a hash, so add "
            + "a last rule with the source_labels __meta_kubernetes_pod_annotation_kubernetes_io_config_hash and "
            + "__meta_kubernetes_pod_container_name, separator \"/\", regex \"(.+/.+)\", target_label \"__path__\" "
            + "and replacement \"{replacement}\"]]",
        WarnsInLog = true,
    };

    public static readonly FaultKind BrokenLink = new("file.broken_link", FaultLevel.Warning)
    {
        Meaning = "The globs match only symbolic links whose targets do not exist.",
        Cause = "{subject} is a broken link, and no other file matches",
        Remedy = "in a container, mount the folder of its target, such as /var/lib/docker/containers",
    };

    public static readonly FaultKind TargetInvalid = new("file.target_invalid", FaultLevel.Error)
    {
        Meaning = "A target has no path, or a malformed glob.",
        Cause = "[[{error}]][[a target has no {label}]]",
        Remedy = "set {own_path} to a file path or a valid glob, then `weir reload`",
    };

    public static readonly FaultKind Hidden = new("file.hidden", FaultLevel.Error)
    {
        Meaning = "The path is in /tmp or /var/tmp, which systemd replaces with empty folders for the service.",
        Cause = "{subject}: hidden by systemd's PrivateTmp",
        Remedy = "{step_grant}",
        Privilege = Privilege.HostTmp,
        Summary = Unread,
    };

    public static readonly FaultKind PositionsHidden = new("file.positions_hidden", FaultLevel.Warning)
    {
        Meaning = "At its first start, the service cannot see the previous agent's positions in /tmp or /var/tmp.",
        Cause = "PrivateTmp hides legacy_positions_file, so lines may be sent again",
        Remedy = "remove the argument",
        PromtailRemedy = "set filename under positions to a path outside /tmp and /var/tmp",
    };

    public static readonly FaultKind PositionsDenied = new("file.positions_denied", FaultLevel.Error)
    {
        Meaning = "On new storage, a source cannot read the positions file of Promtail or Alloy. It waits, because it "
            + "would otherwise send all logs again.",
        Cause = "the source waits for the previous agent's positions in {subject}: permission denied",
        Remedy = GrantPositions + "; the source then starts by itself; to send all logs again instead, remove the file",
        Summary = "{count:source waits|sources wait} for a positions file that cannot be read",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind PositionsIgnored = new("file.positions_ignored", FaultLevel.Warning)
    {
        Meaning = "On storage that has been in use, a source cannot read the positions file of Promtail or Alloy. It "
            + "reads logs that have no position in Weir as if they were new.",
        Cause = "the previous agent's positions in {subject} are ignored, so lines may be sent again: permission "
            + "denied",
        Remedy = GrantPositions + "; if the positions are no longer needed, remove the file",
    };

    public static readonly FaultKind MountRotated = new("file.mount_rotated", FaultLevel.Error)
    {
        Meaning = "A single file is mounted, and it has not grown for 30 seconds since it was renamed or deleted on "
            + "the host. A mount stays with the old file, so Weir cannot see the new one.",
        Cause = "[[{subject}: ]]the mounted file was renamed or deleted on the host, so its new lines cannot be read",
        Remedy = "mount the log's folder instead of the file, and recreate the container",
        Summary = Unread,
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind IsDirectory = new("file.is_directory", FaultLevel.Error)
    {
        Meaning = "A target names a directory.",
        Cause = "[[{subject}: ]]it is a directory",
        Remedy = "select the files in it with a glob in {own_glob}",
        Summary = Unread,
    };

    public static readonly FaultKind NotRegular = new("file.not_regular", FaultLevel.Error)
    {
        Meaning = "A target names a special file, which has no positions to resume from.",
        Cause = "[[{subject}: ]]the path is a pipe, a socket or a device",
        Remedy = "specify a regular file",
        Summary = Unread,
    };

    public static readonly FaultKind NoDescriptors = new("file.no_descriptors", FaultLevel.Error)
    {
        Meaning = "The process or the system has reached its limit of open files.",
        Cause = "[[{subject}: ]][[its rotated file {rotated}: ]]no file descriptors are left"
            + "[[ (the limit is {limit})]]",
        Remedy = "[[{system:unless}{step_raise_open_files}]][[{system:if}raise the sysctl fs.file-max]]",
        Summary = Unread,
        Runbook = "WeirOpenFilesShort",
    };

    public static readonly FaultKind Unreadable = new("file.unreadable", FaultLevel.Error)
    {
        Meaning = "The file system returned an error, such as an I/O error or a stale NFS handle.",
        Cause = "[[{subject}: ]][[its rotated file {rotated}: ]]{error}",
        Remedy = "check that the file and its disk are readable",
        Summary = Unread,
    };

    public static readonly FaultKind Unresponsive = new("file.unresponsive", FaultLevel.Error)
    {
        Meaning = "A read of a file or journal, or a scan for files, has not returned for a minute.",
        Cause = "[[{subject}: ]]the file system does not respond",
        Remedy = "check its disk, or the server of its network mount",
        Summary = Unread,
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind DeletedUnread = new("file.deleted_unread", FaultLevel.Note)
    {
        Meaning = "A file was deleted before all of its lines were in the spool. Weir keeps it open and reads it.",
        Cause = "{subject} was deleted, and {bytes:bytes} of it are still to be read",
        Remedy = "do not stop or restart Weir until this note is gone: a stop saves only what reaches the spool and "
            + "its reserve within 5 s",
        Runbook = "WeirEntriesLost",
    };

    public static readonly FaultKind StillWritten = new("file.still_written", FaultLevel.Error)
    {
        Meaning = "An application writes to a log that was deleted, or moved out of its folder, and that Weir has "
            + "closed. Those lines are lost.",
        Cause = "an application still writes to a deleted or moved file of {subject}, and those lines cannot be read",
        Remedy = "restart the application, and make it reopen its log after each rotation (logrotate: postrotate or "
            + "copytruncate)",
        Summary = Unread,
        Effect = HealthEffect.None,
        Runbook = "WeirEntriesLost",
    };

    public static readonly FaultKind ArchiveTruncated = new("file.archive_truncated", FaultLevel.Error)
    {
        Meaning = "A compressed file ends early. The lines before that point were read.",
        Cause = "[[{subject}: ]]the compressed file is truncated",
        Remedy = "wait until it is fully written, or replace it with a complete copy",
        Summary = Unread,
    };

    public static readonly FaultKind ArchiveCorrupt = new("file.archive_corrupt", FaultLevel.Error)
    {
        Meaning = "A file cannot be decompressed in the configured format.",
        Cause = "[[{subject}: ]]the compressed file is corrupt, incomplete or in another format",
        Remedy = "check decompression.format, or replace it",
        Summary = Unread,
    };

    public static readonly FaultKind InvalidBytes = new("file.invalid_bytes", FaultLevel.Warning)
    {
        Meaning = "In the last hour, a file had bytes that are invalid in its configured encoding.",
        Cause = "[[{subject}: ]]invalid [[{encoding} ]]bytes are being replaced",
        Remedy = "set encoding to match the file, for example to \"windows-1252\"",
    };

    public static readonly FaultKind Utf16 = new("file.utf16", FaultLevel.Warning)
    {
        Meaning = "Every other byte of a file is zero, as in UTF-16 text.",
        Cause = "[[{subject}: ]]it seems to be UTF-16 without a byte order mark",
        Remedy = "set encoding to \"utf-16le\" or \"utf-16be\"",
    };

    public static readonly FaultKind LineIncomplete = new("file.line_incomplete", FaultLevel.Warning)
    {
        Meaning = "The last bytes of a file have waited 10 seconds for a line feed, and their writer may still have "
            + "the file open.",
        Cause = "[[{subject}: ]]the last line is incomplete",
        Remedy = "make the application end each line with a line feed and flush it",
    };

    public static readonly FaultKind TruncatedWhileDown = new("file.truncated_while_down", FaultLevel.Warning)
    {
        Meaning = "A file was truncated while Weir was not running. The warning lasts an hour.",
        Cause = "[[{subject}: ]]it was truncated while weir was down and no copy was found, so its last lines may be "
            + "missing",
        Remedy = "configure rotation to keep a copy in or below the same folder",
    };

    public static readonly FaultKind CopyUncertain = new("file.copy_uncertain", FaultLevel.Warning)
    {
        Meaning = "Weir cannot tell whether another file is a rotated copy of a log. The warning lasts an hour.",
        Cause = "[[{subject}: ]]{rotated} may be a copy with unread lines, or another log, and is not read",
        Remedy = "if it is a copy, add it to the targets, and name future copies like app.log.1",
    };

    public static readonly FaultKind CopyAssumed = new("file.copy_assumed", FaultLevel.Note)
    {
        Meaning = "A file was replaced or rewritten, and starts with the same lines as before. Their dates or its "
            + "preserved modification time suggest that it is the same log. The note lasts an hour.",
        Cause = "{subject} was replaced or rewritten, and its first {bytes:bytes} were skipped because they equal "
            + "lines that were already read",
        Remedy = "no action is needed for a fetched or moved log; if a job prints these lines again in each run, put "
            + "the time in its first line",
    };

    public static readonly FaultKind RotatedExcluded = new("file.rotated_excluded", FaultLevel.Warning)
    {
        Meaning = "An excluded file may be a rotated file of a log, but its name or its times leave doubt, so it is "
            + "not read. It is only a note if the file is probably another log. It lasts an hour.",
        Cause = "[[{subject}: ]]{rotated} may be a rotated file with unread lines, but is excluded and not read",
        Remedy = "if it is a rotated file, add an uncompressed copy to the targets, and name future ones like "
            + "app.log.1 or stop excluding them",
    };

    public static readonly FaultKind RotatedUnreadable = new("file.rotated_unreadable", FaultLevel.Warning)
    {
        Meaning = "A file that was rotated before Weir could read it cannot be opened or decompressed. The warning "
            + "lasts an hour.",
        Cause = "[[{subject}: ]]its rotated file {rotated} may have unread lines and cannot be read",
        Remedy = "add an uncompressed copy that weir's user can read to the targets",
    };
}
