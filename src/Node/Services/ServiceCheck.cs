using Weir.Node.HostChecks.Model;
using Weir.Node.Terminal;
using Weir.Protocol.Cluster;

namespace Weir.Node.Services;

/// <summary>A container that keeps a check from passing.</summary>
internal sealed record Objection(ServiceRow Service, ContainerRow Container)
{
    public bool IsUnit => IsOn(PlatformKind.Systemd);

    public bool IsOn(PlatformKind platform) => Container.Platform == PlatformRow.GetName(platform);
}

/// <summary>The verdict of <c>weir services --check</c>. It is pure.</summary>
/// <param name="Judged">The number of containers that count.</param>
/// <param name="IsPartial">The list is incomplete.</param>
internal sealed record ServiceCheck(List<Objection> Failures, List<Objection> Doubts, int Judged, bool IsPartial)
{
    /// <summary>On purpose, while others run.</summary>
    public List<Objection> Stopped { get; init; } = [];

    /// <summary>They have ended with success, which passes the check.</summary>
    public List<Objection> Finished { get; init; } = [];

    /// <summary>A node watches systemd, whose units count only if they are named.</summary>
    public bool HasUnits { get; init; }

    public int Running { get; init; }

    /// <summary>That of all judged instances, or that of containers if they differ.</summary>
    public PlatformKind Platform { get; init; }

    public int ExitCode
    {
        get
        {
            if (Failures.Count > 0) return ExitCodes.Failed;
            return Doubts.Count > 0 || Judged == 0 || IsPartial ? ExitCodes.Undecided : ExitCodes.Done;
        }
    }

    /// <param name="isNamed">The list is a selection.</param>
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
