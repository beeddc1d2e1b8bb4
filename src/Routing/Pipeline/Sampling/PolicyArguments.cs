using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Processors;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary><c>latency</c> samples by trace duration, from the earliest start to the latest end.</summary>
public sealed record LatencyPolicyOptions
{
    /// <summary>Minimum duration, in milliseconds. If <c>upper_threshold_ms</c> is set, a trace must last longer than
    /// this minimum.</summary>
    [Argument("threshold_ms", Required = true)]
    public long MillisecondsMin { get; init; }

    /// <summary>Maximum duration, in milliseconds; 0 for no limit.</summary>
    [Argument("upper_threshold_ms")]
    public long MillisecondsMax { get; init; }
}

/// <summary><c>numeric_attribute</c> samples by a numeric span or resource attribute.</summary>
public sealed record NumericAttributeOptions
{
    /// <summary>Name of the attribute.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>Smallest value.</summary>
    [Argument("min_value", Required = true)]
    public long Min { get; init; }

    /// <summary>Largest value.</summary>
    [Argument("max_value", Required = true)]
    public long Max { get; init; }

    /// <summary>Whether to sample traces that do not match, and drop those that do.</summary>
    [Argument("invert_match")]
    public bool IsInverted { get; init; }
}

/// <summary><c>probabilistic</c> samples a percentage of traces by trace ID.</summary>
public sealed record ProbabilisticPolicyOptions
{
    /// <summary>Percentage to keep. 100 or more keeps everything.</summary>
    [Argument("sampling_percentage", Required = true)]
    public double Percentage { get; init; }

    /// <summary>Hash salt. Collectors with the same salt sample the same traces. If traces pass several layers of
    /// collectors, use a different salt for each layer.</summary>
    [Argument("hash_salt")]
    public string Salt { get; init; } = "";
}

/// <summary><c>status_code</c> samples by the status of spans.</summary>
public sealed record StatusCodeOptions : IValidated
{
    /// <summary>Span statuses to match: any of <c>OK</c>, <c>ERROR</c> and <c>UNSET</c>.</summary>
    [Argument("status_codes", Required = true)]
    public IReadOnlyList<string> Codes { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var code in Codes.Where(code => !SpanWords.Statuses.Contains(code)))
            problems.Add("status_codes", $"unknown span status {code}", "use OK, ERROR and UNSET");
    }
}

/// <summary><c>string_attribute</c> samples by a string attribute of spans or resources.</summary>
public sealed record StringAttributeOptions : IValidated
{
    /// <summary>Name of the attribute.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>Values to match. One match is enough.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];

    /// <summary>Whether the values are unanchored regular expressions.</summary>
    [Argument("enabled_regex_matching")]
    public bool ArePatterns { get; init; }

    /// <summary>Has no effect: Weir does not cache the results of regular expressions. It tests the spans of a trace
    /// only until one of them matches.</summary>
    [Argument("cache_max_size")]
    public long CacheMax { get; init; }

    /// <summary>Whether to sample traces that do not match, and drop those that do.</summary>
    [Argument("invert_match")]
    public bool IsInverted { get; init; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!ArePatterns) return;
        foreach (var value in Values)
            if (!GoRegex.TryCompile(value, out _, out var error)) problems.Add("values", error);
    }
}

/// <summary><c>rate_limiting</c> samples traces up to a number of spans per second.</summary>
public sealed record RateLimitingOptions
{
    /// <summary>Spans per second.</summary>
    [Argument("spans_per_second", Required = true)]
    public long SpansPerSecond { get; init; }

    /// <summary>Burst size in spans; 0 means twice the rate.</summary>
    [Argument("burst_capacity")]
    public long Burst { get; init; }
}

/// <summary><c>bytes_limiting</c> samples traces up to a number of bytes per second.</summary>
public sealed record BytesLimitingOptions
{
    /// <summary>Bytes per second.</summary>
    [Argument("bytes_per_second", Required = true)]
    public long BytesPerSecond { get; init; }

    /// <summary>Burst size in bytes; 0 means twice the rate.</summary>
    [Argument("burst_capacity")]
    public long Burst { get; init; }
}

/// <summary><c>span_count</c> samples by the number of spans in a trace.</summary>
public sealed record SpanCountOptions
{
    /// <summary>Minimum number of spans.</summary>
    [Argument("min_spans", Required = true)]
    public long Min { get; init; }

    /// <summary>Maximum number of spans; 0 for no limit.</summary>
    [Argument("max_spans")]
    public long Max { get; init; }
}

/// <summary><c>boolean_attribute</c> samples by a boolean span or resource attribute.</summary>
public sealed record BooleanAttributeOptions
{
    /// <summary>Name of the attribute.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>The value that the attribute must have.</summary>
    [Argument("value", Required = true)]
    public bool Value { get; init; }

    /// <summary>Whether to sample traces that do not match, and drop those that do.</summary>
    [Argument("invert_match")]
    public bool IsInverted { get; init; }
}

/// <summary><c>ottl_condition</c> samples a trace if any of its OTTL conditions is true.</summary>
public sealed record OttlConditionOptions : IValidated
{
    /// <summary>Has no effect: a condition that fails to evaluate is treated as false.</summary>
    [Argument("error_mode", Required = true)]
    public ErrorMode ErrorMode { get; init; }

    /// <summary>Conditions on spans.</summary>
    [Argument("span")]
    public IReadOnlyList<string> OfSpans { get; init; } = [];

    /// <summary>Conditions on events of spans.</summary>
    [Argument("spanevent")]
    public IReadOnlyList<string> OfEvents { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var condition in OfSpans) OttlProblems.Check(problems, "span", condition, OttlContext.Span);
        foreach (var condition in OfEvents) OttlProblems.Check(problems, "spanevent", condition, OttlContext.SpanEvent);
        if (OfSpans.Count + OfEvents.Count == 0) problems.AddToBlock("it has no condition", "add span or spanevent");
    }
}

/// <summary><c>trace_state</c> samples by an entry in the <c>tracestate</c> of spans.</summary>
public sealed record TraceStateOptions
{
    /// <summary>Name of the entry.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>Values to match. One match is enough.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];
}
