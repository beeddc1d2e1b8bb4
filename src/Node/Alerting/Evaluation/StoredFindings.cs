using Weir.Node.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>Moves the findings of host checks to and from a separate field of the snapshot, which is used on disk and
/// between writers. Release 0.4.0 preserves that field without reading it; if findings were among the other alerts, it
/// would send them to receivers that have not asked for them. Findings about units and workloads have another field,
/// which releases up to 0.8.0 do not read.</summary>
internal static class StoredFindings
{
    public static void Pack(AlertSnapshot snapshot)
    {
        var findings = snapshot.Active.Values.Concat(snapshot.Resolved).Where(HostCheckKind.IsFinding).ToList();
        if (findings.Count == 0) return;
        foreach (var finding in findings)
        {
            var isNewer = HostCheckKind.IsOfUnit(finding) || HostCheckKind.IsOfWorkload(finding);
            var field = isNewer ? snapshot.PlatformFindings : snapshot.Findings;
            field.Add(finding);
            snapshot.Active.Remove(finding.Key);
        }

        Replace(snapshot, snapshot.Resolved.Where(alert => !HostCheckKind.IsFinding(alert)));
    }

    public static void Unpack(AlertSnapshot snapshot)
    {
        snapshot.Findings.Add(snapshot.PlatformFindings);
        snapshot.PlatformFindings.Clear();
        if (snapshot.Findings.Count == 0) return;
        foreach (var finding in snapshot.Findings.Where(one => one.ResolvedAt == 0))
            snapshot.Active[finding.Key] = finding;
        var ended = snapshot.Findings.Where(one => one.ResolvedAt > 0);
        Replace(snapshot, snapshot.Resolved.Concat(ended).OrderBy(alert => alert.ResolvedAt));
        snapshot.Findings.Clear();
    }

    private static void Replace(AlertSnapshot snapshot, IEnumerable<AlertRecord> resolved)
    {
        var kept = resolved.ToList();
        snapshot.Resolved.Clear();
        snapshot.Resolved.Add(kept);
    }
}
