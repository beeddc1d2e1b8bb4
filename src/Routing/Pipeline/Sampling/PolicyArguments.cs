using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;
using Weir.Routing.Pipeline.Processors;

namespace Weir.Routing.Pipeline.Sampling;

/// <summary><c>latency</c> looks at the time from the earliest start to the latest end.</summary>
public sealed record LatencyPolicyOptions
{
    /// <summary>Shortest time, in milliseconds.</summary>
    [Argument("threshold_ms", Required = true)]
    public long MillisecondsMin { get; init; }

    /// <summary>Longest time, in milliseconds; 0 for no limit.</summary>
    [Argument("upper_threshold_ms")]
    public long MillisecondsMax { get; init; }
}

/// <summary><c>numeric_attribute</c> looks at a number of spans and resources.</summary>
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

    /// <summary>Whether traces are wanted that do not have it, and others dropped.</summary>
    [Argument("invert_match")]
    public bool IsInverted { get; init; }
}

/// <summary><c>probabilistic</c> takes a share of traces by their id.</summary>
public sealed record ProbabilisticPolicyOptions
{
    /// <summary>100 and more take all.</summary>
    [Argument("sampling_percentage", Required = true)]
    public double Percentage { get; init; }

    /// <summary>Gives a layer of collectors another choice than the one before. Equal ones choose the same
    /// traces.</summary>
    [Argument("hash_salt")]
    public string Salt { get; init; } = "";
}

/// <summary><c>status_code</c> looks at the status of spans.</summary>
public sealed record StatusCodeOptions : IValidated
{
    /// <summary><c>OK</c>, <c>ERROR</c> and <c>UNSET</c>.</summary>
    [Argument("status_codes", Required = true)]
    public IReadOnlyList<string> Codes { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var code in Codes.Where(code => !SpanWords.Statuses.Contains(code)))
            problems.Add("status_codes", $"a span has no status {code}", "use OK, ERROR and UNSET");
    }
}

/// <summary><c>string_attribute</c> looks at a text of spans and resources.</summary>
public sealed record StringAttributeOptions : IValidated
{
    /// <summary>Name of the attribute.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>One of them must fit.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];

    /// <summary>Whether the values are regular expressions, for a part of the text.</summary>
    [Argument("enabled_regex_matching")]
    public bool ArePatterns { get; init; }

    /// <summary>Has no effect: a trace is tested only until one of its spans fits.</summary>
    [Argument("cache_max_size")]
    public long CacheMax { get; init; }

    /// <summary>Whether traces are wanted that do not have it, and others dropped.</summary>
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

/// <summary><c>rate_limiting</c> counts spans.</summary>
public sealed record RateLimitingOptions
{
    /// <summary>Spans a second.</summary>
    [Argument("spans_per_second", Required = true)]
    public long SpansPerSecond { get; init; }

    /// <summary>Spans at once after a quiet time; 0 for those of two seconds.</summary>
    [Argument("burst_capacity")]
    public long Burst { get; init; }
}

/// <summary><c>bytes_limiting</c> counts bytes.</summary>
public sealed record BytesLimitingOptions
{
    /// <summary>Bytes a second.</summary>
    [Argument("bytes_per_second", Required = true)]
    public long BytesPerSecond { get; init; }

    /// <summary>Bytes at once after a quiet time; 0 for those of two seconds.</summary>
    [Argument("burst_capacity")]
    public long Burst { get; init; }
}

/// <summary><c>span_count</c> counts the spans of a trace.</summary>
public sealed record SpanCountOptions
{
    /// <summary>Fewest spans.</summary>
    [Argument("min_spans", Required = true)]
    public long Min { get; init; }

    /// <summary>Most spans; 0 for no limit.</summary>
    [Argument("max_spans")]
    public long Max { get; init; }
}

/// <summary><c>boolean_attribute</c> looks at a truth value of spans and resources.</summary>
public sealed record BooleanAttributeOptions
{
    /// <summary>Name of the attribute.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>The value that it must have.</summary>
    [Argument("value", Required = true)]
    public bool Value { get; init; }

    /// <summary>Whether traces are wanted that do not have it, and others dropped.</summary>
    [Argument("invert_match")]
    public bool IsInverted { get; init; }
}

/// <summary><c>ottl_condition</c> has conditions in OTTL. One that holds is enough.</summary>
public sealed record OttlConditionOptions : IValidated
{
    /// <summary>Has no effect: a span for which a condition has no value does not meet it.</summary>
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

/// <summary><c>trace_state</c> looks at <c>tracestate</c> of spans.</summary>
public sealed record TraceStateOptions
{
    /// <summary>Name of the entry.</summary>
    [Argument("key", Required = true)]
    public string Key { get; init; } = "";

    /// <summary>One of them must be its value.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];
}
