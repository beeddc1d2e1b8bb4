using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Otlp;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>Records for the ledger what happens to lines before they are stored in the spool.</summary>
/// <remarks>A note is committed with the position of its lines. If the source has no positions, the note waits here for
/// the next commit. Thread-safe.</remarks>
public sealed class LedgerNotes
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LedgerNote, (long Lines, long Bytes)> _notes = [];
    private long _droppedLines, _droppedOthers;

    /// <summary>Totals of what rules have dropped: log lines, and samples or OpenTelemetry records.</summary>
    internal (long Lines, long Others) Drops => (Volatile.Read(ref _droppedLines), Volatile.Read(ref _droppedOthers));

    /// <summary>Requests a commit, so that a loss becomes durable and visible on a node that has nothing else to
    /// commit.</summary>
    internal Action? RequestCommit { get; set; }

    /// <summary>Records that lines of a batch have arrived at a destination.</summary>
    /// <remarks>Does nothing for a source without positions, whose lines are counted from their fragment.</remarks>
    public static void Came(IBatch batch, string destination, string tenant, long lines, long bytes)
    {
        if (lines != 0)
            batch.Checkpoint?.Note(new LedgerNote(batch.Source, destination, tenant, batch.Arrival, lines, bytes));
    }

    /// <summary>Records that a rule dropped lines of a batch before they reached a destination.</summary>
    /// <param name="at">The component with the rule.</param>
    public void Dropped(IBatch batch, string at, string tenant, string reason, long lines, long bytes)
    {
        if (lines == 0) return;
        Interlocked.Add(ref batch is LogBatch ? ref _droppedLines : ref _droppedOthers, lines);
        var came = new LedgerNote(batch.Source, AddSignal(at, batch), tenant, batch.Arrival, lines, bytes);
        var dropped = came with { Outcome = LedgerOutcome.DroppedPrefix + reason };
        if (batch.Checkpoint is { } checkpoint)
        {
            checkpoint.Note(came);
            checkpoint.Note(dropped);
            return;
        }

        Add(came);
        Add(dropped);
        RequestCommit?.Invoke();
    }

    /// <summary>Records that a destination's own rule dropped lines that were already counted as arrived.</summary>
    public void DroppedThere(IBatch batch, string destination, string tenant, string reason, long lines, long bytes)
    {
        Came(batch, destination, tenant, -lines, -bytes);
        Dropped(batch, destination, tenant, reason, lines, bytes);
    }

    /// <summary>Records that a source lost lines that it cannot read again.</summary>
    /// <param name="reason">The reason, as it appears in the source's metrics.</param>
    public void Missed(string source, string reason, long lines)
    {
        Ended(source, LedgerOutcome.MissedPrefix + reason, lines);
        if (lines != 0) RequestCommit?.Invoke();
    }

    /// <summary>Records that a source's own rules dropped lines before they were put into a batch.</summary>
    /// <inheritdoc cref="Missed"/>
    public void DroppedBySource(string source, string reason, long lines)
    {
        if (lines == 0) return;
        Interlocked.Add(ref _droppedLines, lines);
        Ended(source, LedgerOutcome.DroppedPrefix + reason, lines);
    }

    /// <summary>Adds a note to be written with the next commit.</summary>
    public void Add(in LedgerNote note)
    {
        lock (_gate)
        {
            ref var sum = ref CollectionsMarshal.GetValueRefOrAddDefault(
                _notes, note with { Lines = 0, Bytes = 0 }, out _);
            sum = (sum.Lines + note.Lines, sum.Bytes + note.Bytes);
        }
    }

    /// <summary>Returns the component id for the ledger, which derives the signal from the id. An OpenTelemetry
    /// processor handles all signals, so its id gets a suffix for the batch's signal.</summary>
    private static string AddSignal(string id, IBatch batch)
    {
        var (signal, suffix) = batch switch
        {
            TelemetryBatch { Signal: OtlpSignal.Traces } => (SignalNames.Spans, FragmentKinds.TracesSuffix),
            TelemetryBatch { Signal: OtlpSignal.Metrics } or SampleBatch =>
                (SignalNames.Samples, FragmentKinds.MetricsSuffix),
            _ => (SignalNames.Lines, FragmentKinds.LogsSuffix),
        };
        return SignalNames.Of(id) == signal || FragmentKinds.Of(id) == FragmentKind.LokiPush ? id : id + suffix;
    }

    private void Ended(string source, string outcome, long lines)
    {
        if (lines == 0) return;
        var came = new LedgerNote(source, source, "", LedgerOutcome.Read, lines, Bytes: 0);
        Add(came);
        Add(came with { Outcome = outcome });
    }

    /// <summary>Moves the pending notes to the end of a list.</summary>
    public void TakeTo(List<LedgerNote> taken)
    {
        lock (_gate)
        {
            foreach (var (note, (lines, bytes)) in _notes) taken.Add(note with { Lines = lines, Bytes = bytes });
            _notes.Clear();
        }
    }
}
