using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>A checksum of a range of bytes in a file.</summary>
/// <param name="Length">The length of the range.</param>
/// <param name="Crc">CRC-32C.</param>
internal readonly record struct Fingerprint(int Length, uint Crc)
{
    public static Fingerprint Of(ReadOnlySpan<byte> bytes) => default(Fingerprint).Append(bytes);

    /// <summary>Returns the fingerprint of the range extended by <paramref name="bytes"/>.</summary>
    public Fingerprint Append(ReadOnlySpan<byte> bytes)
    {
        var crc = ~Crc;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words) crc = BitOperations.Crc32C(crc, word);
        foreach (var one in bytes[(words.Length * sizeof(ulong))..]) crc = BitOperations.Crc32C(crc, one);
        return new Fingerprint(Length + bytes.Length, ~crc);
    }
}

/// <summary>The data that a position stores besides its offset, so that the file can be recognised again.</summary>
/// <param name="Born">The inode's creation time in Unix nanoseconds, or 0 if the file system does not report
/// it.</param>
/// <param name="Modified">The file's modification time when the position was taken, in Unix nanoseconds.</param>
/// <param name="Head">The checksum of the first bytes, at most <see cref="HeadBytesMax"/>. It covers nothing after the
/// offset, so a file that grew still matches.</param>
/// <param name="Tail">The checksum of up to <see cref="TailBytesMax"/> bytes before the offset. It detects a file that
/// was rewritten with the same head.</param>
/// <param name="Started">The latest time at which the file can have appeared at the path, in Unix nanoseconds. Its
/// successors were written no earlier.</param>
/// <param name="IsDone">Whether the file was read to its end and closed.</param>
/// <param name="Marks">CRC-32C of the <see cref="MarkBytes"/> bytes before byte 64, 128, 256 and so on, up to the
/// offset. The marks distinguish a file that lost its end from one that was truncated and rewritten.</param>
/// <seealso href="docs/formats/file-positions.md"/>
internal readonly record struct FilePlace(
    FileIdentity Identity, long Born, long Modified, Fingerprint Head, Fingerprint Tail, long Started, bool IsDone,
    ReadOnlyMemory<uint> Marks)
{
    public const int HeadBytesMax = 1024;
    public const int TailBytesMax = 64;
    public const int MarkBytes = 64;

    /// <summary>The tolerance for comparing file times: one minute, in nanoseconds. If a rotated file was last written
    /// more than this long before the path's newest file began, its age alone shows that it need not be read. A younger
    /// rotated file needs a stored position to show that it was read.</summary>
    public const long TimesMargin = 60_000_000_000;

    /// <summary>Maximum number of <see cref="Marks"/>, the checksums at offsets 64, 128, 256 and so on. The last is at
    /// 2 EiB.</summary>
    public const int MarksMax = 56;

    /// <summary>How many bytes past a stored offset are searched for the <see cref="Tail"/> checksum. The offset lags
    /// behind the checksum while a stage holds lines, and this is twice the most that <c>stage.multiline</c>
    /// holds.</summary>
    private const long HeldBytesMax = 16 * 1024 * 1024;

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    private const string Version = "3";
    private const string VersionWithoutMarks = "2";
    private const string MarksPrefix = "m";
    private const string Open = "open";
    private const string Done = "done";
    private const int Fields = 12;
    private const int CharsTypical = 128; // typical length of Format's result, not counting Marks

    /// <summary>Serializes this value for a position's context.</summary>
    public string Format()
    {
        // Encode the marks as hex by hand. This runs for every batch, and Convert.ToHexString's vector code is emulated
        // in the native build.
        const string digits = "0123456789abcdef";
        var bytes = MemoryMarshal.AsBytes(Marks.Span);
        Span<char> marks = stackalloc char[2 * bytes.Length];
        for (var i = 0; i < bytes.Length; i++)
            (marks[2 * i], marks[2 * i + 1]) = (digits[bytes[i] >> 4], digits[bytes[i] & 0xf]);
        return string.Create(Invariant, stackalloc char[CharsTypical + marks.Length],
            $"{Version} {Identity.Device:x} {Identity.Inode} {Born} {Modified}"
            + $" {Head.Length} {Head.Crc:x} {Tail.Length} {Tail.Crc:x} {Started}"
            + $" {MarksPrefix}{marks} {(IsDone ? Done : Open)}");
    }

    /// <summary>Returns the file offset at which the range covered by the checksum <c>Marks[mark]</c> ends.</summary>
    public static long MarkEnd(int mark) => (long)MarkBytes << mark;

    /// <summary>Whether a file contains the bytes that were read up to a stored offset.</summary>
    /// <remarks>While a stage holds lines, the offset is that of the first held line, but the checksums cover all bytes
    /// that were read.</remarks>
    /// <param name="size">The size of the file on disk.</param>
    public bool IsIn(IFileContent content, long size, long offset)
    {
        var length = content.Length(size);
        return length >= Math.Max(offset, Head.Length) && HasStart(content, length)
            && (HasTailAt(content, offset) || HasTailBehind(content, offset));
    }

    /// <summary>Like <see cref="IsIn"/>, for checksums that were taken exactly at the offset.</summary>
    public bool EndsAt(IFileContent content, long size, long offset) =>
        content.Length(size) >= offset && HasStart(content, offset) && HasTailAt(content, offset);

    /// <summary>Whether a file ends before the offset, but matches the head and the marks up to its end.</summary>
    /// <param name="size">The size of the file on disk.</param>
    public bool BeginsAs(IFileContent content, long size, long offset) =>
        size < offset && size >= MarkBytes && !Marks.IsEmpty && HasStart(content, size);

    /// <summary>Reads only the inode number, for an index of many positions.</summary>
    /// <returns>0 if the context is not a file's.</returns>
    public static ulong ReadInode(string context)
    {
        Span<Range> fields = stackalloc Range[4];
        var text = context.AsSpan();
        return text.Split(fields, ' ') == fields.Length
            && ulong.TryParse(text[fields[2]], NumberStyles.None, Invariant, out var inode) ? inode : 0;
    }

    public static bool TryParse(string context, out FilePlace place)
    {
        place = default;
        Span<Range> fields = stackalloc Range[Fields + 1];
        var text = context.AsSpan();
        var count = text.Split(fields, ' ');
        var hasMarks = count == Fields && text[fields[0]].SequenceEqual(Version);
        if (!hasMarks && (count != Fields - 1 || !text[fields[0]].SequenceEqual(VersionWithoutMarks))) return false;
        if (!ulong.TryParse(text[fields[1]], NumberStyles.AllowHexSpecifier, Invariant, out var device)
            || !ulong.TryParse(text[fields[2]], NumberStyles.None, Invariant, out var inode)
            || !long.TryParse(text[fields[3]], NumberStyles.AllowLeadingSign, Invariant, out var born)
            || !long.TryParse(text[fields[4]], NumberStyles.AllowLeadingSign, Invariant, out var modified)
            || !TryParse(text[fields[5]], text[fields[6]], HeadBytesMax, out var head)
            || !TryParse(text[fields[7]], text[fields[8]], TailBytesMax, out var tail)
            || !long.TryParse(text[fields[9]], NumberStyles.AllowLeadingSign, Invariant, out var started)) return false;
        var isDone = text[fields[count - 1]].SequenceEqual(Done);
        if (!isDone && !text[fields[count - 1]].SequenceEqual(Open)) return false;
        if (!TryParse(hasMarks ? text[fields[10]] : MarksPrefix, out var marks)) return false;
        place = new FilePlace(new FileIdentity(device, inode), born, modified, head, tail, started, isDone, marks);
        return true;
    }

    /// <summary>Whether a file's first <paramref name="length"/> bytes match the checksums <see cref="Head"/> and
    /// <see cref="Marks"/>. Checksums that reach beyond that length are ignored.</summary>
    public bool HasStart(IFileContent content, long length)
    {
        Span<byte> bytes = stackalloc byte[HeadBytesMax];
        if (length >= Head.Length && !Same(content, bytes[..Head.Length], 0, Head)) return false;
        for (var mark = 0; mark < Marks.Length && MarkEnd(mark) <= length; mark++)
        {
            var print = new Fingerprint(MarkBytes, Marks.Span[mark]);
            if (!Same(content, bytes[..MarkBytes], MarkEnd(mark) - MarkBytes, print)) return false;
        }

        return true;
    }

    private bool HasTailAt(IFileContent content, long offset) =>
        Same(content, stackalloc byte[Tail.Length], offset - Tail.Length, Tail);

    /// <summary>Searches for the bytes of the <see cref="Tail"/> checksum after <paramref name="offset"/>, which must
    /// be the start of a line. Their exact place is not stored, but they end between the last of the
    /// <see cref="Marks"/> and the next power of two.</summary>
    private bool HasTailBehind(IFileContent content, long offset)
    {
        // Fewer than HeadBytesMax bytes were read, so the head checksum already covers all of them.
        if (Head.Length < HeadBytesMax) return Head.Length > offset;
        Span<byte> bytes = stackalloc byte[HeadBytesMax];
        // Check that a line starts at the offset. The byte before it is a line feed, or zero in UTF-16LE.
        if (offset > TextFormat.MarkBytesMax
            && (content.Read(bytes[..1], offset - 1) == 0 || bytes[0] is not ((byte)'\n' or 0))) return false;
        var first = Math.Max(offset, Marks.IsEmpty ? HeadBytesMax : MarkEnd(Marks.Length - 1)) - Tail.Length;
        var last = Math.Min(first + HeldBytesMax, Marks.IsEmpty ? long.MaxValue : MarkEnd(Marks.Length));
        for (var from = Math.Max(0, first); from < last; from += bytes.Length - Tail.Length)
        {
            var read = content.Read(bytes, from);
            for (var at = 0; at + Tail.Length <= read; at++)
                if (Fingerprint.Of(bytes.Slice(at, Tail.Length)) == Tail) return true;
            if (read < bytes.Length) break;
        }

        return false;
    }

    private static bool TryParse(ReadOnlySpan<char> text, out uint[] marks)
    {
        marks = [];
        if (!text.StartsWith(MarksPrefix)) return false;
        var hexadecimal = text[MarksPrefix.Length..];
        var (length, rest) = Math.DivRem(hexadecimal.Length, 2 * sizeof(uint));
        if (length > MarksMax || rest > 0) return false;
        var parsed = new uint[length];
        var bytes = MemoryMarshal.AsBytes(parsed.AsSpan());
        if (Convert.FromHexString(hexadecimal, bytes, out _, out _) != OperationStatus.Done) return false;
        marks = parsed;
        return true;
    }

    private static bool Same(IFileContent content, Span<byte> bytes, long offset, Fingerprint expected) =>
        offset >= 0 && content.Read(bytes, offset) == bytes.Length && Fingerprint.Of(bytes) == expected;

    private static bool TryParse(ReadOnlySpan<char> length, ReadOnlySpan<char> crc, int max, out Fingerprint print)
    {
        print = default;
        if (!int.TryParse(length, NumberStyles.None, Invariant, out var bytes) || bytes > max
            || !uint.TryParse(crc, NumberStyles.AllowHexSpecifier, Invariant, out var sum)) return false;
        print = new Fingerprint(bytes, sum);
        return true;
    }
}
