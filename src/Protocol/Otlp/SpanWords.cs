namespace Weir.Protocol.Otlp;

/// <summary>The kinds of spans, numbered as in OTLP.</summary>
internal enum SpanKind : byte
{
    Unspecified,
    Internal,
    Server,
    Client,
    Producer,
    Consumer,
}

/// <summary>The status codes of spans, numbered as in OTLP.</summary>
internal enum SpanStatus : byte
{
    Unset,
    Ok,
    Error,
}

/// <summary>The names of span kinds and statuses, indexed by their OTLP numbers.</summary>
internal static class SpanWords
{
    /// <summary>Names such as <c>Server</c>.</summary>
    public static readonly string[] Kinds = Enum.GetNames<SpanKind>();

    /// <summary>Names such as <c>SPAN_KIND_SERVER</c>.</summary>
    public static readonly string[] KindConstants = [.. Kinds.Select(kind => $"SPAN_KIND_{kind.ToUpperInvariant()}")];

    /// <summary>Names such as <c>ERROR</c>.</summary>
    public static readonly string[] Statuses = [.. Enum.GetNames<SpanStatus>().Select(one => one.ToUpperInvariant())];
}
