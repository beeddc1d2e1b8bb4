using System.Globalization;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using Weir.Node.Collect.Sources.Faro.SourceMaps;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>The kinds of items in a request, in the order in which they become lines.</summary>
internal enum FaroKind : byte
{
    Log,
    Exception,
    Measurement,
    Event,
}

/// <summary>A log, exception, measurement or event. Each becomes one line.</summary>
/// <param name="Frames">An exception's stack frames, which are appended to its <c>stacktrace</c> field.</param>
internal sealed record FaroItem(FaroKind Kind, FaroFields Fields, IReadOnlyList<ScriptFrame> Frames);

/// <summary>A request is within the size limit, but has too many values or expands to too many bytes.</summary>
internal sealed class PayloadLimitException(string message) : Exception(message);

/// <summary>A Faro request, parsed into the same fields as in Alloy.</summary>
internal sealed class FaroPayload
{
    public const string Stacktrace = "stacktrace";

    /// <summary>Maximum total of items, frames and attributes in a request. Faro sends 50 items at once.</summary>
    public const int ValuesMax = 50_000;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = ExportRequest.DepthMax * 4 };

    private static readonly string[] Sections = ["meta", "logs", "exceptions", "measurements", "events", "traces"];

    private readonly List<FaroItem> _items = [];
    private int _values;

    public IReadOnlyList<FaroItem> Items => _items;

    /// <summary>The metadata fields that are appended to each line.</summary>
    public FaroFields Meta { get; } = new();

    /// <summary>The traces as an OTLP export request in protobuf.</summary>
    public byte[] Traces { get; private set; } = [];

    public ExportFacts TraceFacts { get; private set; }

    /// <summary>Whether a section of the request, or a field of its traces, was skipped.</summary>
    public bool HasUnknownFields { get; private set; }

    /// <summary>Parses a request body. Any error rejects the whole request.</summary>
    /// <exception cref="PushException">The request is malformed.</exception>
    /// <exception cref="PayloadLimitException">The request has too many values.</exception>
    public static FaroPayload Read(ReadOnlyMemory<byte> body)
    {
        try
        {
            using var json = JsonDocument.Parse(TextRepair.RepairJson(body.Span) is { } text ? text : body, Options);
            var (root, payload) = (new PayloadPart(json.RootElement, ""), new FaroPayload());
            payload.ReadMeta(root["meta"]);
            foreach (var item in root["logs"].Elements) payload.ReadLog(item);
            foreach (var item in root["exceptions"].Elements) payload.ReadException(item);
            foreach (var item in root["measurements"].Elements) payload.ReadMeasurement(item);
            foreach (var item in root["events"].Elements) payload.ReadEvent(item);
            payload.ReadTraces(root["traces"]);
            foreach (var (name, _) in root.Members)
                payload.HasUnknownFields |= !Sections.Contains(name, StringComparer.OrdinalIgnoreCase);
            return payload;
        }
        catch (JsonException malformed)
        {
            throw new PushException($"the request must be a Faro JSON payload: {malformed.Message}");
        }
    }

    private static void Copy(FaroFields fields, string prefix, PayloadPart part, params ReadOnlySpan<string> names)
    {
        foreach (var name in names) fields.Set(prefix + name, part[name].Text);
    }

    private static void CopyTrace(FaroFields fields, PayloadPart item)
    {
        var trace = item["trace"];
        fields.Set("traceID", trace["trace_id"].Text);
        fields.Set("spanID", trace["span_id"].Text);
    }

    private void ReadMeta(PayloadPart meta)
    {
        var (sdk, user, session, page) = (meta["sdk"], meta["user"], meta["session"], meta["page"]);
        Copy(Meta, "sdk_", sdk, "name", "version");
        Meta.Set("sdk_integrations", string.Join(',',
            sdk["integrations"].Elements.Select(one => Counted($"{one["name"].Text}:{one["version"].Text}"))));
        Copy(Meta, "app_", meta["app"], "name", "namespace", "release", "version", "environment");
        Copy(Meta, "user_", user, "email", "id", "username");
        CopyMap(Meta, "user_attr_", user["attributes"]);
        Copy(Meta, "session_", session, "id");
        CopyMap(Meta, "session_attr_", session["attributes"]);
        Copy(Meta, "page_", page, "id", "url");
        CopyMap(Meta, "page_attr_", page["attributes"]);
        var browser = meta["browser"];
        Copy(Meta, "browser_", browser, "name", "version", "os");
        Meta.Set("browser_mobile", browser["mobile"].Truth ? "true" : "false");
        Copy(Meta, "browser_", browser, "userAgent", "language", "viewportWidth", "viewportHeight");
        Copy(Meta, "view_", meta["view"], "name");
    }

    private void ReadLog(PayloadPart item)
    {
        var fields = Add(FaroKind.Log, "log", item, []);
        Copy(fields, "", item, "message", "level");
        CopyMap(fields, "context_", item["context"]);
        CopyTrace(fields, item);
    }

    private void ReadException(PayloadPart item)
    {
        var fields = Add(FaroKind.Exception, "exception", item,
        [
            .. item[Stacktrace]["frames"].Elements.Select(frame => Counted(new ScriptFrame(frame["function"].Text,
                frame["module"].Text, frame["filename"].Text, frame["lineno"].Integer, frame["colno"].Integer))),
        ]);
        Copy(fields, "", item, "type", "value");
        var value = fields.TextOf("value");
        fields.Set(Stacktrace, $"{fields.TextOf("type")}: {value}");
        fields.Set("hash", XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(value)).ToString(CultureInfo.InvariantCulture));
        CopyMap(fields, "context_", item["context"]);
        CopyTrace(fields, item);
    }

    private void ReadMeasurement(PayloadPart item)
    {
        var fields = Add(FaroKind.Measurement, "measurement", item, []);
        Copy(fields, "", item, "type");
        var values = Sorted(item["values"]);
        foreach (var (name, value) in values) fields.Set(name, FaroLine.WithDecimals(value.Number));
        CopyTrace(fields, item);
        CopyMap(fields, "context_", item["context"]);
        foreach (var (name, value) in values) fields.Set($"value_{name}", value.Number);
    }

    private void ReadEvent(PayloadPart item)
    {
        var fields = Add(FaroKind.Event, "event", item, []);
        Copy(fields, "event_", item, "name", "domain");
        CopyMap(fields, "event_data_", item["attributes"]);
        CopyTrace(fields, item);
    }

    private void ReadTraces(PayloadPart traces)
    {
        if (traces.IsMissing) return;
        var converter = new OtlpJson();
        if (!converter.TryConvert(OtlpSignal.Traces, traces.Json, out var fault)
            || !ExportRequest.TryInspect(OtlpSignal.Traces, converter.Request, out var facts, out fault))
            throw new PushException($"traces must be OTLP in JSON: {fault}");
        (Traces, TraceFacts) = (converter.Request.ToArray(), facts);
        HasUnknownFields |= converter.HasUnknownFields;
    }

    /// <summary>Adds an item with its timestamp and kind, and returns its fields.</summary>
    private FaroFields Add(FaroKind kind, string word, PayloadPart item, IReadOnlyList<ScriptFrame> frames)
    {
        var (fields, time) = (new FaroFields(), item["timestamp"]);
        fields.Set("timestamp", PayloadText.ToGoTime(time.IsMissing ? "0001-01-01T00:00:00Z" : time.Text)
            ?? throw time.Wrong("an RFC 3339 timestamp"));
        fields.Set("kind", word);
        _items.Add(Counted(new FaroItem(kind, fields, frames)));
        return fields;
    }

    private void CopyMap(FaroFields fields, string prefix, PayloadPart map)
    {
        foreach (var (name, value) in Sorted(map)) fields.Set(prefix + name, value.Text);
    }

    private SortedDictionary<string, PayloadPart> Sorted(PayloadPart map)
    {
        var members = new SortedDictionary<string, PayloadPart>(FaroLine.NameOrder);
        foreach (var (name, value) in map.Members) members[name] = Counted(value);
        return members;
    }

    private T Counted<T>(T value) => ++_values <= ValuesMax
        ? value
        : throw new PayloadLimitException($"the request has more than {ValuesMax} items, frames and attributes");
}
