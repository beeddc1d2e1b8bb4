using System.Globalization;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Converts the spans of one request to log records.</summary>
internal sealed class SpanLogs(SpanLogsOptions options)
{
    private static readonly string[] Statuses = ["", "Ok", "Error"];

    private readonly OtlpMessage _request = new();
    private readonly SpanLogNames _names = options.Names;
    private OtlpMessage? _scope; // the scope that holds the log records; null until the first record

    /// <returns>An <c>ExportLogsServiceRequest</c>, or null if no records were produced.</returns>
    public OtlpMessage? Convert(OtlpMessage traces)
    {
        foreach (var resource in traces.Messages(1))
        {
            var process = OtlpValue.ReadMap(resource.GetOrAdd(1), 1);
            var lastTrace = "";
            foreach (var span in resource.Messages(2).SelectMany(scope => scope.Messages(2)))
            {
                var trace = System.Convert.ToHexStringLower(span.Bytes(1).Span);
                if (options.Spans) Add("span", span, process, trace, isProcess: false);
                if (options.Roots && span.Bytes(4).IsEmpty) Add("root", span, process, trace, isProcess: false);
                if (options.Events)
                    foreach (var one in span.Messages(11)) Add("event", span, process, trace, isProcess: false, one);
                if (options.Processes && trace != lastTrace) Add("process", span, process, trace, isProcess: true);
                lastTrace = trace;
            }
        }

        return _scope is null ? null : _request;
    }

    /// <param name="occurrence">The span event that the record is about, or null for other records.</param>
    private void Add(string kind, OtlpMessage span, Dictionary<string, object?> process, string trace, bool isProcess,
        OtlpMessage? occurrence = null)
    {
        var pairs = new Dictionary<string, object?>(StringComparer.Ordinal);
        var end = span.Number(8);
        if (!isProcess)
        {
            pairs[_names.Span] = span.Text(5);
            var took = end - Math.Min(span.Number(7), end);
            pairs[_names.Duration] = string.Create(CultureInfo.InvariantCulture, $"{took}ns");
            var status = (int)Math.Min(span.Message(15)?.Number(3) ?? 0, 2);
            if (status > 0) pairs[_names.Status] = Statuses[status];
            Copy(options.SpanAttributes, OtlpValue.ReadMap(span, 9), pairs);
        }

        if (process.TryGetValue("service.name", out var service)) pairs[_names.Service] = service;
        Copy(options.ProcessAttributes, process, pairs);
        pairs[_names.TraceId] = trace;
        if (occurrence is not null) Copy(options.EventAttributes, OtlpValue.ReadMap(occurrence, 3), pairs);
        _scope ??= _request.Add(1).Add(2);
        var record = _scope.Add(2);
        record.SetFixed64(1, occurrence?.Number(1) ?? end);
        record.SetMessage(5, OtlpValue.Write(LogfmtText.Of(pairs)));
        record.SetBytes(9, span.Bytes(1).ToArray()); // copied, because the trace request's buffer is pooled
        record.SetBytes(10, span.Bytes(2).ToArray());
        var attributes = new OtlpAttributes(record, 6);
        attributes.Set(_names.Kind, kind);
        foreach (var label in options.Labels)
            if (pairs.TryGetValue(label, out var value)) attributes.Set(label, value);
    }

    private static void Copy(
        IReadOnlyList<string> names, Dictionary<string, object?> from, Dictionary<string, object?> to)
    {
        foreach (var name in names)
            if (from.TryGetValue(name, out var value)) to[name] = value;
    }
}
