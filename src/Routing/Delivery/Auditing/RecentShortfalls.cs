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

    /// <returns>Without the rows that are damaged or have an unknown version.</returns>
    public static RecentShortfalls Parse(string text) =>
        new() { _shortfalls = [.. text.Split('\n').Select(ParseRow).OfType<AuditShortfall>()] };

    /// <remarks>A clock that was set back by days must not keep a shortfall for days.</remarks>
    public IEnumerable<AuditShortfall> List(DateTimeOffset now) =>
        _shortfalls.Where(shortfall => (now - shortfall.FoundAt).Duration() < SpoolLosses.ShownFor);

    /// <param name="completeSince">The audit compared every line from this time on; null if it left some out.</param>
    public void Record(IEnumerable<AuditShortfall> found, DateTimeOffset? completeSince, DateTimeOffset now)
    {
        lock (_gate)
        {
            var uncovered = List(now).Where(shortfall => completeSince is null || completeSince > shortfall.From);
            var worst = found.Concat(uncovered).OrderByDescending(shortfall => shortfall.Lost)
                .DistinctBy(shortfall => shortfall.Destination).ToList();
            if (worst.SequenceEqual(_shortfalls)) return;
            _shortfalls = worst;
            Changed?.Invoke(string.Concat(worst.Select(FormatRow)));
        }
    }

    private static string FormatRow(AuditShortfall row) => string.Create(
        CultureInfo.InvariantCulture,
        $"{Version} {Uri.EscapeDataString(row.Destination)} {row.Lines} {row.Backlog} {row.From:O} {row.FoundAt:O}\n");

    private static AuditShortfall? ParseRow(string row)
    {
        var fields = row.Split(' ');
        var culture = CultureInfo.InvariantCulture;
        if (fields.Length != 6 || fields[0] != Version) return null;
        if (!long.TryParse(fields[2], culture, out var lines)) return null;
        if (!long.TryParse(fields[3], culture, out var backlog)) return null;
        if (!DateTimeOffset.TryParse(fields[4], culture, out var from)) return null;
        if (!DateTimeOffset.TryParse(fields[5], culture, out var foundAt)) return null;
        return new AuditShortfall(Uri.UnescapeDataString(fields[1]), lines, backlog, from, foundAt);
    }
}
