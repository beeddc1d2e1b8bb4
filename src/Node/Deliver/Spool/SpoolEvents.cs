using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Events of the spool: one method for each, with its log line and its counter.</summary>
public sealed class SpoolEvents(IProcessLog log, MetricRegistry metrics)
{
    private const string Part = "spool";

    private readonly Metric _commits =
        metrics.Counter("weir_spool_commits_total", "Transactions that the spool made durable.").With();

    private readonly Metric _committedBytes =
        metrics.Counter("weir_spool_committed_bytes_total", "Bytes of fragments written to the spool.").With();

    private readonly Metric _readLines = metrics.Counter(
        "weir_read_lines_total", "Lines, samples and spans from all sources, counted when their position is durable.")
        .With();

    private readonly Metric _readSamples =
        metrics.Counter("weir_read_samples_total", "The metric samples among weir_read_lines_total.").With();

    private readonly Metric _readSpans =
        metrics.Counter("weir_read_spans_total", "The spans among weir_read_lines_total.").With();

    private readonly Metric _readBytes =
        metrics.Counter("weir_read_bytes_total", "Bytes of these lines; of samples and spans, as encoded.").With();

    private readonly Metric _tornBytes =
        metrics.Counter("weir_spool_torn_bytes_total", "Bytes of unfinished commits truncated at startup.").With();

    private readonly MetricFamily _lostFragments =
        metrics.Counter("weir_spool_lost_fragments_total", "Fragments whose bytes the disk lost or damaged.", "reason");

    private readonly Metric _lostEntries =
        metrics.Counter("weir_spool_lost_entries_total", "Entries in fragments that the disk lost or damaged.").With();

    private readonly Metric _discardedLetters = metrics.Counter(
        "weir_spool_dead_letters_discarded_total",
        "Dead letters removed, by command or because the spool needed their room.").With();

    private readonly Metric _discardedEntries = metrics.Counter(
        "weir_spool_dead_letter_entries_discarded_total", "Entries in the dead letters removed.").With();

    private readonly Metric _rebuilds =
        metrics.Counter("weir_spool_index_rebuilds_total", "Damaged indexes set aside and rebuilt.").With();

    private readonly Lock _losing = new();
    private SpoolLosses _losses;
    private int _saidNoteFailed;

    /// <summary>The fragments and entries that the disk has lost since the process started.</summary>
    public SpoolLosses Losses
    {
        get
        {
            lock (_losing) return _losses;
        }
    }

    private readonly MetricFamily _gauges = metrics.Gauge("weir_spool_bytes", "Disk space used by the spool.");

    /// <summary>Shows the spool's usage in the metrics until the registration is disposed.</summary>
    /// <param name="reserve">Returns the bytes of reserved disk space.</param>
    public IDisposable Watch(Func<SpoolUsage> usage, Func<long> reserve)
    {
        var reserved = metrics.Gauge(
            "weir_spool_reserve_bytes", "Disk space reserved for acknowledgements, on top of the budget.").With();
        var bytes = _gauges.With();
        var bytesMax = metrics.Gauge("weir_spool_bytes_max", "The spool's budget on disk.").With();
        var fragments = metrics.Gauge("weir_spool_fragments", "Fragments not yet delivered to all endpoints.").With();
        var letters = metrics.Gauge("weir_spool_dead_letters", "Dead letters that the spool keeps.").With();
        var letterBytes = metrics.Gauge("weir_spool_dead_letter_bytes", "Bytes of dead letters.").With();
        return metrics.OnCollect(() =>
        {
            var now = usage();
            bytes.Set(now.Bytes);
            bytesMax.Set(now.BytesMax);
            fragments.Set(now.Fragments);
            letters.Set(now.DeadLetters);
            letterBytes.Set(now.DeadLetterBytes);
            reserved.Set(reserve());
        });
    }

    /// <summary>Exports the ledger's counts of lost, duplicated and missed lines as metrics.</summary>
    /// <param name="lastDay">Returns the balance of all lines and samples of the last 24 hours.</param>
    public IDisposable Watch(Func<LedgerBalance> lastDay)
    {
        var unaccounted = metrics.Gauge("weir_ledger_unaccounted_lines",
            "Lines and samples of the last 24 hours that were lost, duplicated, or missed by their source.", "fate");
        var (lost, doubled) = (unaccounted.With("lost"), unaccounted.With("doubled"));
        var missed = unaccounted.With("missed");
        return metrics.OnCollect(() =>
        {
            var balance = lastDay();
            lost.Set(balance.Lost);
            doubled.Set(balance.Doubled);
            missed.Set(balance.Missed.Sum(one => one.Lines));
        });
    }

    public void Opened(string directory, SpoolUsage usage, string sqlite) =>
        log.Write(LogSeverity.Info, Part, "opened",
            new("directory", directory), new("fragments", usage.Fragments), new("bytes", usage.Bytes),
            new("bytes_max", usage.BytesMax), new("dead_letters", usage.DeadLetters), new("sqlite", sqlite));

    public void Committed(long fragmentBytes, IReadOnlyList<LedgerNote> notes)
    {
        _commits.Increment();
        _committedBytes.Add(fragmentBytes);
        var (lines, bytes) = (0L, 0L);
        foreach (var note in notes)
        {
            if (note.Outcome != LedgerOutcome.Read) continue;
            (lines, bytes) = (lines + note.Lines, bytes + note.Bytes);
            var signal = SignalNames.Of(note.Destination);
            if (signal != SignalNames.Lines) (signal == SignalNames.Spans ? _readSpans : _readSamples).Add(note.Lines);
        }

        _readLines.Add(lines);
        _readBytes.Add(bytes);
    }

    public void TailCut(string file, long bytes)
    {
        _tornBytes.Add(bytes);
        log.Write(LogSeverity.Warn, Part,
            "truncated a commit left unfinished when the process or machine stopped; its lines are read again",
            new("file", file), new("bytes", bytes));
    }

    internal void FragmentLost(LostFragment lost, long entries, DateTimeOffset at)
    {
        _lostFragments.With(lost.Reason).Increment();
        _lostEntries.Add(entries);
        lock (_losing) _losses = new SpoolLosses(_losses.Fragments + 1, _losses.Entries + entries, at);
        log.Write(LogSeverity.Error, Part,
            "the disk has lost a fragment: it cannot be delivered and is kept as a dead letter without its lines; "
            + "check the disk",
            new("fragment", lost.Id), new("entries", entries), new("reason", lost.Reason), new("file", lost.File),
            new("error", lost.Fault));
    }

    internal void HeldLinesLost(int entries, string file)
    {
        _lostEntries.Add((long)entries);
        log.Write(LogSeverity.Error, Part, "the disk has lost lines that a stage held: check the disk",
            new("entries", entries), new("file", file));
    }

    internal void HeldLinesUnindexed() =>
        log.Write(LogSeverity.Error, Part, "lines that a stage held were lost with the index: check the disk");

    internal void ErasureFailed(string fault) =>
        log.Write(LogSeverity.Warn, Part, "cannot erase released lines; retrying at the next commit",
            new LogField("error", fault));

    public void Upgraded(string what, long before, int now) =>
        log.Write(LogSeverity.Info, Part, "migrated to this version's layout: older versions cannot open it",
            new("what", what), new("layout_before", before), new("layout", now));

    public void IndexSetAside(string file, string fault)
    {
        _rebuilds.Increment();
        log.Write(LogSeverity.Error, Part,
            "the index was damaged and set aside: fragments are recovered from the segments and may be sent twice, "
            + "byte-identical; dead letters stay in the damaged file; source positions are lost, so sources begin as "
            + "if they had never been read",
            new("file", file), new("fault", fault));
    }

    public void IndexRebuilt(long fragments, long skippedBytes) =>
        log.Write(LogSeverity.Warn, Part, "the index was rebuilt from the segments",
            new("fragments", fragments), new("unreadable_bytes", skippedBytes));

    public void BudgetReduced(long asked, long bytesMax) =>
        log.Write(LogSeverity.Warn, Part,
            "the disk is too small for the requested spool size: using a smaller limit, which is recalculated when "
            + "it is reached",
            new("asked_bytes", asked), new("bytes_max", bytesMax));

    public void BudgetWhole(long bytesMax) =>
        log.Write(LogSeverity.Info, Part, "the disk has room for the whole budget again",
            new LogField("bytes_max", bytesMax));

    public void DeadLettersDiscarded(int letters, long entries, string why)
    {
        _discardedLetters.Add(letters);
        _discardedEntries.Add(entries);
        log.Write(LogSeverity.Warn, Part, why,
            new("dead_letters", letters), new("entries", entries));
    }

    /// <summary>Reports the dead letters that a transaction has evicted, if there are any.</summary>
    internal void ReportEvictions(SpoolChange change)
    {
        if (change.DiscardedLetters == 0) return;
        DeadLettersDiscarded(change.DiscardedLetters, change.DiscardedEntries,
            "the spool has no more room for dead letters: removed the oldest of the largest stream");
    }

    public void NoteFailed(string fault)
    {
        // Log this only once, because on such a disk every commit fails as well.
        if (Interlocked.Exchange(ref _saidNoteFailed, 1) != 0) return;
        log.Write(LogSeverity.Warn, Part,
            "cannot record which pushes are in flight: after a crash, they are resent without a duplicate check",
            new LogField("error", fault));
    }

    /// <summary>Warns that the file system cannot punch holes. Called at most once per process.</summary>
    public void HolesUnsupported() =>
        log.Write(LogSeverity.Warn, Part,
            "the file system cannot punch holes in files, so a stalled endpoint can use far more spool space than its "
            + "backlog; use ext4, XFS, Btrfs or tmpfs");

    public void DeletionFailed(string fault) =>
        log.Write(LogSeverity.Warn, Part, "cannot free the space of acknowledged fragments; retrying",
            new LogField("error", fault));
}
