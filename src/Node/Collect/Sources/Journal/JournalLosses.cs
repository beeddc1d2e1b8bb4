using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Reports journal entries that were removed before they were read. They are counted by their sequence
/// numbers.</summary>
/// <remarks>If the journal was replaced, its sequence numbers are unrelated to the old ones. A loss is then reported
/// only if Weir had seen an unread entry in the old journal. Otherwise the gap is reported as a note. Thread-safe. All
/// timestamps are Unix nanoseconds.</remarks>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class JournalLosses(IComponentHost host, ISourcePositions positions, JournalMetrics metrics)
{
    private readonly SourceGaps _gaps = new(host.Id, positions, host.Time);

    public IReadOnlyList<Fault> FindFaults() => _gaps.FindFaults();

    /// <summary>Stores the timestamp of the journal's last entry, as evidence of a loss if the journal is replaced
    /// before that entry is read. An earlier stored timestamp is kept while its entry is still unread.</summary>
    public void NoteEnd(SourceKey source, long end)
    {
        if (!JournalPlace.TryParse(positions.Find(source)?.Context ?? "", out var place)) return;
        var readTo = place.StoredAt * 1000;
        if (end > readTo && FindEnd(source) <= readTo)
            positions.Begin(new SourcePosition(GetKey(source), end, CreateContext(source))).Release();
    }

    /// <param name="resumedAt">The timestamp of the first entry after the gap.</param>
    public void Report(SourceKey source, JournalGap gap, long resumedAt)
    {
        if (gap.Count == 0) return; // only the last entry read is gone, and nothing after it
        metrics.CursorsLost.Increment();
        var (readTo, end) = (JournalPlace.ReadTime(gap.Cursor) * 1000, FindEnd(source));
        if (gap.Count is not null || (readTo < end && end < resumedAt)) metrics.Lose(gap.Count ?? 1);
        else ReportGap(source, readTo, resumedAt);
        LogRemoval(gap);
    }

    public void ReportGap(SourceKey source, long from, long to) => _gaps.Add(
        Path.IsPathRooted(source.Key) ? source.Key : "the journal", UnixNanoseconds.ToTime(from),
        UnixNanoseconds.ToTime(Math.Max(from, to)));

    /// <summary>Counts and logs entries that were lost because their journal file was removed while the reader was
    /// still in an earlier file.</summary>
    public void ReportRemoved(string cursor, long entries)
    {
        metrics.Lose(entries);
        LogRemoval(new JournalGap(cursor, entries));
    }

    public void ReportDamaged(string path, long entries)
    {
        metrics.LoseDamaged(entries);
        host.Events.Log.Write(LogSeverity.Warn, host.Id, "a journal file is damaged; skipping its unreadable entries",
            new("path", path), new("entries", entries));
    }

    /// <summary>Reports, once, that all files of a sequence are gone.</summary>
    /// <param name="isDrained">Whether the files were read to their end after they had been deleted.</param>
    public void ReportGone(SourceKey source, JournalPlace place, bool isDrained)
    {
        var reported = new SourcePosition(GetKey(source), place.StoredAt * 1000, $"1 gone {source.Key}");
        var stored = positions.Find(reported.Source);
        if (stored?.Context == reported.Context && stored.Offset >= reported.Offset) return;
        var hadUnread = FindEnd(source) > reported.Offset;
        if (hadUnread || !isDrained)
            Report(source, new(place.Cursor, hadUnread ? 1 : null), UnixNanoseconds.Of(host.Time.GetUtcNow()));
        positions.Begin(reported).Release();
    }

    public void Forget(SourceKey source) => positions.Forget(GetKey(source));

    private static string CreateContext(SourceKey source) => $"1 {source.Key}";

    private void LogRemoval(JournalGap gap)
    {
        host.Events.Log.Write(LogSeverity.Warn, host.Id,
            "journald removed entries before they were read; resuming at the nearest entry. Increase its retention "
            + "(SystemMaxUse, RuntimeMaxUse, MaxRetentionSec in journald.conf)",
            new("entries", gap.Count is { } count ? count : "unknown"), new("cursor", gap.Cursor));
    }

    private SourceKey GetKey(SourceKey source) => new("journal ends",
        source.Key.Contains(JournalPositions.SequenceMark, StringComparison.Ordinal)
        || source.Key.EndsWith(JournalPositions.NamespaceMark, StringComparison.Ordinal)
            ? $"{host.Id} {source.Key}" : host.Id);

    private long FindEnd(SourceKey source) =>
        positions.Find(GetKey(source)) is { } stored && stored.Context == CreateContext(source) ? stored.Offset : 0;
}
