using Weir.Node.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Services;

/// <param name="Services">Those in trouble first.</param>
/// <param name="More">The number of services beyond the limit.</param>
/// <param name="Missing">The nodes that have not answered in full, and why.</param>
/// <param name="Notes">How to read the list.</param>
internal sealed record ServiceList(
    IReadOnlyList<ServiceRow> Services, int More, IReadOnlyList<string> Missing, IReadOnlyList<string> Notes)
{
    /// <summary>The list says nothing about other platforms. Null if the node does not send it.</summary>
    public IReadOnlyList<PlatformRow>? Platforms { get; init; }
}

/// <param name="CheckedCount">The number of nodes on which the platform has listed its instances.</param>
/// <param name="UncheckedHosts">The nodes on which it has not answered.</param>
internal sealed record PlatformRow(string Name, int CheckedCount, IReadOnlyList<string> UncheckedHosts)
{
    public const string Kubernetes = "kubernetes";

    public static string GetName(PlatformKind kind) => kind.ToString().ToLowerInvariant();
}

/// <summary>A service on all hosts, or on one. A figure that is null is unknown.</summary>
internal sealed record ServiceRow(string Name)
{
    /// <summary>"" for none. Like the other fields that can be null, not every node sends it.</summary>
    public string? Project { get; init; }

    /// <summary>Its name, or PROJECT/NAME if another project has that name too.</summary>
    public string? Id { get; init; }

    /// <summary><c>kubernetes</c> if its project is a namespace; otherwise null.</summary>
    public string? Platform { get; init; }

    /// <summary>Null unless a node watches its workload, and that has replicas.</summary>
    public long? WantedReplicas { get; init; }

    public long? ReadyReplicas { get; init; }

    /// <summary>The terms of a search for its lines.</summary>
    public IReadOnlyList<string>? Filter { get; init; }

    /// <summary>A container with a generated name that has ended.</summary>
    public bool IsFinishedRun { get; init; }

    /// <summary>It is quiet, and its pods or containers no longer exist.</summary>
    public bool IsGone { get; init; }

    /// <summary>The newest first. Only those of the last hour, unless the service was requested.</summary>
    public IReadOnlyList<DeployRow>? Deploys { get; init; }

    /// <summary>The newest first. Only if the service was requested.</summary>
    public IReadOnlyList<EventRow>? Events { get; init; }

    /// <summary>Set if its last one-off run on a host has failed. That is no trouble.</summary>
    public EventRow? FailedRun { get; init; }

    /// <summary>The engine's word for its containers. Without any: logging, quiet or unknown.</summary>
    public string State { get; init; } = "";

    /// <summary>One of <see cref="TroubleWords"/>, or "".</summary>
    public string Trouble { get; init; } = "";

    /// <summary>All its trouble began before Weir watched the platform, and raises no alert.</summary>
    public bool IsTroubleInherited { get; init; }

    /// <summary>Silences cover all its instances in trouble. Null if it has none.</summary>
    public bool? IsTroubleSilenced { get; init; }

    public int HostCount { get; init; }

    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Without one-off runs, unless it has no others.</summary>
    public int ContainerCount { get; init; }

    public int RunningCount { get; init; }

    public IReadOnlyList<string> ContainerNames { get; init; } = [];

    public double? LinesPerMinute { get; init; }

    public double? BytesPerDay { get; init; }

    /// <summary>Entries in the last hour.</summary>
    public long? Errors { get; init; }

    /// <summary>The count is a lower bound.</summary>
    public bool HasMoreErrors { get; init; }

    public long? BacklogLines { get; init; }

    /// <summary>The count is a lower bound.</summary>
    public bool HasMoreBacklog { get; init; }

    public double? LastLineAgeSeconds { get; init; }

    /// <summary>In equal parts of the last hour, as is <see cref="ErrorTrend"/>.</summary>
    public long[] LineTrend { get; init; } = [];

    /// <summary>The first parts of <see cref="LineTrend"/> that are only lower bounds, as after a restart.</summary>
    public int UnknownTrendParts { get; init; }

    public long[] ErrorTrend { get; init; } = [];

    public IReadOnlyList<ServiceFinding> Findings { get; init; } = [];

    /// <summary>Only if one service was requested, as are its containers. Each is named after its host.</summary>
    public IReadOnlyList<ServiceRow>? ByHost { get; init; }

    public IReadOnlyList<ContainerRow>? Containers { get; init; }

    internal bool IsOfKubernetes => Platform == PlatformRow.Kubernetes;

    public string GetId() => Id ?? Name;

    /// <summary>Its name in a sentence. A workload always has its namespace.</summary>
    public string GetTitle() => IsOfKubernetes ? $"{Project}/{Name}" : GetId();
}

/// <summary>A deploy on one host, or a rollout over several.</summary>
/// <param name="FirstMs">On the first host, since the epoch.</param>
/// <param name="Change">Such as <c>changed from api:41 to api:42</c>.</param>
internal sealed record DeployRow(
    long FirstMs, long LastMs, string FromImage, string ToImage, string Change, int HostCount,
    IReadOnlyList<string> Hosts);

/// <param name="Kind">crash, out_of_memory, restart, failed_run or warning.</param>
/// <param name="AtMs">Since the epoch.</param>
internal sealed record EventRow(string Kind, long AtMs, string Host, string Instance, string ExitCode)
{
    /// <summary>A Kubernetes event. Only this kind has a reason, a message and a count.</summary>
    public const string Warning = "warning";

    public string? Reason { get; init; }

    public string? Message { get; init; }

    public int? Count { get; init; }
}

/// <summary>A finding of the host checks about a service.</summary>
/// <param name="Service">By the labels of the engine, which the lines need not share.</param>
internal sealed record ServiceFinding(
    string Check, string Host, string Service, string Project, string Summary, string Remedy, string Example,
    IReadOnlyList<string>? Commands = null, string? Severity = null)
{
    public IReadOnlyList<string> RemedySteps => RemedySyntax.ListSteps(Remedy);

    /// <summary>Its project is a namespace, and it has no host.</summary>
    internal bool IsOfWorkload => FindingKind.IsOfWorkload(FindingKind.Find(Check, isCritical: true)?.Check);
}

/// <param name="ExitCode">Of its last exit; "" if that is unknown, as for the reason.</param>
/// <param name="CpuSeconds">Since its start.</param>
internal sealed record ContainerRow(
    string Name, string Host, string Image, string State, string Trouble, double? UptimeSeconds, long? Restarts,
    string ExitCode, string ExitReason, double? ExitAgeSeconds, double? CpuSeconds, long? MemoryBytes)
{
    /// <summary>A <see cref="ServiceVerdict.Word"/>.</summary>
    public string? Condition { get; init; }

    /// <summary>A check ignores it: it was replaced, is a single run, or counts only if it is named.</summary>
    public bool IsOptional { get; init; }

    public string? StartError { get; init; }

    /// <summary>Null stands for containers.</summary>
    public string? Platform { get; init; }

    /// <summary>The platform's explanation of the condition.</summary>
    public string? Cause { get; init; }

    public string? Remedy { get; init; }

    public IReadOnlyList<string> RemedySteps => RemedySyntax.ListSteps(Remedy);

    /// <summary>Set if it has exited, and Weir has no recent lines of it.</summary>
    public string? LogsCommand { get; init; }

    /// <summary>Such as <c>Deployment</c>, if the row stands for a whole workload. Its pods are further, optional
    /// rows, whose host is their Kubernetes node.</summary>
    public string? WorkloadKind { get; init; }

    public int? ReadyReplicas { get; init; }

    public int? WantedReplicas { get; init; }

    /// <summary>A check judges it only if it is named, as for a unit or a Job.</summary>
    public bool IsJudgedByName { get; init; }

    internal bool IsPod => Platform == PlatformRow.Kubernetes && WorkloadKind is null;

    public ServiceVerdict Judge() => ServiceJudge.Judge(Condition);
}
