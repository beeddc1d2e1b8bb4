using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary><c>otelcol.processor.tail_sampling</c> keeps or drops traces based on all their spans.</summary>
[Component("otelcol.processor.tail_sampling", Exports = typeof(TelemetryExports))]
public sealed record TailSamplingOptions : IValidated
{
    private const string KeptSize = "sampled_cache_size";
    private const string DroppedSize = "non_sampled_cache_size";

    /// <summary>Time from the first span of a trace until the sampling decision.</summary>
    [Argument("decision_wait")]
    [Range(Min = "1ms", Max = "1h"), Clamped]
    public TimeSpan DecisionWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Time from the root span until the decision, if that is earlier; 0 disables it.</summary>
    [Argument("decision_wait_after_root_received")]
    [Range(Min = "0s", Max = "1h"), Clamped]
    public TimeSpan RootWait { get; init; }

    /// <summary>Maximum undecided traces. When there are more, the oldest is decided early.</summary>
    [Argument("num_traces")]
    [Range(Min = "1")]
    public long TracesMax { get; init; } = 50_000;

    /// <summary>Accepted for compatibility: nothing has to be evicted, because spans are on disk.</summary>
    [Argument("block_on_overflow")]
    public bool BlocksOnOverflow { get; init; }

    /// <summary>Has no effect: the table of traces grows as it is needed.</summary>
    [Argument("expected_new_traces_per_sec")]
    public long TracesExpected { get; init; }

    /// <summary>
    /// Whether the first policy that samples a trace decides. <c>drop</c> policies are evaluated first.
    /// </summary>
    [Argument("sample_on_first_match")]
    public bool TakesFirstMatch { get; init; }

    /// <summary>Accepted for compatibility: spans of undecided traces are on disk, and wait there for the next
    /// start.</summary>
    [Argument("drop_pending_traces_on_shutdown")]
    public bool DropsPending { get; init; }

    /// <summary>Size in bytes above which a trace is dropped; 0 for no limit.</summary>
    [Argument("maximum_trace_size_bytes")]
    [Range(Min = "0")]
    public long TraceBytesMax { get; init; }

    /// <summary>
    /// Number of decisions cached for late spans: <c>sampled_cache_size</c> and <c>non_sampled_cache_size</c>. Each is
    /// at least <c>num_traces</c>.
    /// </summary>
    [Argument("decision_cache")]
    public IReadOnlyDictionary<string, long> DecisionCache { get; init; } = new Dictionary<string, long>();

    /// <summary>A sampling policy.</summary>
    [Block("policy", Required = true)]
    public IReadOnlyList<TracePolicyOptions> Policies { get; init; } = [];

    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();

    [Block("debug_metrics")]
    public DebugMetricsOptions? DebugMetrics { get; init; }

    internal long KeptMax => Math.Max(TracesMax, DecisionCache.GetValueOrDefault(KeptSize));

    internal long DroppedMax => Math.Max(TracesMax, DecisionCache.GetValueOrDefault(DroppedSize));

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var name in DecisionCache.Keys.Where(name => name is not (KeptSize or DroppedSize)))
            problems.Add("decision_cache", $"unknown key {name}", $"use {KeptSize} and {DroppedSize}");
        if (SamplingPlan.CountConditions(this) > SamplingPlan.ConditionsMax)
        {
            problems.Add("policy", $"the policies have more than {SamplingPlan.ConditionsMax} span conditions",
                "combine some in one ottl_condition");
        }
    }
}
