using System.Buffers;
using System.Text;
using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Identity;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Time;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Looks for evidence that the equal beginning of a file has been read already.</summary>
/// <seealso href="docs/reference/files.md"/>
internal static class EqualBeginning
{
    /// <summary>Dates are looked for in this many bytes at each end of the equal part, and after it. That is enough
    /// for entries with stack traces of 20 KiB.</summary>
    private const int SampleBytes = 256 * 1024;

    /// <param name="file">It has replaced the old file, and starts with the same bytes.</param>
    /// <param name="length">Of the equal part.</param>
    public static SkipEvidence FindEvidence(OpenedFile file, long length, in FilePlace old, TextFormat configured)
    {
        var facts = file.Facts;
        if (IsSameFile(facts, length, old)) return SkipEvidence.SameFile;
        var dates = FindDates(file.Content, length, length, old.Modified, configured);
        if (dates != SkipEvidence.None) return dates;
        return facts.Modified < facts.Born ? SkipEvidence.PreservedTime : SkipEvidence.None;
    }

    /// <param name="length">So many bytes are known to be equal.</param>
    /// <param name="lengthMax">So many may be.</param>
    /// <param name="lastWrite">Of the old content, in Unix nanoseconds.</param>
    public static SkipEvidence FindDates(
        IFileContent content, long length, long lengthMax, long lastWrite, TextFormat configured)
    {
        var format = configured.For(content);
        var lastSample = length > SampleBytes ? format.LastLineStart(content, length - SampleBytes) : 0;
        var first = ReadLines(content, format, 0, Math.Min(lastSample, SampleBytes));
        var last = ReadLines(content, format, lastSample, length);
        var following = ReadLines(content, format, length, Math.Min(lengthMax, length + SampleBytes));
        return DatedLines.FindEvidence(first.Concat(last), following, UnixNanoseconds.ToTime(lastWrite));
    }

    private static bool IsSameFile(in FileFacts file, long length, in FilePlace old)
    {
        if (file.Size == length && IdentityRules.IsSameTime(file.Modified, old.Modified)) return true;
        // Device numbers can change at a boot, and some network file systems renumber their inodes too.
        var isSameInode = file.Identity.Inode == old.Identity.Inode;
        if (file.Born == 0 || old.Born == 0) return isSameInode;
        return file.Born == old.Born && (isSameInode || file.Identity.Device != old.Identity.Device);
    }

    /// <summary>Leaves out an incomplete last line.</summary>
    private static string[] ReadLines(IFileContent content, TextFormat format, long from, long to)
    {
        from = Math.Max(from, format.MarkBytes);
        if (to <= from) return [];
        var buffer = ArrayPool<byte>.Shared.Rent((int)(to - from));
        try
        {
            var read = content.Read(buffer.AsSpan(0, (int)(to - from)), from);
            var encoding = format.Encoding ?? Encoding.UTF8;
            var lines = new List<string>();
            for (var rest = buffer.AsSpan(0, read); ;)
            {
                var end = format.IndexOfLineFeed(rest);
                if (end < 0) return [.. lines];
                lines.Add(encoding.GetString(rest[..end]));
                rest = rest[(end + format.UnitBytes)..];
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
