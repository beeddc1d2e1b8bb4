using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.limit</c> limits the number of lines per second.</summary>
[BlockName("stage.limit")]
public sealed record LimitOptions : IStageOptions, IValidated
{
    /// <summary>The default and the lower bound of <see cref="DistinctLabelsMax"/>. Smaller values are raised to
    /// this.</summary>
    public const int DistinctLabelsMin = 10_000;

    /// <summary>Lines per second.</summary>
    [Argument("rate", Required = true)]
    public double Rate { get; init; }

    /// <summary>Burst size in lines.</summary>
    [Argument("burst", Required = true)]
    public int Burst { get; init; }

    /// <summary>Name of a label. Each value of that label gets its own rate limit, and lines without the label are not
    /// limited. When it is empty, there is one limit for all lines.</summary>
    [Argument("by_label_name")]
    public string ByLabel { get; init; } = "";

    /// <summary>
    /// Whether lines beyond the limit are dropped and counted. Otherwise the stage applies backpressure.
    /// </summary>
    [Argument("drop")]
    public bool Drops { get; init; }

    /// <summary>
    /// Maximum label values with their own limit, at least 10,000. When it is exceeded, all limits and their counters
    /// are reset.
    /// </summary>
    [Argument("max_distinct_labels")]
    public int DistinctLabelsMax { get; init; } = DistinctLabelsMin;

    public void Validate(OptionProblems problems)
    {
        if (Rate <= 0) problems.Add("rate", "must be greater than 0");
        if (Burst <= 0) problems.Add("burst", "must be greater than 0");
        if (ByLabel.Length > 0 && !Drops)
            problems.Add("by_label_name", "requires drop = true", "per-label limits cannot apply backpressure");
        if (ByLabel.Length > 0 && DistinctLabelsMax is > 0 and < DistinctLabelsMin)
            problems.Warn("max_distinct_labels", $"values below {DistinctLabelsMin} are rounded up", "remove it");
    }

    public Stage Compile(StageCompiler compiler)
    {
        if (ByLabel.Length > 0)
            return new LabelLimitStage(ByLabel, Rate, Burst, Math.Max(DistinctLabelsMax, DistinctLabelsMin), compiler);
        var dropped = Drops ? compiler.Dropped("ratelimit_drop_stage") : null;
        var stage = new LimitStage(new TokenBucket(Rate, Burst), dropped);
        if (!Drops) compiler.WaitingLimits.Add(stage);
        return stage;
    }
}

/// <summary>A token bucket with a refill rate per second and a burst size. Not thread-safe.</summary>
internal sealed class TokenBucket(double rate, int burst)
{
    private double _tokens = burst;
    private double _credit; // how far the tokens may fall below zero, for all sources alike
    private long _at = long.MinValue;

    /// <summary>Takes a token if one is available or can be borrowed.</summary>
    /// <param name="now">A reading of the monotonic clock, in nanoseconds.</param>
    /// <param name="pause">How long Weir paused before it read the batch, in nanoseconds
    /// (<see cref="ReadPause.Length"/>). Lines that were written evenly during the pause arrive together, so they may
    /// borrow as many tokens as the bucket gains in that time. The refill during the next pause repays the
    /// debt.</param>
    public bool TryTake(long now, long pause)
    {
        Refill(now);
        _credit = Math.Max(_credit, pause / 1e9 * rate);
        if (_tokens + _credit < 1) return false;
        _tokens--;
        return true;
    }

    /// <summary>Takes tokens, and goes into debt if there are too few.</summary>
    /// <returns>How long the caller must wait until the debt is repaid.</returns>
    public TimeSpan Reserve(int tokens, long now)
    {
        Refill(now);
        _tokens -= tokens;
        return _tokens >= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(-_tokens / rate);
    }

    /// <summary>Returns the tokens that are available now, or those that are added in <paramref name="period"/> if that
    /// is more. The result is at least 1.</summary>
    public int Measure(TimeSpan period, long now)
    {
        Refill(now);
        return (int)Math.Clamp(Math.Max(_tokens, rate * period.TotalSeconds), 1, int.MaxValue);
    }

    private void Refill(long now)
    {
        if (now <= _at) return;
        if (_at != long.MinValue) _tokens += (now - _at) / 1e9 * rate;
        _at = now;
        if (_tokens <= burst) return;
        // Tokens beyond the burst size reduce the credit (the allowed debt), so that it expires while the bucket is
        // full.
        _credit = Math.Max(0, _credit - (_tokens - burst));
        _tokens = burst;
    }
}

/// <summary>Applies one rate limit to all sources of the component. If it does not drop lines, it delays the batch, and
/// with it the source.</summary>
/// <param name="dropped">Null if the stage delays lines instead of dropping them.</param>
internal sealed class LimitStage(TokenBucket bucket, DropCounter? dropped) : Stage
{
    /// <summary>How long one source may use the limit before the next waiting source gets a turn.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();

    /// <summary>Returns how many lines a source should put into its next batch: as many as can pass now without
    /// waiting, or as many as the rate allows in one <see cref="Turn"/> if that is more.</summary>
    public int GetLinesMax(long elapsed)
    {
        lock (_gate) return bucket.Measure(Turn, elapsed);
    }

    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        lock (_gate)
        {
            if (dropped is null)
            {
                batch.DelayFor(bucket.Reserve(live.Length, batch.Elapsed));
                return;
            }

            var kept = 0;
            foreach (var entry in live)
                if (bucket.TryTake(batch.Elapsed, batch.Pause.Length)) live[kept++] = entry;
            batch.Truncate(kept, dropped);
        }
    }
}

/// <summary>Applies a separate rate limit to each value of a label. Entries without the label always pass.</summary>
internal sealed class LabelLimitStage(string label, double rate, int burst, int valuesMax, StageCompiler compiler)
    : Stage
{
    private readonly Dictionary<string, Budget> _values = new(StringComparer.Ordinal);
    private readonly DropCounter _dropped = compiler.Dropped("ratelimit_drop_stage");
    private readonly Lock _gate = new();

    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        var kept = 0;
        lock (_gate)
        {
            foreach (var entry in live)
            {
                if (batch.Lines[entry].Labels.TryGet(label, out var value))
                {
                    var budget = BudgetOf(value);
                    if (!budget.Bucket.TryTake(batch.Elapsed, batch.Pause.Length))
                    {
                        (budget.Dropped ??= compiler.DroppedByLabel(label, value)).Increment();
                        continue;
                    }
                }

                live[kept++] = entry;
            }
        }

        batch.Truncate(kept, _dropped);
    }

    private Budget BudgetOf(string value)
    {
        if (_values.TryGetValue(value, out var known)) return known;
        if (_values.Count >= valuesMax)
        {
            // Remove the metric series of the forgotten values too, because label values from log lines are unbounded.
            foreach (var forgotten in _values.Keys) compiler.ForgetDroppedByLabel(label, forgotten);
            _values.Clear();
        }

        return _values[value] = new Budget(new TokenBucket(rate, burst));
    }

    private sealed class Budget(TokenBucket bucket)
    {
        public TokenBucket Bucket { get; } = bucket;

        /// <summary>Null until a line is dropped, so that most values never get a metric series.</summary>
        public Metric? Dropped { get; set; }
    }
}
