using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Committing;

/// <summary>The log messages, metrics and faults of the committer.</summary>
internal sealed class CommitterEvents(NodeEvents node)
{
    private static readonly double[] CommitSeconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5];

    private readonly Metric _commits =
        node.Metrics.Counter("weir_spool_commits_total", "Transactions made durable.").With();

    private readonly Metric _committedFragments =
        node.Metrics.Counter("weir_spool_committed_fragments_total", "Fragments made durable.").With();

    private readonly Metric _commitDuration = node.Metrics.Histogram(
        "weir_spool_commit_duration_seconds", "Commit duration.", CommitSeconds).With();

    private readonly Metric _commitFailures =
        node.Metrics.Counter("weir_spool_commit_failures_total", "Commits that failed with a disk error.").With();

    private readonly Metric _commitsForced = node.Metrics.Counter(
        "weir_spool_commits_forced_total",
        "Fragments committed before the positions of their lines, which a stage held for too long.").With();

    private readonly Metric _diskFull = SpoolFullOf(node.Metrics).With("disk");
    private readonly Metric _budgetFull = SpoolFullOf(node.Metrics).With("budget");

    private readonly Metric _spoolIsHealthy = HealthyAtFirst(node.Metrics.Gauge(
        "weir_spool_healthy", "1 while commits succeed, 0 while the disk fails or the budget is used up.").With());

    public static Fault CreateBudgetFault(FaultKind kind, SpoolUsage usage) =>
        kind.Create().With("limit", usage.BytesMax).With(usage.IsReduced ? "is_reduced" : "is_whole", true);

    public void Committed(int fragments, TimeSpan took)
    {
        _commits.Increment();
        _committedFragments.Add((long)fragments);
        _commitDuration.Observe(took.TotalSeconds);
    }

    public void CommitFailed(int failures, IOException failure)
    {
        _commitFailures.Increment();
        SetSpoolTrouble(SpoolFaults.DiskFailed.Create().With("error", failure.Message));
        if (failures == 1)
        {
            node.Log.Write(LogSeverity.Error, "spool",
                "the disk failed; nothing is lost, sources are blocked while Weir retries; check the disk (kernel log)",
                new LogField("error", failure.Message));
        }
    }

    public void CommitterFaulted() => SetSpoolTrouble(SpoolFaults.CommitterCrashed.Create());

    public void CommitsAgain()
    {
        SetSpoolTrouble(null);
        node.Log.Write(LogSeverity.Info, "spool", "the disk has recovered");
    }

    public void CommitForced(int fragments)
    {
        _commitsForced.Add((long)fragments);
        node.Log.Write(LogSeverity.Warn, "spool",
            "fragments are stored before their positions; a crash now would duplicate lines",
            new LogField("fragments", fragments));
    }

    public void SpoolFull(SpoolFullException full)
    {
        var usage = full.Usage;
        (full.Limit == SpoolLimit.Disk ? _diskFull : _budgetFull).Increment();
        var fault = full.Limit == SpoolLimit.Disk ? SpoolFaults.DiskFull.Create().With("free", full.DiskFree)
            : CreateBudgetFault(SpoolFaults.Full, usage).With("bytes", usage.Bytes);
        SetSpoolTrouble(fault);
        node.Log.Write(LogSeverity.Error, "spool", fault.Message,
            new("bytes", usage.Bytes), new("bytes_max", usage.BytesMax), new("fragments", usage.Fragments),
            new("disk_free_bytes", full.DiskFree), new("code", fault.Code));
    }

    public void SpoolHasRoom(SpoolUsage usage)
    {
        SetSpoolTrouble(null);
        node.Log.Write(LogSeverity.Info, "spool", "the spool has room again; sources resume",
            new("bytes", usage.Bytes), new("bytes_max", usage.BytesMax));
    }

    /// <param name="trouble">Why sources are blocked to protect the spool's reserve; null when none is.</param>
    public void SetReserveTrouble(Fault? trouble, bool isNew)
    {
        if (trouble is not null && isNew) _budgetFull.Increment();
        node.HeldSources.ReserveFault = trouble;
        UpdateHealth();
    }

    private void SetSpoolTrouble(Fault? trouble)
    {
        node.SpoolFault = trouble;
        UpdateHealth();
    }

    private void UpdateHealth()
    {
        lock (_spoolIsHealthy)
            _spoolIsHealthy.Set(node is { SpoolFault: null, HeldSources.ReserveFault: null } ? 1 : 0);
    }

    private static MetricFamily SpoolFullOf(MetricRegistry metrics) => metrics.Counter(
        "weir_spool_full_total", "Times that a full spool blocked the sources.", "limit");

    private static Metric HealthyAtFirst(Metric gauge)
    {
        gauge.Set(1);
        return gauge;
    }
}
