namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of the <c>prometheus.exporter</c> components.</summary>
internal static class ExporterFaults
{
    private const string CheckEngine =
        "[[{is_denied:unless}check that Docker is running and that Weir's user can access its socket]]";

    public static readonly FaultKind ProcfsMissing = new("exporter.procfs_missing", FaultLevel.Error)
    {
        Meaning = "The proc file system is not at the expected path.",
        Cause = "procfs_path: {subject} does not exist",
        Remedy = "mount the host's /proc there",
    };

    public static readonly FaultKind CollectorDenied = new("exporter.collector_denied", FaultLevel.Warning)
    {
        Meaning = "Metrics are missing, because Weir may not read their files. It is a note if the collector only "
            + "runs by default.",
        Cause = "collector {subject} may not read its files[[ in {path}]]",
        Remedy = "give Weir's user read permission; otherwise {step_grant}",
        Privilege = Privilege.ReadAll,
        PodRemedy = FaultText.AddPodCapabilities("DAC_READ_SEARCH"),
    };

    public static readonly FaultKind CollectorFailed = new("exporter.collector_failed", FaultLevel.Warning)
    {
        Meaning = "A collector fails. It is a note if the collector only runs by default.",
        Cause = "collector {subject}: {error}",
        Remedy = "fix that, or remove the collector",
    };

    public static readonly FaultKind CollectorUnsupported = new("exporter.collector_unsupported", FaultLevel.Warning)
    {
        Meaning = "The configuration enables collectors that Weir does not have. The other collectors run.",
        Cause = "these collectors are not supported: {subject}",
        Remedy = "remove them from the configuration, and scrape node_exporter for their metrics",
    };

    public static readonly FaultKind ProcessesDenied = new("exporter.processes_denied", FaultLevel.Warning)
    {
        Meaning = "Details of other users' processes are omitted. It is a note if the configuration does not ask for "
            + "those processes.",
        Cause = "reading other users' processes[[ in group {subject}]] needs CAP_SYS_PTRACE",
        Remedy = "if you need these metrics, {step_grant}",
        Privilege = Privilege.Processes,
        PodRemedy = FaultText.AddPodCapabilities("SYS_PTRACE, DAC_READ_SEARCH"),
    };

    public static readonly FaultKind NoMatcher = new("exporter.no_matcher", FaultLevel.Warning)
    {
        Meaning = "prometheus.exporter.process has no matcher block.",
        Cause = "no processes are tracked, because there is no matcher block",
        Remedy = "add one: matcher { cmdline = [\".+\"] } tracks all processes",
    };

    public static readonly FaultKind IcmpDenied = new("exporter.icmp_denied", FaultLevel.Warning)
    {
        Meaning = "Weir may open neither a ping socket nor a raw socket, so every ICMP probe fails.",
        Cause = "ICMP probes fail without CAP_NET_RAW",
        Remedy = "{step_grant}",
        Privilege = Privilege.Icmp,
        PodRemedy = FaultText.AddPodCapabilities("NET_RAW"),
    };

    public static readonly FaultKind EngineUnavailable = new("exporter.engine_unavailable", FaultLevel.Warning)
    {
        Meaning = "prometheus.exporter.cadvisor cannot list Docker's containers.",
        Cause = "cgroup metrics have no container names: {error}",
        Remedy = CheckEngine + "[[{is_denied:if}{step_join_docker}]]",
        PodRemedy = CheckEngine + "[[{is_denied:if}add the ID of the socket's group " + FaultText.AddPodGroup + "]]",
    };
}
