using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Counts of entries by outcome, since the metrics were last updated.</summary>
internal record struct EntryCounts
{
    public int Lines;

    /// <summary>Entries dropped because they have no MESSAGE field.</summary>
    public int WithoutMessage;

    /// <summary>Entries dropped because they have no labels after relabeling.</summary>
    public int WithoutLabels;

    /// <summary>Entries dropped by a relabeling rule.</summary>
    public int Unwanted;

    /// <summary>Entries that are damaged in the journal.</summary>
    public int Damaged;

    /// <summary>Messages longer than <see cref="JournalLines.LineBytesMax"/>: delivered in parts.</summary>
    public int Split;

    /// <summary>Fields and messages that were cut, or left out of JSON, because they are too long.</summary>
    public int Cut;

    /// <summary>Bytes that were replaced because they are invalid UTF-8.</summary>
    public long InvalidBytes;
}

/// <summary>The metrics of one <c>loki.source.journal</c>. They have Alloy's names where Alloy has the same
/// metric.</summary>
internal sealed class JournalMetrics
{
    private const string Component = "component_id";
    private const string Relabel = "relabel";

    private readonly LedgerNotes _ledger;
    private readonly string _component;
    private readonly Metric _lines;
    private readonly Metric _withoutMessage;
    private readonly Metric _withoutLabels;
    private readonly Metric _damaged;
    private readonly Metric _unwanted;
    private readonly Metric _split;
    private readonly Metric _cut;
    private readonly Metric _invalidBytes;
    private readonly Metric _lost;

    public JournalMetrics(NodeEvents events, string component)
    {
        var metrics = events.Metrics;
        (_ledger, _component) = (events.Ledger, component);
        _lines = metrics.Counter("loki_source_journal_target_lines_total",
            "Total number of successful journal lines read.", Component).With(component);
        var errors = metrics.Counter("loki_source_journal_target_parsing_errors_total",
            "Total number of parsing errors while reading journal messages.", Component, "error");
        _withoutMessage = errors.With(component, "no_message");
        _withoutLabels = errors.With(component, "empty_labels");
        _damaged = errors.With(component, "damaged");
        _unwanted = metrics.Counter("weir_source_journal_dropped_lines_total",
            "Lines dropped intentionally, by reason.", Component, "reason").With(component, Relabel);
        _split = metrics.Counter("weir_source_journal_split_lines_total",
            "Messages longer than 256 KiB, delivered in parts.", Component).With(component);
        _cut = metrics.Counter("weir_source_journal_cut_fields_total",
            "Fields truncated or dropped because they are too long.", Component).With(component);
        _invalidBytes = metrics.Counter("weir_source_journal_invalid_bytes_total",
            "Invalid UTF-8 bytes replaced by U+FFFD.", Component).With(component);
        _lost = metrics.Counter("weir_source_journal_lost_entries_total",
            "Entries that were removed or damaged before they were read.", Component).With(component);
        CursorsLost = metrics.Counter("weir_source_journal_lost_cursors_total",
            "Times the saved cursor was missing and reading resumed at the nearest entry.", Component).With(component);
        LegacyPositions = metrics.Counter("weir_source_journal_legacy_positions_total",
            "Positions imported from a Promtail positions file.", Component).With(component);
    }

    public Metric CursorsLost { get; }

    public Metric LegacyPositions { get; }

    /// <summary>Counts entries as lost because journald removed them before they were read.</summary>
    public void Lose(long entries)
    {
        _lost.Add(entries);
        _ledger.Missed(_component, "journal_removed", entries);
    }

    public void LoseDamaged(long entries)
    {
        _lost.Add(entries);
        _ledger.Missed(_component, "journal_damaged", entries);
    }

    public void Add(in EntryCounts counts)
    {
        _lines.Add(counts.Lines);
        _withoutMessage.Add(counts.WithoutMessage);
        _withoutLabels.Add(counts.WithoutLabels);
        _damaged.Add(counts.Damaged);
        if (counts.Damaged > 0) LoseDamaged(counts.Damaged);
        _unwanted.Add(counts.Unwanted);
        _ledger.DroppedBySource(_component, Relabel, counts.Unwanted);
        _split.Add(counts.Split);
        _cut.Add(counts.Cut);
        _invalidBytes.Add(counts.InvalidBytes);
    }
}
