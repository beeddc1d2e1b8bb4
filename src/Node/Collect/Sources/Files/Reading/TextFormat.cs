using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Collections;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The text encoding of a file.</summary>
/// <param name="Encoding">Null for UTF-8, which needs no decoding.</param>
/// <param name="UnitBytes">The size of a code unit, and thus of a line feed: 1, 2 or 4 bytes.</param>
/// <param name="BigEndian">The byte order of code units with 2 or 4 bytes.</param>
/// <param name="MarkBytes">The length of the byte order mark, which is not part of the first line.</param>
internal sealed record TextFormat(Encoding? Encoding, int UnitBytes, bool BigEndian, int MarkBytes)
{
    /// <summary>Bytes at the start of a file that decide whether there is a byte order mark.</summary>
    public const int MarkBytesMax = 4;

    /// <summary>Longer lines are split, because Loki rejects lines over 256 KiB by default.</summary>
    public const int LineBytesMax = 256 * 1024;

    public static TextFormat Utf8 { get; } = new(null, 1, false, 0);

    /// <summary>The maximum size in the file of a line that is within the limit, including CR LF.</summary>
    public int EncodedLineBytesMax => (LineBytesMax + 2) * UnitBytes;

    static TextFormat() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    /// <param name="name">An IANA name; "" is UTF-8.</param>
    /// <returns>Null if the encoding is unknown.</returns>
    public static TextFormat? Find(string name)
    {
        if (name.Length == 0) return Utf8;
        try
        {
            var encoding = Encoding.GetEncoding(
                EncodingAliases.Resolve(name.Trim()), EncoderFallback.ReplacementFallback,
                new DecoderReplacementFallback("\ufffd"));
            return encoding.CodePage switch
            {
                65001 or 20127 => Utf8,
                1200 => new TextFormat(Utf16(false), 2, false, 0),
                1201 => new TextFormat(Utf16(true), 2, true, 0),
                12000 => new TextFormat(new UTF32Encoding(false, false), 4, false, 0),
                12001 => new TextFormat(new UTF32Encoding(true, false), 4, true, 0),
                _ => new TextFormat(encoding, 1, false, 0),
            };
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Returns the format that the byte order mark names, including UTF-32; UTF-8 if there is none.</summary>
    public static TextFormat FindMarked(ReadOnlySpan<byte> head) =>
        Find("utf-32")!.For(head) is { MarkBytes: > 0 } marked ? marked : Utf8;

    /// <summary>Returns the format of a file that starts with these bytes. A byte order mark overrides the configured
    /// encoding.</summary>
    public TextFormat For(ReadOnlySpan<byte> head)
    {
        if (head.StartsWith("\ufeff"u8)) return new TextFormat(null, 1, false, 3);
        if (head.StartsWith((ReadOnlySpan<byte>)[0xff, 0xfe, 0, 0]) && UnitBytes == 4)
            return new TextFormat(new UTF32Encoding(false, false), 4, false, 4);
        if (head.StartsWith((ReadOnlySpan<byte>)[0, 0, 0xfe, 0xff]) && UnitBytes == 4)
            return new TextFormat(new UTF32Encoding(true, false), 4, true, 4);
        if (head.StartsWith((ReadOnlySpan<byte>)[0xff, 0xfe])) return new TextFormat(Utf16(false), 2, false, 2);
        if (head.StartsWith((ReadOnlySpan<byte>)[0xfe, 0xff])) return new TextFormat(Utf16(true), 2, true, 2);
        return this;
    }

    /// <inheritdoc cref="For(ReadOnlySpan{byte})"/>
    public TextFormat For(IFileContent content)
    {
        Span<byte> head = stackalloc byte[MarkBytesMax];
        return For(head[..content.Read(head, 0)]);
    }

    /// <returns>The offset of the first line feed, or -1.</returns>
    public int IndexOfLineFeed(ReadOnlySpan<byte> bytes)
    {
        if (UnitBytes == 1) return bytes.IndexOf((byte)'\n');
        for (var from = 0; ;)
        {
            // Search for the line feed's non-zero byte, then check the whole code unit around it.
            var at = bytes[from..].IndexOf((byte)'\n');
            if (at < 0) return -1;
            at += from;
            var unit = at / UnitBytes * UnitBytes;
            if (unit + UnitBytes > bytes.Length) return -1;
            if (UnitAt(bytes[unit..]) == '\n') return unit;
            from = at + 1;
        }
    }

    /// <summary>The line without the one carriage return that may end it.</summary>
    public ReadOnlySpan<byte> TrimCarriageReturn(ReadOnlySpan<byte> line) =>
        line.Length >= UnitBytes && UnitAt(line[^UnitBytes..]) == '\r' ? line[..^UnitBytes] : line;

    /// <summary>Measures a line end that arrives after its line was sent without one.</summary>
    /// <param name="sent">The last bytes that were read.</param>
    /// <param name="next">The bytes after them.</param>
    /// <returns>The length of the LF or CR LF at the start of <paramref name="next"/>. 0 if there is none, or if
    /// <paramref name="sent"/> ends with a line feed.</returns>
    public int MeasureLateLineEnd(ReadOnlySpan<byte> sent, ReadOnlySpan<byte> next)
    {
        if (sent.Length < UnitBytes || UnitAt(sent[^UnitBytes..]) == '\n') return 0;
        var end = IndexOfLineFeed(next[..Math.Min(next.Length, 2 * UnitBytes)]);
        return end >= 0 && TrimCarriageReturn(next[..end]).IsEmpty ? end + UnitBytes : 0;
    }

    /// <summary>Removes the zero units at the end. The zero bytes within a character stay.</summary>
    /// <param name="bytes">A whole number of code units.</param>
    public ReadOnlySpan<byte> TrimZeros(ReadOnlySpan<byte> bytes) =>
        bytes[..RoundDown(bytes.LastIndexOfAnyExcept((byte)0) + UnitBytes)];

    /// <summary>Rounds a length down to whole units.</summary>
    public int RoundDown(int bytes) => bytes / UnitBytes * UnitBytes;

    /// <summary>Whether a line is over <see cref="LineBytesMax"/>, which applies to its UTF-8 form.</summary>
    public bool IsTooLong(ReadOnlySpan<byte> line)
    {
        if (line.Length > LineBytesMax * UnitBytes) return true;
        if (Encoding is null || line.Length <= PieceBytesMax(LineBytesMax)) return false;
        var characters = ArrayPool<char>.Shared.Rent(Encoding.GetMaxCharCount(line.Length));
        var length = Encoding.UTF8.GetByteCount(characters.AsSpan(0, Encoding.GetChars(line, characters)));
        ArrayPool<char>.Shared.Return(characters);
        return length > LineBytesMax;
    }

    /// <summary>The longest piece of a line that stays within <paramref name="bytesMax"/> as UTF-8.</summary>
    public int PieceBytesMax(int bytesMax) => UnitBytes switch
    {
        1 => bytesMax / 3, // one byte of a code page can become three bytes of UTF-8
        2 => bytesMax / 3 * 2,
        _ => bytesMax,
    };

    /// <summary>Where to cut a line that is longer than <paramref name="bytesMax"/>, if possible between
    /// characters.</summary>
    public int PieceLength(ReadOnlySpan<byte> line, int bytesMax)
    {
        var length = bytesMax / UnitBytes * UnitBytes;
        if (UnitBytes == 2) return UnitAt(line[(length - 2)..]) is >= 0xd800 and < 0xdc00 ? length - 2 : length;
        if (UnitBytes == 4) return length;
        if (Encoding is not null)
        {
            // Move the cut back to a character boundary. An incomplete last character shows as a lower count from a
            // decoder that is not flushed.
            var (decoder, end) = (Encoding.GetDecoder(), length);
            while (length - end < 3
                && decoder.GetCharCount(line[..end], flush: false) != Encoding.GetCharCount(line[..end])) end--;
            return end;
        }

        var cut = length;
        while (length - cut < 3 && (line[cut] & 0xc0) == 0x80) cut--;
        return (line[cut] & 0xc0) == 0x80 ? length : cut;
    }

    /// <returns>The offset after the last line feed, where an unterminated last line starts. Only the last
    /// <see cref="LineBytesMax"/> bytes are searched. If they have no line feed, the result is 0 for a file within that
    /// size, and the end of the file for a larger one.</returns>
    public long LastLineStart(IFileContent content, long size)
    {
        var end = size / UnitBytes * UnitBytes;
        var start = Math.Max(0, end - LineBytesMax);
        var buffer = BufferPool.Rent((int)(end - start));
        var bytes = buffer.AsSpan(0, content.Read(buffer.AsSpan(0, (int)(end - start)), start));
        var found = -1;
        for (var at = bytes.LastIndexOf((byte)'\n'); at >= 0 && found < 0; at = bytes[..at].LastIndexOf((byte)'\n'))
        {
            var unit = at / UnitBytes * UnitBytes;
            if (unit + UnitBytes <= bytes.Length && UnitAt(bytes[unit..]) == '\n') found = unit + UnitBytes;
        }

        BufferPool.Return(buffer);
        return found >= 0 ? start + found : start == 0 ? 0 : end;
    }

    private uint UnitAt(ReadOnlySpan<byte> bytes) => (UnitBytes, BigEndian) switch
    {
        (1, _) => bytes[0],
        (2, false) => BinaryPrimitives.ReadUInt16LittleEndian(bytes),
        (2, true) => BinaryPrimitives.ReadUInt16BigEndian(bytes),
        (_, false) => BinaryPrimitives.ReadUInt32LittleEndian(bytes),
        _ => BinaryPrimitives.ReadUInt32BigEndian(bytes),
    };

    private static UnicodeEncoding Utf16(bool bigEndian) => new(bigEndian, byteOrderMark: false);
}
