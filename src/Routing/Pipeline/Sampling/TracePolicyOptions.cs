using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary>The type of a tail sampling policy.</summary>
public enum TracePolicyKind : byte
{
    AlwaysSample,
    Latency,
    NumericAttribute,
    Probabilistic,
    StatusCode,
    StringAttribute,
    RateLimiting,
    BytesLimiting,
    SpanCount,
    BooleanAttribute,
    OttlCondition,
    TraceState,

    /// <summary>Samples traces with a span that has the sampled flag.</summary>
    TraceFlags,
    And,
    Not,
    Drop,
    Composite,
}

/// <summary>A policy within another one.</summary>
public record SubPolicyOptions : IValidated
{
    /// <summary>Name of the policy.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>
    /// Policy type. All but <c>always_sample</c> and <c>trace_flags</c> require the block of that name.
    /// </summary>
    [Argument("type", Required = true)]
    public TracePolicyKind Kind { get; init; }

    /// <summary>Samples traces by their duration.</summary>
    [Block("latency")]
    public LatencyPolicyOptions? Latency { get; init; }

    /// <summary>Samples traces with a numeric attribute in a range.</summary>
    [Block("numeric_attribute")]
    public NumericAttributeOptions? NumericAttribute { get; init; }

    /// <summary>Samples a percentage of all traces.</summary>
    [Block("probabilistic")]
    public ProbabilisticPolicyOptions? Probabilistic { get; init; }

    /// <summary>Samples traces that have a span with one of the given statuses.</summary>
    [Block("status_code")]
    public StatusCodeOptions? StatusCode { get; init; }

    /// <summary>Samples traces by a string attribute.</summary>
    [Block("string_attribute")]
    public StringAttributeOptions? StringAttribute { get; init; }

    /// <summary>Samples traces up to a number of spans per second.</summary>
    [Block("rate_limiting")]
    public RateLimitingOptions? RateLimiting { get; init; }

    /// <summary>Samples traces up to a number of bytes per second.</summary>
    [Block("bytes_limiting")]
    public BytesLimitingOptions? BytesLimiting { get; init; }

    /// <summary>Samples traces by their number of spans.</summary>
    [Block("span_count")]
    public SpanCountOptions? SpanCount { get; init; }

    /// <summary>Samples traces by a boolean attribute.</summary>
    [Block("boolean_attribute")]
    public BooleanAttributeOptions? BooleanAttribute { get; init; }

    /// <summary>Samples traces with a span or event that meets an OTTL condition.</summary>
    [Block("ottl_condition")]
    public OttlConditionOptions? OttlCondition { get; init; }

    /// <summary>Samples traces by an entry in <c>tracestate</c>.</summary>
    [Block("trace_state")]
    public TraceStateOptions? TraceState { get; init; }

    /// <summary>The block with the arguments for the policy's type. Null if it is missing.</summary>
    internal virtual object? Arguments => Kind switch
    {
        TracePolicyKind.Latency => Latency,
        TracePolicyKind.NumericAttribute => NumericAttribute,
        TracePolicyKind.Probabilistic => Probabilistic,
        TracePolicyKind.StatusCode => StatusCode,
        TracePolicyKind.StringAttribute => StringAttribute,
        TracePolicyKind.RateLimiting => RateLimiting,
        TracePolicyKind.BytesLimiting => BytesLimiting,
        TracePolicyKind.SpanCount => SpanCount,
        TracePolicyKind.BooleanAttribute => BooleanAttribute,
        TracePolicyKind.OttlCondition => OttlCondition,
        TracePolicyKind.TraceState => TraceState,
        TracePolicyKind.AlwaysSample or TracePolicyKind.TraceFlags => this,
        _ => null,
    };

    /// <summary>Policies within this one.</summary>
    internal virtual IEnumerable<SubPolicyOptions> Parts => [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Arguments is null)
            problems.Add("type", "the block for this type is missing, or is not allowed here", "add it to the policy");
    }
}

/// <summary><c>composite_sub_policy</c> is a policy of <c>composite</c>.</summary>
public record CompositePartOptions : SubPolicyOptions
{
    /// <summary>Samples traces that match all its policies.</summary>
    [Block("and")]
    public AndPolicyOptions? And { get; init; }

    internal override object? Arguments => Kind == TracePolicyKind.And ? And : base.Arguments;

    internal override IEnumerable<SubPolicyOptions> Parts => And?.Policies ?? [];
}

/// <summary><c>policy</c> is a sampling policy. A trace is kept if any policy samples it and none drops it.</summary>
public sealed record TracePolicyOptions : CompositePartOptions
{
    /// <summary>Samples traces that do not match its policy.</summary>
    [Block("not")]
    public NotPolicyOptions? Not { get; init; }

    /// <summary>Drops traces that match all its policies, regardless of other policies.</summary>
    [Block("drop")]
    public DropPolicyOptions? Drop { get; init; }

    /// <summary>Gives each of its policies a part of a rate.</summary>
    [Block("composite")]
    public CompositePolicyOptions? Composite { get; init; }

    internal override object? Arguments => Kind switch
    {
        TracePolicyKind.Not => Not,
        TracePolicyKind.Drop => Drop,
        TracePolicyKind.Composite => Composite,
        _ => base.Arguments,
    };

    internal override IEnumerable<SubPolicyOptions> Parts =>
        [.. base.Parts, .. Not is { } not ? [not.Policy] : Array.Empty<SubPolicyOptions>(), .. Drop?.Policies ?? [],
            .. Composite?.Policies ?? []];
}

/// <summary><c>and</c> samples traces that match all of its policies.</summary>
public sealed record AndPolicyOptions
{
    /// <summary>Policies that must all match.</summary>
    [Block("and_sub_policy", Required = true)]
    public IReadOnlyList<SubPolicyOptions> Policies { get; init; } = [];
}

/// <summary><c>not</c> inverts a policy.</summary>
public sealed record NotPolicyOptions
{
    /// <summary>The policy to invert.</summary>
    [Block("not_sub_policy", Required = true)]
    public SubPolicyOptions Policy { get; init; } = new();
}

/// <summary><c>drop</c> drops traces that match all of its policies.</summary>
public sealed record DropPolicyOptions
{
    /// <summary>Policies that must all match for a trace to be dropped.</summary>
    [Block("drop_sub_policy", Required = true)]
    public IReadOnlyList<SubPolicyOptions> Policies { get; init; } = [];
}

/// <summary><c>composite</c> divides a rate among policies. The first policy that matches a trace decides.</summary>
public sealed record CompositePolicyOptions : IValidated
{
    /// <summary>Spans per second, over all policies.</summary>
    [Argument("max_total_spans_per_second", Required = true)]
    public long SpansPerSecond { get; init; }

    /// <summary>Policy names in evaluation order. Unlisted policies come last.</summary>
    [Argument("policy_order", Required = true)]
    public IReadOnlyList<string> Order { get; init; } = [];

    /// <summary>The policies.</summary>
    [Block("composite_sub_policy")]
    public IReadOnlyList<CompositePartOptions> Policies { get; init; } = [];

    /// <summary>The share of the rate that one policy gets. Without it, a policy gets an equal share.</summary>
    [Block("rate_allocation")]
    public IReadOnlyList<RateAllocationOptions> Allocations { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var name in Order.Concat(Allocations.Select(one => one.Policy)).Distinct())
        {
            if (!Policies.Any(policy => policy.Name == name))
                problems.Warn("policy_order", $"there is no policy \"{name}\"", "add it as a composite_sub_policy");
        }
    }
}

/// <summary><c>rate_allocation</c> sets how much of the rate a policy gets.</summary>
public sealed record RateAllocationOptions
{
    /// <summary>Name of the policy.</summary>
    [Argument("policy", Required = true)]
    public string Policy { get; init; } = "";

    /// <summary>Percentage of <c>max_total_spans_per_second</c>; 0 for an equal share.</summary>
    [Argument("percent", Required = true)]
    [Range(Min = "0", Max = "100"), Clamped]
    public long Percent { get; init; }
}
