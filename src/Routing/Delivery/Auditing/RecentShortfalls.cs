using System.Globalization;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Keeps the worst <see cref="AuditShortfall"/> of each destination for an hour, so that the status does not
/// contradict an audit. Thread-safe.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class RecentShortfalls
{
    private const string Version = "1";

    private readonly Lock _gate = new();
    private volatile List<AuditShortfall> _shortfalls = [];

    /// <summary>Called with the text for <see cref="Parse"/> after each change.</summary>
    public Action<string>? Changed { get; set; }

    /// <returns>The parsed shortfalls. Rows that are damaged or have an unknown version are skipped.</returns>
    public static RecentShortfalls Parse(string text) =>
        new() { _shortfalls = [.. text.Split('\n').Select(ParseRow).OfType<AuditShortfall>()] };

    /// <remarks>Shortfalls dated far in the future are skipped, so that setting the clock back by days does not show
    /// one for days.</remarks>
    public IEnumerable<AuditShortfall> List(DateTimeOffset now) =>
        _shortfalls.Where(shortfall => (now - shortfall.FoundAt).Duration() < SpoolLosses.ShownFor);

    /// <param name="completeSince">The time from which the audit compared every line; null if it left some lines
    /// out.</param>
    public void Record(IReadOnlyList<AuditShortfall> found, DateTimeOffset? completeSince, DateTimeOffset now)
    {
        lock (_gate)
        {
            var kept = List(now).Select(
                earlier => completeSince <= earlier.From ? KeepProvenLoss(earlier, found) : earlier);
            var worst = found.Concat(kept.OfType<AuditShortfall>()).OrderByDescending(shortfall => shortfall.Lost)
                .DistinctBy(shortfall => shortfall.Destination).ToList();
            if (worst.SequenceEqual(_shortfalls)) return;
            _shortfalls = worst;
            Changed?.Invoke(string.Concat(worst.Select(FormatRow)));
        }
    }

    /// <summary>Returns the part of an earlier proven loss that a later audit still cannot find. A later backlog or
    /// discard does not explain such a loss.</summary>
    /// <param name="found">The shortfalls of a later audit that covers the period of the earlier one.</param>
    private static AuditShortfall? KeepProvenLoss(AuditShortfall earlier, IReadOnlyList<AuditShortfall> found)
    {
        var lacking = found.Where(later => later.Destination == earlier.Destination).Sum(later => later.Lines);
        var lost = Math.Min(earlier.Lost, lacking);
        return lost > 0 ? earlier with { Lines = lost, Undelivered = 0 } : null;
    }

    private static string FormatRow(AuditShortfall row) => string.Create(
        CultureInfo.InvariantCulture,
        $"{Version} {Uri.EscapeDataString(row.Destination)} {row.Lines} {row.Undelivered} "
        + $"{row.From:O} {row.FoundAt:O}\n");

    private static AuditShortfall? ParseRow(string row)
    {
        var fields = row.Split(' ');
        var culture = CultureInfo.InvariantCulture;
        if (fields.Length != 6 || fields[0] != Version) return null;
        if (!long.TryParse(fields[2], culture, out var lines)) return null;
        if (!long.TryParse(fields[3], culture, out var undelivered)) return null;
        if (!DateTimeOffset.TryParse(fields[4], culture, out var from)) return null;
        if (!DateTimeOffset.TryParse(fields[5], culture, out var foundAt)) return null;
        return new AuditShortfall(Uri.UnescapeDataString(fields[1]), lines, undelivered, from, foundAt);
    }
}
