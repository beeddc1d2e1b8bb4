using Weir.Protocol.Fragments;

namespace Weir.Protocol.Otlp;

/// <summary>The kind of data in an OTLP request. Requests of the same signal can be concatenated, because each consists
/// of one repeated field.</summary>
public enum OtlpSignal : byte
{
    Logs,
    Metrics,
    Traces,
}

/// <summary>Maps between OTLP signals, fragment kinds and destination ids.</summary>
public static class OtlpSignals
{
    /// <param name="kind">The kind of an OTLP fragment.</param>
    public static OtlpSignal Of(FragmentKind kind) => kind switch
    {
        FragmentKind.OtlpMetrics => OtlpSignal.Metrics,
        FragmentKind.OtlpTraces => OtlpSignal.Traces,
        _ => OtlpSignal.Logs,
    };

    /// <summary>The id of a component's destination for a signal: see <see cref="FragmentKinds.Of"/>.</summary>
    public static string DestinationOf(string component, OtlpSignal signal) => component + signal switch
    {
        OtlpSignal.Metrics => FragmentKinds.MetricsSuffix,
        OtlpSignal.Traces => FragmentKinds.TracesSuffix,
        _ => FragmentKinds.LogsSuffix,
    };
}
