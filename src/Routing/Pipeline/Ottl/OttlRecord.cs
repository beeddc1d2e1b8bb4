using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The level of the data on which a statement or condition runs. It runs once for each item of that
/// level.</summary>
[AnyCase]
public enum OttlContext : byte
{
    Resource,
    Scope,
    Log,
    Metric,
    [Spelling("datapoint")] DataPoint,
    Span,
    [Spelling("spanevent")] SpanEvent,
}

/// <summary>The item that a statement or condition is evaluated for, with its enclosing scope and resource.</summary>
public sealed class OttlRecord
{
    internal const int ResourceField = 1; // the field number of the resource in ResourceLogs and its equivalents
    internal const int ScopeField = 1; // the field number of the scope in ScopeLogs and its equivalents

    private Dictionary<string, object?>? _cache;

    /// <summary>The clock for functions such as <c>Now</c>.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The message that groups the resource with its scopes, such as <c>ResourceLogs</c>.</summary>
    internal OtlpMessage ResourceRecords { get; set; } = new();

    /// <summary>The message that groups the scope with its records, such as <c>ScopeLogs</c>.</summary>
    internal OtlpMessage ScopeRecords { get; set; } = new();

    /// <summary>The log record, span or metric.</summary>
    internal OtlpMessage Item { get; set; } = new();

    /// <summary>The data point or the event of a span.</summary>
    internal OtlpMessage Part { get; set; } = new();

    /// <summary>The index of the event within its span.</summary>
    internal int EventIndex { get; set; }

    /// <summary>The metric's field that holds its points.</summary>
    internal int PointsField { get; set; }

    /// <summary>OTTL's <c>cache</c>: values that statements share while they process this record.</summary>
    internal Dictionary<string, object?> Cache => _cache ??= new(StringComparer.Ordinal);

    internal void ReplaceCache(Dictionary<string, object?> map) => _cache = new(map, StringComparer.Ordinal);

    internal void ForgetCache() => _cache = null;

    /// <summary>Returns the message that holds the fields of a context.</summary>
    internal OtlpMessage Of(OttlContext context) => context switch
    {
        OttlContext.Resource => ResourceRecords.GetOrAdd(ResourceField),
        OttlContext.Scope => ScopeRecords.GetOrAdd(ScopeField),
        OttlContext.DataPoint or OttlContext.SpanEvent => Part,
        _ => Item,
    };
}

/// <summary>Thrown if a statement or condition is invalid.</summary>
public sealed class OttlException(string message) : Exception(message);
