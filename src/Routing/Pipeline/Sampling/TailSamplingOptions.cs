using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary><c>otelcol.processor.tail_sampling</c> keeps or drops traces by what all their spans say.</summary>
[Component("otelcol.processor.tail_sampling", Exports = typeof(TelemetryExports))]
public sealed record TailSamplingOptions : IValidated
{
    private const string KeptSize = "sampled_cache_size";
    private const string DroppedSize = "non_sampled_cache_size";

    /// <summary>How long spans of a trace are awaited after the first.</summary>
    [Argument("decision_wait")]
    [Range(Min = "1ms", Max = "1h")]
    public TimeSpan DecisionWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long they are awaited after the root span, when that is shorter; 0 for no such limit.</summary>
    [Argument("decision_wait_after_root_received")]
    [Range(Min = "0s", Max = "1h")]
    public TimeSpan RootWait { get; init; }

    /// <summary>Undecided traces. When there are more, the oldest is decided early.</summary>
    [Argument("num_traces")]
    [Range(Min = "1")]
    public long TracesMax { get; init; } = 50_000;

    /// <summary>Accepted for compatibility: nothing has to make room, because spans are on disk.</summary>
    [Argument("block_on_overflow")]
    public bool BlocksOnOverflow { get; init; }

    /// <summary>Has no effect: the table of traces grows as it is needed.</summary>
    [Argument("expected_new_traces_per_sec")]
    public long TracesExpected { get; init; }

    /// <summary>Whether the first policy that wants a trace decides. Policies of the type <c>drop</c> are asked
    /// before.</summary>
    [Argument("sample_on_first_match")]
    public bool TakesFirstMatch { get; init; }

    /// <summary>Accepted for compatibility: spans of undecided traces are on disk, and wait there for the next
    /// start.</summary>
    [Argument("drop_pending_traces_on_shutdown")]
    public bool DropsPending { get; init; }

    /// <summary>Bytes of a trace above which it is dropped; 0 for no limit.</summary>
    [Argument("maximum_trace_size_bytes")]
    [Range(Min = "0")]
    public long TraceBytesMax { get; init; }

    /// <summary>Decisions that are remembered for late spans: <c>sampled_cache_size</c> and
    /// <c>non_sampled_cache_size</c>. At least <c>num_traces</c> of each are.</summary>
    [Argument("decision_cache")]
    public IReadOnlyDictionary<string, long> DecisionCache { get; init; } = new Dictionary<string, long>();

    /// <summary>Votes on each trace.</summary>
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
            problems.Add("decision_cache", $"it has no {name}", $"use {KeptSize} and {DroppedSize}");
        if (SamplingPlan.CountConditions(this) > SamplingPlan.ConditionsMax)
        {
            problems.Add("policy", $"they have more than {SamplingPlan.ConditionsMax} conditions on spans",
                "join some in one ottl_condition");
        }
    }
}
