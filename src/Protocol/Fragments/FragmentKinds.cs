namespace Weir.Protocol.Fragments;

/// <summary>Derives the kind of a destination's fragments from its id.</summary>
public static class FragmentKinds
{
    private const string RemoteWrite = "prometheus.";
    private const string OpenTelemetry = "otelcol.";

    /// <summary>An OpenTelemetry exporter has one destination for each signal. Their ids end with this suffix or one of
    /// the next two.</summary>
    public const string LogsSuffix = ".logs";

    /// <inheritdoc cref="LogsSuffix"/>
    public const string MetricsSuffix = ".metrics";

    /// <inheritdoc cref="LogsSuffix"/>
    public const string TracesSuffix = ".traces";

    /// <summary>Returns the kind of a destination's fragments. The id contains the component's type, so the kind need
    /// not be stored separately.</summary>
    /// <param name="destination">An id such as <c>loki.write.default</c>, <c>module.name/loki.write.default</c> or
    /// <c>otelcol.exporter.otlp.default.logs</c>.</param>
    public static FragmentKind Of(string destination)
    {
        var component = destination.AsSpan(destination.LastIndexOf('/') + 1);
        if (component.StartsWith(RemoteWrite, StringComparison.Ordinal)) return FragmentKind.RemoteWrite;
        if (!component.StartsWith(OpenTelemetry, StringComparison.Ordinal)) return FragmentKind.LokiPush;
        if (component.EndsWith(MetricsSuffix, StringComparison.Ordinal)) return FragmentKind.OtlpMetrics;
        return component.EndsWith(TracesSuffix, StringComparison.Ordinal)
            ? FragmentKind.OtlpTraces : FragmentKind.OtlpLogs;
    }

    /// <summary>The name of a destination's items, for messages: <c>entries</c>, <c>samples</c>, <c>records</c>,
    /// <c>points</c> or <c>spans</c>.</summary>
    public static string ContentOf(string destination) => Of(destination) switch
    {
        FragmentKind.RemoteWrite => "samples",
        FragmentKind.OtlpLogs => "records",
        FragmentKind.OtlpMetrics => "points",
        FragmentKind.OtlpTraces => "spans",
        _ => "entries",
    };
}
