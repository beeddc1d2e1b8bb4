using System.Text.Unicode;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>Recognises a file that shred(1) has overwritten. By inode, name and times, such a file looks like the next
/// copy of a log, which cp also writes in place.</summary>
internal static class Shredding
{
    private const int SectorBytes = 512;
    private const int PatternBytesMin = 8;

    public static bool IsShredded(IFileContent content, long size, TextFormat configured)
    {
        // shred usually pads a file to a whole block, but first overwrites a small file at its exact size. An unpadded
        // file that ends with a line feed is taken for a normal log.
        var isPadded = size % SectorBytes == 0;
        Span<byte> head = stackalloc byte[SectorBytes];
        if (!isPadded && content.Read(head[..1], size - 1) == 1 && head[0] == '\n') return false;
        head = head[..content.Read(head, 0)];
        var format = configured.For(head);
        if (format.UnitBytes > 1 && format.IndexOfLineFeed(head[..format.RoundDown(head.Length)]) >= 0) return false;
        if (head.Length == SectorBytes) return IsRandom(head) || (isPadded && IsPattern(head));
        return format.Encoding is null && IsRandom(head);
    }

    /// <summary>Whether the bytes look random. In random data, half of the bytes are not ASCII, and a tenth are control
    /// codes that text does not use.</summary>
    private static bool IsRandom(ReadOnlySpan<byte> bytes)
    {
        var (high, control) = (0, 0);
        foreach (var one in bytes)
        {
            if (!char.IsAscii((char)one)) high++;
            else if (one < ' ' && !"\0\t\n\r\e"u8.Contains(one)) control++;
        }

        return high >= bytes.Length / 4 && control > bytes.Length / 48 && !Utf8.IsValid(bytes);
    }

    /// <summary>Detects shred's pattern passes. With more than three passes, some repeat a pattern of three or four
    /// bits. The first bit may be flipped.</summary>
    public static bool IsPattern(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= PatternBytesMin && bytes[4..].SequenceEqual(bytes[1..^3])
        && bytes[1] != 0 && (bytes[1] % 0x11 == 0 || bytes.ContainsAny((byte)0x92, (byte)0xb6));
}
