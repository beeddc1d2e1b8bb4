namespace Weir.Protocol.Fragments;

/// <summary>The units in which traffic is reported. OTLP log records are lines, and data points are samples.</summary>
internal static class SignalNames
{
    public const string Lines = "lines";
    public const string Samples = "samples";
    public const string Spans = "spans";

    /// <param name="destination">The id of a destination, or of the component that dropped the data.</param>
    public static string Of(string destination) => FragmentKinds.Of(destination) switch
    {
        FragmentKind.RemoteWrite or FragmentKind.OtlpMetrics => Samples,
        FragmentKind.OtlpTraces => Spans,
        _ => Lines,
    };
}
