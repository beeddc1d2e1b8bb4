using System.Text.Unicode;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Operate.Patterns;

/// <summary>Recognises the format of a file by its first bytes.</summary>
internal static class FileSignatures
{
    /// <summary>The number of first bytes that are examined.</summary>
    public const int HeadBytes = 512;

    /// <returns>Null if the file is not compressed in a format that Weir reads.</returns>
    public static CompressionFormat? FindCompression(ReadOnlySpan<byte> head) => head switch
    {
        [0x1f, 0x8b, ..] => CompressionFormat.Gzip,
        [0x78, 0x01 or 0x9c or 0xda, ..] => CompressionFormat.Zlib,
        // These signatures need further checks, because a line of text may also begin with "x^" or "BZh9".
        [0x78, 0x5e, ..] when !Utf8.IsValid(head) => CompressionFormat.Zlib,
        [0x42, 0x5a, 0x68, _, 0x31, 0x41, 0x59, 0x26, ..] or [0x42, 0x5a, 0x68, _, 0x17, 0x72, ..] =>
            CompressionFormat.Bzip2,
        _ => null,
    };

    /// <summary>Whether the first line has a zero byte, or the bytes are no UTF-8 and have control characters. Logs in
    /// other encodings, and with the zeros that a truncation leaves before the text, count as text.</summary>
    /// <param name="head">The first bytes of the file, after decompression.</param>
    public static bool IsBinary(ReadOnlySpan<byte> head)
    {
        head = head.TrimStart((byte)0);
        var lineEnd = head.IndexOf((byte)'\n');
        if ((lineEnd < 0 ? head : head[..lineEnd]).Contains((byte)0)) return true;
        // The head may end within a character.
        if (head.Length == HeadBytes) head = head[..(head.LastIndexOfAnyInRange((byte)0, (byte)0x7f) + 1)];
        return !Utf8.IsValid(head) && head.ContainsAnyInRange((byte)1, (byte)6);
    }
}
