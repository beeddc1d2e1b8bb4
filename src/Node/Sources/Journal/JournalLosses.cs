using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Journal;

/// <summary>Reports the entries that were removed before they were read. Sequence numbers count them, unless the
/// journal was replaced. Then only an entry that Weir had seen proves a loss, and anything else is a note.</summary>
/// <remarks>Any thread. All timestamps are Unix nanoseconds.</remarks>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class JournalLosses(IComponentHost host, ISourcePositions positions, JournalMetrics metrics)
{
    private readonly SourceGaps _gaps = new(host.Id, positions, host.Time);
    private readonly SourceKey _key = new("journal ends", host.Id);

    public IReadOnlyList<Fault> FindFaults() => _gaps.FindFaults();

    /// <summary>Stores the timestamp of the journal's last entry, unless an earlier one is still unread.</summary>
    public void NoteEnd(SourceKey source, long end)
    {
        if (!JournalPlace.TryParse(positions.Find(source)?.Context ?? "", out var place)) return;
        var readTo = place.StoredAt * 1000;
        if (end > readTo && FindEnd(source) <= readTo)
            positions.Begin(new SourcePosition(_key, end, CreateContext(source))).Release();
    }

    /// <param name="resumedAt">The timestamp of the first entry after the gap.</param>
    public void Report(SourceKey source, JournalGap gap, long resumedAt)
    {
        if (gap.Count == 0) return; // only the last entry read is gone, and nothing after it
        metrics.CursorsLost.Increment();
        var (readTo, end) = (JournalPlace.ReadTime(gap.Cursor) * 1000, FindEnd(source));
        if (gap.Count is not null || (readTo < end && end < resumedAt)) metrics.Lose(gap.Count ?? 1);
        else
        {
            _gaps.Add(Path.IsPathRooted(source.Key) ? source.Key : "the journal", UnixNanoseconds.ToTime(readTo),
                UnixNanoseconds.ToTime(Math.Max(readTo, resumedAt)));
        }

        host.Events.Log.Write(LogSeverity.Warn, host.Id,
            "journald removed entries before they were read; resuming at the nearest entry. Increase its retention "
            + "(SystemMaxUse, RuntimeMaxUse, MaxRetentionSec in journald.conf)",
            new("entries", gap.Count is { } count ? count : "unknown"), new("cursor", gap.Cursor));
    }

    private static string CreateContext(SourceKey source) => $"1 {source.Key}";

    private long FindEnd(SourceKey source) =>
        positions.Find(_key) is { } stored && stored.Context == CreateContext(source) ? stored.Offset : 0;
}
