using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Services;

/// <param name="Services">The services, with those in trouble first.</param>
/// <param name="More">The number of services beyond the limit.</param>
/// <param name="Missing">The nodes that have not answered in full, and why.</param>
/// <param name="Notes">Notes for the user on how to interpret the list.</param>
internal sealed record ServiceList(
    IReadOnlyList<ServiceRow> Services, int More, IReadOnlyList<string> Missing, IReadOnlyList<string> Notes)
{
    /// <summary>The platforms that the list covers.</summary>
    public IReadOnlyList<PlatformRow>? Platforms { get; init; }
}

/// <param name="CheckedCount">The number of nodes on which the platform has listed its instances.</param>
/// <param name="UncheckedHosts">The nodes on which the platform did not answer.</param>
internal sealed record PlatformRow(string Name, int CheckedCount, IReadOnlyList<string> UncheckedHosts)
{
    public const string Kubernetes = "kubernetes";

    public static string GetName(PlatformKind kind) => kind.ToString().ToLowerInvariant();
}

/// <summary>A service on all hosts, or on one. A figure that is null is unknown.</summary>
internal sealed record ServiceRow(string Name)
{
    /// <summary>The Compose project or namespace, or empty if there is none.</summary>
    public string? Project { get; init; }

    /// <summary>The service's name, or PROJECT/NAME if another project has a service of that name.</summary>
    public string? Id { get; init; }

    /// <summary><c>kubernetes</c> if <see cref="Project"/> is a namespace, otherwise null.</summary>
    public string? Platform { get; init; }

    /// <summary>The desired number of replicas. Null unless a node watches the workload and the workload has
    /// replicas.</summary>
    public long? WantedReplicas { get; init; }

    public long? ReadyReplicas { get; init; }

    /// <summary>The search terms that select the service's lines.</summary>
    public IReadOnlyList<string>? Filter { get; init; }

    /// <summary>Whether the row is a container with a generated name that has exited.</summary>
    public bool IsFinishedRun { get; init; }

    /// <summary>Whether the service is quiet and its pods or containers no longer exist.</summary>
    public bool IsGone { get; init; }

    /// <summary>The deploys, newest first. Limited to the last hour unless the service was requested by name.</summary>
    public IReadOnlyList<DeployRow>? Deploys { get; init; }

    /// <summary>Crashes, restarts and other events, newest first. Null unless the request has a name or is for
    /// <c>--check</c>. For <c>--check</c> and other brief requests, the only events are failed last runs.</summary>
    public IReadOnlyList<EventRow>? Events { get; init; }

    /// <summary>The service's last one-off run on a host, if it failed. This does not count as trouble.</summary>
    public EventRow? FailedRun { get; init; }

    /// <summary>The state of the service's containers, as the engine names it. Without containers: logging, quiet or
    /// unknown.</summary>
    public string State { get; init; } = "";

    /// <summary>One of <see cref="TroubleWords"/>, or "".</summary>
    public string Trouble { get; init; } = "";

    /// <summary>Whether all of the service's trouble began before Weir watched the platform. Such trouble raises no
    /// alert.</summary>
    public bool IsTroubleInherited { get; init; }

    /// <summary>Whether silences cover all instances that are in trouble. Null if no instance is.</summary>
    public bool? IsTroubleSilenced { get; init; }

    public int HostCount { get; init; }

    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The number of containers. One-off runs count only if the service has no other containers.</summary>
    public int ContainerCount { get; init; }

    public int RunningCount { get; init; }

    public IReadOnlyList<string> ContainerNames { get; init; } = [];

    public double? LinesPerMinute { get; init; }

    public double? BytesPerDay { get; init; }

    /// <summary>The bytes of the last <see cref="MeasuredSeconds"/>, while that is too short for a daily
    /// figure.</summary>
    public double? MeasuredBytes { get; init; }

    public double? MeasuredSeconds { get; init; }

    /// <summary>The number of error entries in the last hour.</summary>
    public long? Errors { get; init; }

    /// <summary>Whether the real number of errors may be higher than <see cref="Errors"/>.</summary>
    public bool HasMoreErrors { get; init; }

    public long? BacklogLines { get; init; }

    /// <summary>Whether <see cref="BacklogLines"/> is only a lower bound.</summary>
    public bool HasMoreBacklog { get; init; }

    public double? LastLineAgeSeconds { get; init; }

    /// <summary>Line counts in equal buckets of the last hour. <see cref="ErrorTrend"/> has the same buckets.</summary>
    public long[] LineTrend { get; init; } = [];

    /// <summary>How many leading buckets of <see cref="LineTrend"/> are only lower bounds, as after a
    /// restart.</summary>
    public int UnknownTrendParts { get; init; }

    public long[] ErrorTrend { get; init; } = [];

    public IReadOnlyList<ServiceFinding> Findings { get; init; } = [];

    /// <summary>One row for each host, named after the host. Like <see cref="Containers"/>, it is set only if details
    /// were requested.</summary>
    public IReadOnlyList<ServiceRow>? ByHost { get; init; }

    public IReadOnlyList<ContainerRow>? Containers { get; init; }

    internal bool IsOfKubernetes => Platform == PlatformRow.Kubernetes;

    public string GetId() => Id ?? Name;

    /// <summary>Returns the service's name for messages. A workload's name always includes its namespace.</summary>
    public string GetTitle() => IsOfKubernetes ? $"{Project}/{Name}" : GetId();
}

/// <summary>A deploy on one host, or a rollout over several.</summary>
/// <param name="FirstMs">The time of the deploy on the first host, in Unix milliseconds.</param>
/// <param name="Change">Such as <c>changed from api:41 to api:42</c>.</param>
internal sealed record DeployRow(
    long FirstMs, long LastMs, string FromImage, string ToImage, string Change, int HostCount,
    IReadOnlyList<string> Hosts);

/// <param name="Kind">crash, out_of_memory, restart, failed_run or warning.</param>
/// <param name="AtMs">The time of the event, in Unix milliseconds.</param>
internal sealed record EventRow(string Kind, long AtMs, string Host, string Instance, string ExitCode)
{
    /// <summary>The kind for a Kubernetes Warning event. Only this kind has a reason, a message and a count.</summary>
    public const string Warning = "warning";

    public string? Reason { get; init; }

    public string? Message { get; init; }

    public int? Count { get; init; }
}

/// <summary>A finding of the host checks about a service.</summary>
/// <param name="Service">The service's name according to the engine's labels. Its lines may use another name.</param>
internal sealed record ServiceFinding(
    string Check, string Host, string Service, string Project, string Summary, string Remedy, string Example,
    IReadOnlyList<string>? Commands = null, string? Severity = null)
{
    public IReadOnlyList<string> RemedySteps => RemedySyntax.ListSteps(Remedy);

    /// <summary>Whether the finding is about a Kubernetes workload. Its project is then a namespace, and it has no
    /// host.</summary>
    internal bool IsOfWorkload => FindingKind.IsOfWorkload(FindingKind.Find(Check, isCritical: true)?.Check);
}

/// <param name="ExitCode">The code of the container's last exit. Empty if unknown, as is <c>ExitReason</c>.</param>
/// <param name="CpuSeconds">The CPU time that the container has used since it started.</param>
internal sealed record ContainerRow(
    string Name, string Host, string Image, string State, string Trouble, double? UptimeSeconds, long? Restarts,
    string ExitCode, string ExitReason, double? ExitAgeSeconds, double? CpuSeconds, long? MemoryBytes)
{
    /// <summary>A <see cref="ServiceVerdict.Word"/>.</summary>
    public string? Condition { get; init; }

    /// <summary>Whether a check ignores the container, because it was replaced, is a one-off run, or counts only when
    /// it is named.</summary>
    public bool IsOptional { get; init; }

    public string? StartError { get; init; }

    /// <summary>The platform's name. Null means the container engine.</summary>
    public string? Platform { get; init; }

    /// <summary>The platform's explanation of the condition.</summary>
    public string? Cause { get; init; }

    public string? Remedy { get; init; }

    public IReadOnlyList<string> RemedySteps => RemedySyntax.ListSteps(Remedy);

    /// <summary>The <c>docker logs</c> command for a container that has exited and of which Weir has no recent lines.
    /// Otherwise null.</summary>
    public string? LogsCommand { get; init; }

    /// <summary>The workload's kind, such as <c>Deployment</c>, if the row is a whole workload. Its pods have separate,
    /// optional rows, whose host is their Kubernetes node.</summary>
    public string? WorkloadKind { get; init; }

    public int? ReadyReplicas { get; init; }

    public int? WantedReplicas { get; init; }

    /// <summary>Whether a check includes the instance only when it is named, as for a systemd unit or a Job.</summary>
    public bool IsJudgedByName { get; init; }

    internal bool IsPod => Platform == PlatformRow.Kubernetes && WorkloadKind is null;

    public ServiceVerdict Judge() => ServiceJudge.Judge(Condition);
}
