using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>The thresholds of host checks. In a fleet, those of the writers apply to all nodes.</summary>
public sealed record HostCheckOptions
{
    /// <summary>A file system is a finding when this percentage of its space is used. The finding ends when the usage
    /// is more than 10 points below this value or, if the value is under 20, below half of it.</summary>
    [Argument("disk_percent"), Range(Min = "1", Max = "100")]
    public int DiskPercent { get; init; } = 90;

    /// <summary>Like <c>disk_percent</c>, but for the file system's inodes.</summary>
    [Argument("inode_percent"), Range(Min = "1", Max = "100")]
    public int InodePercent { get; init; } = 90;

    /// <summary>A container or service is a finding at this many crashes in 10 minutes, and until it has had none for
    /// 10 minutes.</summary>
    [Argument("container_crashes"), Range(Min = "1")]
    public int ContainerCrashes { get; init; } = 3;

    /// <summary>How long a probe of <c>prometheus.exporter.blackbox</c> must keep failing.</summary>
    [Argument("probe_for"), Range(Min = "0s", Max = "24h")]
    public TimeSpan ProbeFor { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The certificate of a probe's target is a finding this many days before it expires, but only in the last
    /// quarter of its lifetime.</summary>
    [Argument("certificate_days"), Range(Min = "0", Max = "60")]
    public int CertificateDays { get; init; } = 14;

    /// <summary>Has no effect: the findings about systemd units are always sent with the others.</summary>
    [Argument("units")]
    public bool Units { get; init; }

    /// <summary>Also sends the findings about Kubernetes workloads.</summary>
    [Argument("workloads")]
    public bool Workloads { get; init; }

    /// <summary>The options as text, which the writers of a fleet compare. The text of given options must never change,
    /// so an option that is added appears only if it is set.</summary>
    internal string Digest => $"HostCheckOptions {{ DiskPercent = {DiskPercent}, InodePercent = {InodePercent}, "
        + $"ContainerCrashes = {ContainerCrashes}, ProbeFor = {ProbeFor}, CertificateDays = {CertificateDays} }}"
        + (Units ? " units" : "");
}
