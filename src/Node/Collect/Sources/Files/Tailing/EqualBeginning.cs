using System.Text;
using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Looks for evidence that the part of a new file that equals an old file has already been read.</summary>
/// <seealso href="docs/reference/files.md"/>
internal static class EqualBeginning
{
    /// <summary>Dates are looked for in this many bytes at each end of the equal part, and after it. That is enough
    /// for entries with stack traces of 20 KiB.</summary>
    private const int SampleBytes = 256 * 1024;

    /// <param name="file">The file that replaced the old file, and starts with the same bytes.</param>
    /// <param name="length">The length of the equal part in bytes.</param>
    public static SkipEvidence FindEvidence(OpenedFile file, long length, in FilePlace old, TextFormat configured)
    {
        var facts = file.Facts;
        if (IsSameFile(facts, length, old)) return SkipEvidence.SameFile;
        var dates = FindDates(file.Content, length, length, old.Modified, configured);
        if (dates != SkipEvidence.None) return dates;
        return facts.Modified < facts.Born ? SkipEvidence.PreservedTime : SkipEvidence.None;
    }

    /// <param name="length">The number of bytes that are known to be equal.</param>
    /// <param name="lengthMax">The maximum number of bytes that may be equal.</param>
    /// <param name="lastWrite">The modification time of the old content, in Unix nanoseconds.</param>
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
        // Compare inode numbers and creation times. Device numbers can change at a reboot, and some network file
        // systems then renumber their inodes too.
        var isSameInode = file.Identity.Inode == old.Identity.Inode;
        if (file.Born == 0 || old.Born == 0) return isSameInode;
        return file.Born == old.Born && (isSameInode || file.Identity.Device != old.Identity.Device);
    }

    /// <summary>Reads the complete lines in a range of bytes.</summary>
    private static string[] ReadLines(IFileContent content, TextFormat format, long from, long to)
    {
        from = Math.Max(from, format.MarkBytes);
        if (to <= from) return [];
        var buffer = BufferPool.Rent((int)(to - from));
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
            BufferPool.Return(buffer);
        }
    }
}
