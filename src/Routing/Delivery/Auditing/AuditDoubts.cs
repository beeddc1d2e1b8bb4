using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Separates lost lines from lines that may have been delivered elsewhere before a change, or by
/// another writer.</summary>
/// <param name="nodes">The counts of each node.</param>
internal sealed class AuditDoubts(IReadOnlyList<StreamCounts> nodes)
{
    private const string PerWriter = "the endpoint has a loopback address, so each writer pushes to its own server, "
        + "and only this writer's was queried. To audit all lines, give the writers one shared endpoint";

    private const string FormerTenantUnread = "the endpoint's former tenant_id could not be read";

    private readonly ILookup<(string, string, string), (StreamCounts Node, CountedStream Stream)> _streams = nodes
        .SelectMany(node => node.Streams.Select(stream => (Node: node, Stream: stream)))
        .ToLookup(one => (one.Stream.Destination, one.Stream.Tenant, one.Stream.Labels));

    /// <returns>The result without the lines in doubt, and one message for each reason for doubt.</returns>
    public (AuditResult Result, IReadOnlyList<string> Unknown) Separate(AuditResult result, EndpointCoverage coverage)
    {
        var (findings, lines) = (new List<AuditFinding>(), result.Lines);
        var unknown = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var finding in result.Findings)
        {
            var lacking = finding.Lacking;
            foreach (var (reason, entries) in FindDoubts(finding, coverage))
            {
                var count = Math.Min(lacking, entries);
                if (count == 0) continue;
                unknown[reason] = unknown.GetValueOrDefault(reason) + count;
                (lacking, lines) = (lacking - count, lines - count);
            }

            if (lacking + finding.Doubled > 0) findings.Add(finding with { Lacking = lacking });
        }

        return (result with { Findings = findings, Lines = lines },
        [
            .. unknown.Select(one => $"{one.Value} lines were not found, and it is unknown whether they are lost or "
                + $"were delivered elsewhere: {one.Key}"
                + (coverage.IsPerWriter ? "" : ". From the next full hour on, --since can leave them out")),
        ]);
    }

    private IEnumerable<(string Reason, long Entries)> FindDoubts(AuditFinding finding, EndpointCoverage coverage)
    {
        if (coverage.IsPerWriter) yield return (PerWriter, finding.Lacking);
        foreach (var (destination, tenant, labels, hour) in finding.Keys)
        {
            foreach (var (node, stream) in _streams[(destination, tenant, labels)])
            {
                if (coverage.FindDoubt(node, hour) is { } reason)
                    yield return (reason, stream.Hours.Where(one => one.Hour == hour).Sum(one => one.Entries));
            }
        }

        // Report a failed query of the former tenant last, because a known configuration change explains more.
        if (finding.IsFormerTenantUnread) yield return (FormerTenantUnread, finding.Lacking);
    }
}
