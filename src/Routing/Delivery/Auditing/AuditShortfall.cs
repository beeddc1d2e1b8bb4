using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Lines of a destination that an audit did not find, and that dead letters of the same stream and hour do not
/// explain.</summary>
/// <param name="Undelivered">The number of lines of unknown streams that were in the backlog or were discarded. They
/// may account for the missing lines.</param>
/// <param name="From">An audit from this time on covers all of the lines.</param>
internal sealed record AuditShortfall(
    string Destination, long Lines, long Undelivered, DateTimeOffset From, DateTimeOffset FoundAt)
{
    /// <summary>The shortest <c>retention_period</c> that Loki accepts.</summary>
    private static readonly TimeSpan RetentionMin = TimeSpan.FromHours(24);

    /// <summary>How far a line's timestamp can be ahead of the time at which it was read, if it was parsed in the wrong
    /// time zone.</summary>
    private static readonly TimeSpan DatedAheadMax = TimeSpan.FromHours(14);

    /// <summary>The minimum number of lines that the endpoint accepted but does not have.</summary>
    public long Lost => Math.Max(0, Lines - Undelivered);

    /// <summary>Lines that were read before this time cannot explain a shortfall.</summary>
    public static DateTimeOffset GetEarliestRead(DateTimeOffset now)
    {
        var earliest = now - RetentionMin - DatedAheadMax;
        return earliest.AddTicks(-(earliest.UtcTicks % TimeSpan.TicksPerHour));
    }

    /// <summary>Whether the finding lacks lines that Loki's retention cannot have removed.</summary>
    public static bool IsShortfall(AuditFinding finding, DateTimeOffset now) =>
        finding.Lacking > 0 && now - finding.Hour < RetentionMin;

    /// <param name="ledger">Ledger rows by hour and destination, from <see cref="GetEarliestRead"/> on. They must be
    /// read after the audit's counts and before its queries.</param>
    /// <param name="letters">Dead letter counts for the same period, taken after the queries.</param>
    /// <param name="since">The start of the audited period.</param>
    public static IEnumerable<AuditShortfall> Find(
        IEnumerable<AuditFinding> findings, IReadOnlyList<LedgerBalance> ledger, IReadOnlyList<CountedLetters> letters,
        DateTimeOffset since, DateTimeOffset now)
    {
        var byHour = letters.ToLookup(count => new HourKey(count.Destination, count.Tenant, count.Labels, count.Hour));
        var unexplained = findings.Where(finding => IsShortfall(finding, now))
            .Select(finding => finding with { Lacking = finding.Lacking - CountOwnLetters(finding, byHour) })
            .Where(finding => finding.Lacking > 0);
        foreach (var hours in unexplained.GroupBy(finding => finding.Destination))
        {
            var earliest = hours.Min(finding => finding.Hour);
            var rows = ledger.Where(row => row.Destination == hours.Key).ToList();
            var recentRows = rows.Where(row => row.Hour is null || row.Hour >= earliest - DatedAheadMax).ToList();

            // RabbitMQ does not report the streams of its dead letters.
            var known = letters.Where(count => count.Destination == hours.Key).Sum(count => count.Lines);
            var unknown = rows.Sum(row => row.DeadLetters.Lines) - known;
            var undelivered = recentRows.Sum(CountUndelivered)
                + Math.Max(0, Math.Min(unknown, recentRows.Sum(row => row.DeadLetters.Lines)));
            var lines = hours.Sum(finding => finding.Lacking);
            yield return new AuditShortfall(hours.Key, lines, undelivered, earliest > since ? earliest : since, now);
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

    private static long CountOwnLetters(AuditFinding finding, ILookup<HourKey, CountedLetters> letters) =>
        finding.Keys.SelectMany(key => letters[key]).Where(count => !finding.OtherEndpoints.Contains(count.Endpoint))
            .Sum(count => count.Lines);

    /// <summary>Counts the lines that an audit expects at the endpoint but that were not delivered. Of the dropped
    /// lines, these are the ones that were too old or in a full backlog. All other drops happen before a line is
    /// counted for audits.</summary>
    private static long CountUndelivered(LedgerBalance row) =>
        row.Waiting.Lines + row.HandedOver.Lines + row.Discarded.Lines
        + row.Dropped.Where(drop => drop.Reason is DropReason.BacklogFull or DropReason.TooOld).Sum(drop => drop.Lines);
}
