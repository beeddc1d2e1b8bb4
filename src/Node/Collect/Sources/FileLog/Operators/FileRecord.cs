using Weir.Protocol.Otlp;
using Weir.Routing.Expressions.Time;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>A mutable log record for operators. It owns its values, which have the types that <see cref="OtlpValue"/>
/// uses.</summary>
internal sealed class FileRecord
{
    public object? Body { get; set; }

    public required Dictionary<string, object?> Attributes { get; init; }

    public required Dictionary<string, object?> Resource { get; init; }

    /// <summary>When its line was read, nanoseconds since the Unix epoch.</summary>
    public long Observed { get; init; }

    /// <summary>The number of the line at which reading can resume to make this record and no earlier one. Null if
    /// there is no such line, or nothing needs it.</summary>
    public long? Start { get; set; }

    /// <summary>Decides a local time that occurs twice.</summary>
    public TimeEvidence Evidence { get; init; }

    /// <summary>The event's time in nanoseconds since the Unix epoch, or 0 if unknown.</summary>
    public long Time { get; set; }

    /// <summary>The OpenTelemetry severity number, or 0 if unknown.</summary>
    public int Severity { get; set; }

    public string SeverityText { get; set; } = "";

    public byte[] TraceId { get; set; } = [];

    public byte[] SpanId { get; set; } = [];

    public byte TraceFlags { get; set; }
}

/// <summary>Changes a record.</summary>
/// <returns>An error message, or null on success. The message is logged, so it must not quote the record.</returns>
internal delegate string? RecordStep(FileRecord record);
