using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Node.Collect.Kubernetes.Events;

/// <summary>A Kubernetes Event, which records something that happened to an object.</summary>
/// <param name="ReportingComponent">The controller that reported the event.</param>
internal sealed record ClusterEvent(
    EventMetadata? Metadata, EventObject? InvolvedObject, string? Action, string? ReportingInstance,
    string? ReportingComponent, EventReporter? Source, string? Reason, string? Type, int Count, string? Message,
    EventSeries? Series, DateTimeOffset? LastTimestamp, DateTimeOffset? EventTime)
{
    private static readonly JsonWriterOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public long Version => VersionOf(Metadata?.ResourceVersion);

    /// <summary>When the event last occurred, in Unix nanoseconds.</summary>
    public long Time => UnixNanoseconds.Of(
        Series?.LastObservedTime ?? LastTimestamp ?? EventTime ?? Metadata?.CreationTimestamp
        ?? DateTimeOffset.UnixEpoch);

    /// <summary>Parses a resource version as a number, or returns 0. Versions count the changes of the whole
    /// cluster.</summary>
    public static long VersionOf(string? version) =>
        long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : 0;

    public byte[] ToLine(EventFormat format) => format == EventFormat.Json ? ToJson() : ToLogfmt();

    private IEnumerable<(string Name, string? Text)> Fields =>
    [
        ("name", InvolvedObject?.Name), ("kind", InvolvedObject?.Kind), ("action", Action),
        ("objectAPIversion", InvolvedObject?.ApiVersion), ("objectRV", InvolvedObject?.ResourceVersion),
        ("eventRV", Metadata?.ResourceVersion), ("reportinginstance", ReportingInstance),
        ("reportingcontroller", ReportingComponent), ("sourcecomponent", Source?.Component),
        ("sourcehost", Source?.Host), ("reason", Reason), ("type", Type),
    ];

    // The trailing space is deliberate, so that the line is identical to Alloy's.
    private byte[] ToLogfmt()
    {
        var line = new StringBuilder();
        foreach (var (name, text) in Fields)
            if (!string.IsNullOrEmpty(text)) line.Append(name).Append('=').Append(text).Append(' ');
        if (Count != 0) line.Append(CultureInfo.InvariantCulture, $"count={Count} ");
        line.Append("msg=").Append(StringLiteral.Encode(Message ?? "")).Append(' ');
        return Encoding.UTF8.GetBytes(line.ToString());
    }

    private byte[] ToJson()
    {
        var line = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(line, Json))
        {
            writer.WriteStartObject();
            foreach (var (name, text) in Fields.Append(("msg", Message ?? "")).Append(("count", ""))
                .OrderBy(field => field.Item1, StringComparer.Ordinal))
            {
                if (name == "count" && Count != 0) writer.WriteNumber(name, Count);
                else if (name == "msg" || !string.IsNullOrEmpty(text)) writer.WriteString(name, text);
            }

            writer.WriteEndObject();
        }

        return line.WrittenSpan.ToArray();
    }
}

internal sealed record EventMetadata(string? ResourceVersion, DateTimeOffset? CreationTimestamp);

internal sealed record EventObject(
    string? Kind, string? Namespace, string? Name, string? ApiVersion, string? ResourceVersion);

internal sealed record EventReporter(string? Component, string? Host);

internal sealed record EventSeries(DateTimeOffset? LastObservedTime);
