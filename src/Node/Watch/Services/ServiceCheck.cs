using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Services;

/// <summary>A container with its service, as a check reports it: usually as a reason not to pass.</summary>
internal sealed record Objection(ServiceRow Service, ContainerRow Container)
{
    public bool IsUnit => IsOn(PlatformKind.Systemd);

    public bool IsOn(PlatformKind platform) => Container.Platform == PlatformRow.GetName(platform);
}

/// <summary>The verdict of <c>weir services --check</c>. It is pure.</summary>
/// <param name="Judged">The number of containers that the check evaluated.</param>
/// <param name="IsPartial">The list is incomplete.</param>
internal sealed record ServiceCheck(List<Objection> Failures, List<Objection> Doubts, int Judged, bool IsPartial)
{
    /// <summary>The containers that were stopped on purpose. They count as failures instead if the list is complete,
    /// and no other container is up, failing or undecided.</summary>
    public List<Objection> Stopped { get; init; } = [];

    /// <summary>The containers that exited successfully, which passes the check.</summary>
    public List<Objection> Finished { get; init; } = [];

    /// <summary>Whether the check was given no name although a node watches systemd. A check covers a unit only if the
    /// unit is named.</summary>
    public bool HasUnits { get; init; }

    public int Running { get; init; }

    /// <summary>The platform of all evaluated instances, or the container engine if they differ.</summary>
    public PlatformKind Platform { get; init; }

    public int ExitCode
    {
        get
        {
            if (Failures.Count > 0) return ExitCodes.Failed;
            return Doubts.Count > 0 || Judged == 0 || IsPartial ? ExitCodes.Undecided : ExitCodes.Done;
        }
    }

    /// <param name="isNamed">Whether the list was requested for a specific name.</param>
    public static ServiceCheck Decide(ServiceList list, bool isNamed)
    {
        var all = list.Services
            .SelectMany(service => service.Containers ?? [], (service, container) => new Objection(service, container))
            .ToList();
        var judged = all.FindAll(known => !known.Container.IsOptional);
        if (isNamed && judged.Count == 0) judged = all.FindAll(known => !known.IsOn(PlatformKind.Kubernetes));
        var running = Select(CheckResult.Up);
        var stopped = Select(CheckResult.Stopped);
        var failures = Select(CheckResult.Failed, CheckResult.Failing);
        var doubts = Select(CheckResult.Pending, CheckResult.Unknown);
        var isPartial = list.Missing.Count > 0 || list.More > 0;
        var isAllStopped = running.Count + doubts.Count + failures.Count == 0 && !isPartial;
        return new ServiceCheck(isAllStopped ? stopped : failures, doubts, judged.Count, isPartial)
        {
            Stopped = isAllStopped ? [] : stopped, Running = running.Count, Finished = Select(CheckResult.Finished),
            HasUnits = !isNamed && (list.Platforms ?? []).Any(platform =>
                platform.CheckedCount > 0 && platform.Name == PlatformRow.GetName(PlatformKind.Systemd)),
            Platform = Array.Find(Enum.GetValues<PlatformKind>(), kind => judged.TrueForAll(known => known.IsOn(kind))),
        };

        List<Objection> Select(params CheckResult[] results) =>
            judged.FindAll(known => results.Contains(known.Container.Judge().Check));
    }
}
