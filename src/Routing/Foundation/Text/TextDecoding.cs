using System.Text;
using System.Text.Unicode;

namespace Weir.Routing.Foundation.Text;

/// <summary>Decodes a text file as editors and shells save it: UTF-8, UTF-16 or UTF-32, with or without a byte order
/// mark.</summary>
public static class TextDecoding
{
    /// <summary>The number of bytes at the start of a file that determine its encoding.</summary>
    public const int HeadBytes = 4;

    private static readonly UTF32Encoding Utf32BigEndian = new(bigEndian: true, byteOrderMark: true);

    /// <param name="markBytes">The length of the byte order mark; 0 if there is none.</param>
    public static Encoding Detect(ReadOnlySpan<byte> head, out int markBytes)
    {
        (Encoding encoding, markBytes) = head switch
        {
            [0xef, 0xbb, 0xbf, ..] => (Encoding.UTF8, 3),
            [0xff, 0xfe, 0, 0, ..] => (Encoding.UTF32, 4),
            [0, 0, 0xfe, 0xff, ..] => (Utf32BigEndian, 4),
            [0xff, 0xfe, ..] => (Encoding.Unicode, 2),
            [0xfe, 0xff, ..] => (Encoding.BigEndianUnicode, 2),
            // Without a byte order mark, a zero in every other byte indicates UTF-16.
            [> 0, 0, > 0, 0, ..] => (Encoding.Unicode, 0),
            [0, > 0, 0, > 0, ..] => (Encoding.BigEndianUnicode, 0),
            _ => (Encoding.UTF8, 0),
        };
        return encoding;
    }

    /// <param name="isGarbled">Whether some bytes were invalid in the detected encoding, and were replaced with
    /// U+FFFD.</param>
    /// <returns>The text without its byte order mark.</returns>
    public static string Decode(ReadOnlySpan<byte> bytes, out bool isGarbled)
    {
        var encoding = Detect(bytes, out var markBytes);
        bytes = bytes[markBytes..];
        var text = encoding.GetString(bytes);
        isGarbled = encoding is UTF8Encoding ? !Utf8.IsValid(bytes) : !bytes.SequenceEqual(encoding.GetBytes(text));
        return text;
    }
}
