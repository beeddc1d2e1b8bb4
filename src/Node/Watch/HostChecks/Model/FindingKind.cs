using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>A kind of finding about a service.</summary>
/// <param name="Id">The id in the API. Kinds with the same id share an alert, and differ in their severity.</param>
/// <param name="Name">The name of the kind's alerts.</param>
/// <param name="Trouble">The trouble shown for the service while the alert fires.</param>
internal sealed record FindingKind(HostCheck Check, string Id, string Name, ServiceTrouble Trouble, bool IsCritical)
{
    public static FindingKind Down { get; } =
        new(HostCheck.Down, "down", "ContainerDown", ServiceTrouble.Down, IsCritical: true);

    public static FindingKind Absent { get; } =
        new(HostCheck.Absent, "down", "ContainerDown", ServiceTrouble.NotBack, IsCritical: false);

    public static FindingKind Crashing { get; } =
        new(HostCheck.Crashes, "crashes", "ContainerCrashing", ServiceTrouble.Crashing, IsCritical: true);

    public static FindingKind Unhealthy { get; } =
        new(HostCheck.Health, "health", "ContainerUnhealthy", ServiceTrouble.Unhealthy, IsCritical: false);

    public static FindingKind UnitFailed { get; } =
        new(HostCheck.UnitFailed, "unit_failed", "UnitFailed", ServiceTrouble.Failed, IsCritical: false);

    public static FindingKind UnitCrashing { get; } =
        new(HostCheck.UnitCrashes, "unit_crashes", "UnitCrashing", ServiceTrouble.Crashing, IsCritical: true);

    public static FindingKind WorkloadCrashing { get; } = new(
        HostCheck.WorkloadCrashes, "workload_crashes", "WorkloadCrashing", ServiceTrouble.Crashing, IsCritical: false);

    public static FindingKind WorkloadStuck { get; } =
        new(HostCheck.WorkloadStuck, "workload_stuck", "WorkloadStuck", ServiceTrouble.Stuck, IsCritical: false);

    public static FindingKind WorkloadDown { get; } =
        new(HostCheck.WorkloadDown, "workload_down", "WorkloadDown", ServiceTrouble.Down, IsCritical: true);

    public static FindingKind JobFailed { get; } =
        new(HostCheck.JobFailed, "job_failed", "JobFailed", ServiceTrouble.Failed, IsCritical: false);

    public static IReadOnlyList<FindingKind> All { get; } =
    [
        new(HostCheck.Memory, "memory", "OutOfMemoryKill", ServiceTrouble.OutOfMemory, IsCritical: false),
        Crashing,
        Down,
        Absent,
        Unhealthy,
        UnitFailed,
        UnitCrashing,
        WorkloadCrashing,
        WorkloadStuck,
        WorkloadDown,
        JobFailed,
    ];

    public static bool IsOfUnit(HostCheck? check) => check is HostCheck.UnitFailed or HostCheck.UnitCrashes;

    public static bool IsOfWorkload(HostCheck? check) =>
        check is HostCheck.WorkloadCrashes or HostCheck.WorkloadStuck or HostCheck.WorkloadDown or HostCheck.JobFailed;

    /// <returns>Null if the check is not about services.</returns>
    public static FindingKind? Find(HostCheck check) => All.FirstOrDefault(kind => kind.Check == check);

    /// <returns>The kind of an alert; null if it is not about a service.</returns>
    public static FindingKind? Find(string id, bool isCritical) =>
        All.Where(kind => kind.Id == id).MinBy(kind => kind.IsCritical != isCritical);
}
