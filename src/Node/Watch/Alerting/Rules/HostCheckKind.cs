using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>A host check, as the built-in rule whose alerts are its findings.</summary>
/// <param name="Id">The check's id in the API.</param>
/// <param name="Name">The name of the check's alerts.</param>
/// <param name="Label">The label that holds the subject of a finding.</param>
internal sealed record HostCheckKind(HostCheck Check, string Id, string Name, string Label)
{
    /// <summary>The prefix of a check's rule id. It cannot collide, because rule ids and problem codes have no
    /// colon.</summary>
    private const string RulePrefix = "host:";

    public static IReadOnlyList<HostCheckKind> All { get; } =
    [
        new(HostCheck.Disk, "disk", "DiskSpaceLow", "mount"),
        new(HostCheck.Inodes, "inodes", "DiskInodesLow", "mount"),
        new(HostCheck.Hang, "hang", "FileSystemHangs", "mount"),
        .. FindingKind.All.DistinctBy(kind => kind.Id)
            .Select(kind => new HostCheckKind(kind.Check, kind.Id, kind.Name, "service")),
        new(HostCheck.Probe, "probe", "ProbeFailing", "target"),
        new(HostCheck.Certificate, "certificate", "CertificateExpiring", "target"),
    ];

    public string Rule { get; } = RulePrefix + Id;

    public static bool IsFinding(AlertRecord alert) => alert.Rule.StartsWith(RulePrefix, StringComparison.Ordinal);

    public static bool IsOfUnit(AlertRecord alert) => IsFinding(alert) && FindingKind.IsOfUnit(Find(alert)?.Check);

    public static bool IsOfWorkload(AlertRecord alert) =>
        IsFinding(alert) && FindingKind.IsOfWorkload(Find(alert)?.Check);

    /// <returns>Null unless the alert is a finding.</returns>
    public static HostCheckKind? Find(AlertRecord alert) => All.FirstOrDefault(kind => kind.Rule == alert.Rule);
}
