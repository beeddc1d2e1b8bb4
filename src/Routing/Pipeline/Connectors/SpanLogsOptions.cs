using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary><c>otelcol.connector.spanlogs</c> writes log records about spans, so that logs lead to their
/// traces.</summary>
[Component("otelcol.connector.spanlogs", Exports = typeof(TelemetryExports))]
public sealed record SpanLogsOptions
{
    /// <summary>Whether each span gets a record.</summary>
    [Argument("spans")]
    public bool Spans { get; init; }

    /// <summary>Whether each root span gets a record.</summary>
    [Argument("roots")]
    public bool Roots { get; init; }

    /// <summary>Whether each process gets a record for every trace that it is a part of.</summary>
    [Argument("processes")]
    public bool Processes { get; init; }

    /// <summary>Whether each event of a span gets a record.</summary>
    [Argument("events")]
    public bool Events { get; init; }

    /// <summary>Span attributes to include in the record.</summary>
    [Argument("span_attributes")]
    public IReadOnlyList<string> SpanAttributes { get; init; } = [];

    /// <summary>Resource attributes to include in the record.</summary>
    [Argument("process_attributes")]
    public IReadOnlyList<string> ProcessAttributes { get; init; } = [];

    /// <summary>Event attributes to include in the event's record.</summary>
    [Argument("event_attributes")]
    public IReadOnlyList<string> EventAttributes { get; init; } = [];

    /// <summary>Keys of the record's logfmt body, such as <c>svc</c>, that are also added as attributes of the
    /// record.</summary>
    [Argument("labels")]
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Other names for the standard keys of the records.</summary>
    [Block("overrides")]
    public SpanLogNames Names { get; init; } = new();

    /// <summary>Receivers of the log records.</summary>
    [Block("output", Required = true)]
    public TelemetryOutputOptions Output { get; init; } = new();
}

/// <summary><c>overrides</c> changes the names in the records.</summary>
public sealed record SpanLogNames
{
    /// <summary>The attribute that says what a record is about: <c>span</c>, <c>root</c>, <c>event</c> or
    /// <c>process</c>.</summary>
    [Argument("logs_instance_tag")]
    public string Kind { get; init; } = "traces";

    /// <summary>Key for the name of the service.</summary>
    [Argument("service_key")]
    public string Service { get; init; } = "svc";

    /// <summary>Key for the name of the span.</summary>
    [Argument("span_name_key")]
    public string Span { get; init; } = "span";

    /// <summary>Key for the status of the span, if it has one.</summary>
    [Argument("status_key")]
    public string Status { get; init; } = "status";

    /// <summary>Key for the duration of the span.</summary>
    [Argument("duration_key")]
    public string Duration { get; init; } = "dur";

    /// <summary>Key for the trace id.</summary>
    [Argument("trace_id_key")]
    public string TraceId { get; init; } = "tid";
}
