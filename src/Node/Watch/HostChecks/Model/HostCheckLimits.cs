namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>The periods and size limits of host checks. They are the same on all nodes.</summary>
internal static class HostCheckLimits
{
    /// <summary>The limit on readings of one check in a report. The worst are kept.</summary>
    public const int ReadingsMax = 100;

    public const int GapsMax = 20;

    /// <summary>The length limit for a name or a reason in a report, in characters.</summary>
    public const int TextLengthMax = 250;

    /// <summary>Certificates that remain valid for more days than this are not reported.</summary>
    public const int CertificateDaysMax = 60;

    /// <summary>The limit on instances that one platform lists.</summary>
    public const int InstancesMax = 2000;

    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>How long a platform may take to list its instances.</summary>
    public static readonly TimeSpan ListTimeMax = TimeSpan.FromSeconds(2);

    /// <summary>How long a crash counts towards a crash loop.</summary>
    public static readonly TimeSpan CrashWindow = TimeSpan.FromMinutes(10);

    /// <summary>How long a service may stay down before that is a finding, after its container has crashed or failed to
    /// start, or its systemd unit has failed.</summary>
    public static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(30);

    /// <summary>A container in a crash loop starts again within this time.</summary>
    public static readonly TimeSpan RestartDelayMax = TimeSpan.FromSeconds(70);

    /// <summary>How long a pod may be unable to start, or all pods of a workload that were ready may be unready, before
    /// that is a finding.</summary>
    public static readonly TimeSpan BrokenPodAfter = TimeSpan.FromMinutes(2);

    /// <summary>How long an instance that should run may fail to work before it is a finding, for example while it
    /// waits for an autoscaler.</summary>
    public static readonly TimeSpan ShortfallAfter = TimeSpan.FromMinutes(15);

    /// <summary>How long an out-of-memory kill counts towards a finding.</summary>
    public static readonly TimeSpan KillWindow = TimeSpan.FromMinutes(30);
}
