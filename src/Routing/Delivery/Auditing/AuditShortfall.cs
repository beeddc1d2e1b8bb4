using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Lines of a destination that an audit did not find, apart from those that Weir knows it has not delivered.
/// </summary>
/// <param name="Backlog">So many lines were in transit when the audit began, and may have arrived since.</param>
/// <param name="From">An audit from this time on covers all of the lines.</param>
internal sealed record AuditShortfall(
    string Destination, long Lines, long Backlog, DateTimeOffset From, DateTimeOffset FoundAt)
{
    /// <summary>The shortest <c>retention_period</c> that Loki accepts.</summary>
    private static readonly TimeSpan RetentionMin = TimeSpan.FromHours(24);

    /// <summary>At least so many lines were accepted by the endpoint, and are missing there.</summary>
    public long Lost => Math.Max(0, Lines - Backlog);

    /// <param name="ledger">By destination. It was read after the audit's counts, and before its queries.</param>
    /// <param name="since">The start of the audited period.</param>
    public static IEnumerable<AuditShortfall> Find(
        IEnumerable<AuditFinding> findings, IReadOnlyList<LedgerBalance> ledger, DateTimeOffset since,
        DateTimeOffset now)
    {
        var retained = findings.Where(finding => finding.Lacking > 0 && now - finding.Hour < RetentionMin);
        foreach (var hours in retained.GroupBy(finding => finding.Destination))
        {
            var rows = ledger.Where(row => row.Key == hours.Key).ToList();
            var lines = hours.Sum(finding => finding.Lacking) - rows.Sum(CountGivenUp);
            if (lines <= 0) continue;
            var backlog = rows.Sum(row => row.Waiting.Lines + row.HandedOver.Lines);
            var earliest = hours.Min(finding => finding.Hour);
            yield return new AuditShortfall(hours.Key, lines, backlog, earliest > since ? earliest : since, now);
        }
    }

    public Fault ToFault()
    {
        var fault = Lost > 0
            ? LossFaults.AtEndpoint.Create(Destination).With("count", Lost)
            : LossFaults.NotFound.Create(Destination).With("count", Lines);
        return fault.With("until_ms", (FoundAt + SpoolLosses.ShownFor).ToUnixTimeMilliseconds()) with
        {
            Since = FoundAt,
        };
    }

    private static long CountGivenUp(LedgerBalance row) =>
        row.DeadLetters.Lines + row.Discarded.Lines
        + row.Dropped.Where(dropped => Losses.IsLoss(dropped.Reason)).Sum(dropped => dropped.Lines);
}
