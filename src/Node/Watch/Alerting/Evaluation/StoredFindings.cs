using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Moves the findings of host checks to and from their own fields of the snapshot, as it is stored and sent
/// between writers. Findings about units and workloads are in <c>platform_findings</c>, and the others in
/// <c>findings</c>.</summary>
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
