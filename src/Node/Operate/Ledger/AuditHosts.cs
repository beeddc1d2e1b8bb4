using Weir.Node.Operate.Requests;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>The result of an audit for one host.</summary>
internal enum HostResult : byte
{
    /// <summary>The endpoints lack lines of its streams, or have duplicates.</summary>
    Differs,

    /// <summary>It should have collected in the period, and did not.</summary>
    NotCollected,

    /// <summary>It cannot be asked, or none of its lines could be compared.</summary>
    NotCompared,

    /// <summary>No difference was found, but some of its lines could not be compared.</summary>
    Partial,

    /// <summary>It has sent no matching line in the period.</summary>
    NoLines,
    Complete,
}

/// <summary>One host in the result of an audit.</summary>
/// <param name="Status">As in the list of hosts, such as alive, stopped or missing.</param>
/// <param name="Lines">The matching lines that the host has sent in the period; null if it could not be asked.</param>
/// <param name="Lacking">The lines that are missing in its streams. A stream that several hosts share counts for each
/// of them, because the endpoint does not know the sender of a line.</param>
/// <param name="Doubled">The duplicates in its streams, counted in the same way.</param>
internal sealed record AuditedHost(
    string Id, string Name, string Status, HostResult Result, long? Lines, long Lacking, long Doubled);

/// <summary>Divides the result of an audit by the hosts that sent the lines. Pure.</summary>
/// <param name="results">One result for each endpoint and tenant.</param>
internal sealed class AuditHosts(FleetCounts counts, IReadOnlyList<AuditResult> results, HourPeriod period)
{
    private readonly ILookup<HourKey, HourOutcome?> _outcomes = results.SelectMany(result => result.Hours)
        .SelectMany(hour => hour.Keys, (hour, key) => (Key: key, hour.Verdict?.Outcome))
        .ToLookup(hour => hour.Key, hour => hour.Outcome);

    private readonly ILookup<HourKey, AuditFinding> _findings = results.SelectMany(result => result.Findings)
        .Where(finding => finding.HiddenUntil is null)
        .SelectMany(finding => finding.Keys, (finding, key) => (Key: key, Finding: finding))
        .ToLookup(found => found.Key, found => found.Finding);

    /// <summary>The destinations with an endpoint that was not queried.</summary>
    public IReadOnlySet<string> Unqueried { get; init; } = new HashSet<string>();

    /// <summary>Counts a node's lines of the period in the streams that it does not track individually.</summary>
    public static long CountOthers(StreamCounts node, HourPeriod period) =>
        node.OtherHours?.Where(hour => !period.EndsBy(hour.Hour)).Sum(hour => hour.Entries) ?? node.Others;

    /// <summary>Whether the node has sent lines of the period.</summary>
    public bool HasLines(string node) => ListHours(node).Any();

    /// <param name="nodes">The nodes that were expected in the period, from the <see cref="Roster"/>.</param>
    /// <param name="idle">The ids of the hosts that did not collect.</param>
    /// <param name="stopped">The names of the stopped hosts that have sent lines.</param>
    /// <returns>A row for each host, and for each writer that has sent lines of its own. The worst come first.
    /// </returns>
    public List<AuditedHost> List(
        IEnumerable<Member> nodes, NodeNames names, IReadOnlySet<string> idle, IReadOnlySet<string> stopped)
    {
        List<AuditedHost> rows = [];
        foreach (var node in nodes.Where(node => !node.IsWriter || HasLines(node.Id)))
        {
            var row = new AuditedHost(node.Id, names.Of(node.Id), node.GetStatus(), HostResult.NotCompared, null, 0, 0);
            var hasSent = !node.IsLive && stopped.Contains(node.State.Name);
            if (counts.ByNode.ContainsKey(node.Id)) row = AddCounts(row);
            else if (node.Absence?.HidesBacklog == false && !hasSent) row = row with { Result = HostResult.NoLines };
            rows.Add(idle.Contains(node.Id) && !hasSent ? row with { Result = HostResult.NotCollected } : row);
        }

        return [.. rows.OrderBy(row => row.Result).ThenBy(row => row.Name, StringComparer.Ordinal)];
    }

    private IEnumerable<(HourKey Key, long Lines)> ListHours(string node) =>
        from stream in counts.ByNode.GetValueOrDefault(node)?.Streams ?? []
        from hour in stream.Hours
        where !period.EndsBy(hour.Hour)
        select (new HourKey(stream.Destination, stream.Tenant, stream.Labels, hour.Hour), hour.Entries);

    private AuditedHost AddCounts(AuditedHost row)
    {
        var hours = ListHours(row.Id).ToList();
        var findings = hours.SelectMany(hour => _findings[hour.Key]).Distinct().ToList();
        var hasOthers = CountOthers(counts.ByNode[row.Id], period) > 0;
        var result = HostResult.NotCompared;
        if (findings.Count > 0) result = HostResult.Differs;
        else if (!hasOthers && hours.Count == 0) result = HostResult.NoLines;
        else if (!hasOthers && hours.TrueForAll(hour => IsEqual(hour.Key))) result = HostResult.Complete;
        else if (hours.Exists(hour => _outcomes[hour.Key].Any(IsCompared))) result = HostResult.Partial;
        return row with
        {
            Result = result, Lines = hours.Sum(hour => hour.Lines),
            Lacking = findings.Sum(finding => finding.Lacking), Doubled = findings.Sum(finding => finding.Doubled),
        };

        static bool IsCompared(HourOutcome? outcome) => outcome is HourOutcome.Equal or HourOutcome.Open;
    }

    private bool IsEqual(HourKey key) => !Unqueried.Contains(key.Destination) && _outcomes.Contains(key)
        && _outcomes[key].All(outcome => outcome == HourOutcome.Equal);
}
