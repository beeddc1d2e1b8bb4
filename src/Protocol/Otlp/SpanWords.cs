namespace Weir.Protocol.Otlp;

/// <summary>As OTLP numbers them.</summary>
internal enum SpanKind : byte
{
    Unspecified,
    Internal,
    Server,
    Client,
    Producer,
    Consumer,
}

/// <summary>As OTLP numbers them.</summary>
internal enum SpanStatus : byte
{
    Unset,
    Ok,
    Error,
}

/// <summary>The words for kinds and statuses of spans, each by its number.</summary>
internal static class SpanWords
{
    /// <summary><c>Server</c>.</summary>
    public static readonly string[] Kinds = Enum.GetNames<SpanKind>();

    /// <summary><c>SPAN_KIND_SERVER</c>.</summary>
    public static readonly string[] KindConstants = [.. Kinds.Select(kind => $"SPAN_KIND_{kind.ToUpperInvariant()}")];

    /// <summary><c>ERROR</c>.</summary>
    public static readonly string[] Statuses = [.. Enum.GetNames<SpanStatus>().Select(one => one.ToUpperInvariant())];
}
