namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of components that discover targets, or that poll a file, a URL or an object.</summary>
internal static class DiscoveryFaults
{
    public static readonly FaultKind FileUnusable = new("discovery.file_unusable", FaultLevel.Error)
    {
        Meaning = "The file of local.file, import.file or discovery.file is unreadable or invalid. Its last valid "
            + "content stays in use.",
        Cause = "{error}",
        Remedy = "check that the file exists, that Weir's user can read it, and that its content is valid",
    };

    public static readonly FaultKind RequestFailed = new("discovery.request_failed", FaultLevel.Error)
    {
        Meaning = "The server of remote.http, import.http or HTTP discovery gives no usable response. The last one "
            + "stays in use.",
        Cause = "[[{subject}: ]]{error}",
        Remedy = "check the url, the credentials and the server's log; after a redirect to another server, use that "
            + "server's address as the url",
    };

    public static readonly FaultKind LookupFailed = new("discovery.lookup_failed", FaultLevel.Error)
    {
        Meaning = "A DNS lookup fails. The previous result stays in use.",
        Cause = "cannot resolve [[{subject}: ]]{error}",
        Remedy = "check the name, and the name servers in /etc/resolv.conf",
    };

    public static readonly FaultKind ObjectMissing = new("discovery.object_missing", FaultLevel.Error)
    {
        Meaning = "A Secret or ConfigMap does not exist. It is a warning if only a monitor resource refers to it.",
        Cause = "{subject} does not exist",
        Remedy = "create it, or correct name and namespace",
    };

    public static readonly FaultKind ContentIgnored = new("discovery.content_ignored", FaultLevel.Warning)
    {
        Meaning = "A part of a list of targets is ignored, such as a misspelled key.",
        Cause = "{error}",
        Remedy = "correct the list of targets",
    };

    public static readonly FaultKind AllDropped = new("discovery.all_dropped", FaultLevel.Warning)
    {
        Meaning = "The rules of discovery.relabel drop all of its targets. It is a note if only scrapes use them.",
        Cause = "0 of {targets} targets kept: its rules drop every one, so nothing is read",
        Remedy = "compare its rules with the labels of its targets (`weir nodes NODE`)",
    };

    public static readonly FaultKind ProcessesHidden = new("discovery.processes_hidden", FaultLevel.Warning)
    {
        Meaning = "discovery.process sees no other process.",
        Cause = "{subject} shows no process but Weir",
        Remedy = "in a container, use the host's PID namespace, and elsewhere remove hidepid or ProtectProc",
    };
}
