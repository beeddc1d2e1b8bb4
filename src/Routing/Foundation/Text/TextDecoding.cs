using System.Text;

namespace Weir.Routing.Foundation.Text;

/// <summary>Decodes text as UTF-8, or as UTF-16 or UTF-32 if its byte order mark says so. The mark is removed, and
/// invalid bytes become U+FFFD.</summary>
public static class TextDecoding
{
    public static string Decode(ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? "" : Read(bytes, out _);

    /// <param name="isGarbled">Whether some bytes were invalid.</param>
    public static string Decode(ReadOnlySpan<byte> bytes, out bool isGarbled)
    {
        var text = Read(bytes, out var encoding);
        var strict = Encoding.GetEncoding(
            encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        try
        {
            _ = strict.GetCharCount(bytes);
            isGarbled = false;
        }
        catch (DecoderFallbackException)
        {
            isGarbled = true;
        }

        return text;
    }

    private static string Read(ReadOnlySpan<byte> bytes, out Encoding encoding)
    {
        using var reader = new StreamReader(new MemoryStream(bytes.ToArray()), detectEncodingFromByteOrderMarks: true);
        var text = reader.ReadToEnd();
        encoding = reader.CurrentEncoding;
        return text;
    }
}
