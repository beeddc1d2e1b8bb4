using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Names spans according to OpenTelemetry's semantic conventions. Such names have a low cardinality, which
/// keeps metrics by span name small.</summary>
/// <seealso href="https://opentelemetry.io/docs/specs/semconv/general/trace/"/>
internal static class OttlSpanName
{
    private const int NameField = 5; // this and the next two are field numbers of an OTLP span
    private const int KindField = 6;
    private const int AttributesField = 9;
    // semantic conventions 1.37 are the oldest that the OpenTelemetry Collector accepts
    private const int MinorMin = 37;

    /// <summary>The editor <c>set_semconv_span_name</c>. Its optional second argument names an attribute in which the
    /// original name is kept.</summary>
    public static OttlFunction Function => OttlFunction.OfRecord(
        [
            OttlParameter.Text("semconv_version", version => IsKnown(version) ? version
                : new OttlFault($"expected a semantic conventions version, \"1.{MinorMin}.0\" or later")),
            OttlParameter.Text("original_span_name_attribute").Or(""),
        ], Set) with { Contexts = [OttlContext.Span] };

    private static bool IsKnown(string version) =>
        version.Split('.') is ["1", var minor, _] && int.TryParse(minor, out var number) && number >= MinorMin;

    private static object? Set(OttlRecord record, object?[] values)
    {
        var span = record.Item;
        var attributes = new OtlpAttributes(span, AttributesField);
        var name = NameOf((SpanKind)Math.Min(byte.MaxValue, span.Number(KindField)), attributes);
        if (name.Length == 0 || span.IsText(NameField, name)) return null;
        if (values[1] is string { Length: > 0 } kept) attributes.Set(kept, span.Text(NameField));
        span.SetText(NameField, name);
        return null;
    }

    /// <returns>Empty if the conventions define no name for the span.</returns>
    private static string NameOf(SpanKind kind, OtlpAttributes span)
    {
        var name = kind switch
        {
            SpanKind.Server => OfHttp(span, "http.route"),
            SpanKind.Client => OfHttp(span, "url.template"),
            _ => "",
        };
        if (name.Length == 0 && kind is SpanKind.Server or SpanKind.Client) name = OfCall(span);
        if (name.Length == 0 && kind == SpanKind.Client) name = OfDatabase(span);
        return name.Length == 0 && kind is >= SpanKind.Server and <= SpanKind.Consumer ? OfMessage(span) : name;
    }

    private static string OfHttp(OtlpAttributes span, string target) =>
        Join(Text(span, "http.request.method", "http.method"), " ", Text(span, target), needsFirst: true);

    private static string OfCall(OtlpAttributes span)
    {
        var system = Text(span, "rpc.system.name", "rpc.system");
        if (system.Length == 0) return "";
        var service = Text(span, "rpc.service", "rpc.grpc.service");
        var method = Text(span, "rpc.method", "rpc.grpc.method");
        if (service.Length > 0) return $"{service}/{(method.Length > 0 ? method : "*")}";
        return method.Length > 0 ? method : system;
    }

    private static string OfDatabase(OtlpAttributes span)
    {
        var system = Text(span, "db.system.name", "db.system");
        if (system.Length == 0) return "";
        if (Text(span, "db.query.summary") is { Length: > 0 } summary) return summary;
        var part = Text(span, "db.collection.name", "db.stored_procedure.name");
        var target = Join(Text(span, "db.namespace", "db.name"), ".", part);
        if (target.Length == 0) target = ServerOf(span);
        var name = Join(Text(span, "db.operation.name", "db.operation"), " ", target);
        return name.Length > 0 ? name : system;
    }

    private static string OfMessage(OtlpAttributes span)
    {
        var system = Text(span, "messaging.system");
        if (system.Length == 0) return "";
        var name = Join(Text(span, "messaging.operation.name", "messaging.operation"), " ", DestinationOf(span));
        return name.Length > 0 ? name : system;
    }

    private static string DestinationOf(OtlpAttributes span)
    {
        // Temporary and anonymous destinations get a fixed name, because their generated names would give a high
        // cardinality.
        if (span.Get("messaging.destination.temporary") is true) return "(temporary)";
        if (span.Get("messaging.destination.anonymous") is true) return "(anonymous)";
        if (Text(span, "messaging.destination.template") is { Length: > 0 } template) return template;
        var name = Text(span, "messaging.destination.name", "messaging.destination");
        return name.Length > 0 ? name : ServerOf(span);
    }

    private static string ServerOf(OtlpAttributes span) =>
        Join(Text(span, "server.address"), ":", Text(span, "server.port"), needsFirst: true);

    private static string Join(string first, string between, string second, bool needsFirst = false)
    {
        if (first.Length == 0) return needsFirst ? "" : second;
        return second.Length == 0 ? first : first + between + second;
    }

    /// <summary>Returns an attribute of the span as text.</summary>
    /// <param name="older">A second attribute that is used if the first is missing. Usually it is the attribute's name
    /// in older versions of the conventions.</param>
    /// <returns>Empty if the span has neither attribute.</returns>
    private static string Text(OtlpAttributes span, string name, string older = "")
    {
        var value = span.Get(name);
        if (value is null && older.Length > 0) value = span.Get(older);
        return OttlText.Of(value);
    }
}
