using System.Globalization;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Values as the collector writes them as text.</summary>
public static class OttlText
{
    private const int PlainMin = -6;
    private const int PlainMax = 21;

    /// <summary>Lists and maps as JSON, bytes in base64; "" for null.</summary>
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
