using System.Globalization;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Formats values as text, as the OpenTelemetry Collector does.</summary>
public static class OttlText
{
    private const int PlainMin = -6;
    private const int PlainMax = 21;

    /// <summary>Formats a value. Lists and maps become JSON, bytes become base64, and null becomes "".</summary>
    public static string Of(object? value) => value switch
    {
        null => "",
        string text => text,
        bool truth => truth ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        double number => GoNumber.Shortest(number, PlainMax, PlainMin),
        byte[] bytes => Convert.ToBase64String(bytes),
        OttlTime time => time.UnixNanoseconds.ToString(CultureInfo.InvariantCulture),
        _ => OtlpValueJson.Write(value),
    };
}
