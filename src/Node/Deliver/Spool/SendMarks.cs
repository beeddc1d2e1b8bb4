using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Weir.Node.Deliver.Spool;

/// <summary>Stores the send mark of each lane: the highest fragment id whose push may have begun. Each mark is
/// overwritten in place, without syncing.</summary>
/// <remarks>Each push costs one small write. A mark only needs to survive a killed process, which the page cache
/// ensures. After a power failure it may be too low, but never too high. This class is thread-safe.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class SendMarks : IDisposable
{
    public const string FileName = "sending";

    private const int SlotBytes = sizeof(long);

    private const int Layout = 1;

    private static readonly byte[] Magic = "WEIRSND1"u8.ToArray();

    private readonly SafeFileHandle _file;

    private SendMarks(SafeFileHandle file) => _file = file;

    /// <param name="idMax">The highest fragment id that can exist. A higher mark is corrupt, and is replaced by this
    /// id.</param>
    /// <exception cref="SpoolException">A newer version of Weir created the file.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static SendMarks Open(string path, long idMax)
    {
        var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        var marks = new SendMarks(file);
        try
        {
            marks.Repair(idMax);
            return marks;
        }
        catch (IOException)
        {
            file.Dispose();
            throw;
        }
    }

    /// <param name="lane">The id of the lane's row.</param>
    /// <returns>0 when there is no mark.</returns>
    public long Of(long lane)
    {
        Span<byte> slot = stackalloc byte[SlotBytes];
        return RandomAccess.Read(_file, slot, OffsetOf(lane)) == SlotBytes
            ? BinaryPrimitives.ReadInt64LittleEndian(slot) : 0;
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public void Note(long lane, long fragmentId)
    {
        Span<byte> slot = stackalloc byte[SlotBytes];
        BinaryPrimitives.WriteInt64LittleEndian(slot, fragmentId);
        RandomAccess.Write(_file, slot, OffsetOf(lane));
    }

    public void Dispose() => _file.Dispose();

    /// <summary>The file offset of a lane's mark. Row ids start at 1, which leaves slot 0 for the header.</summary>
    private static long OffsetOf(long lane) => lane * SlotBytes;

    private void Repair(long idMax)
    {
        Span<byte> header = stackalloc byte[SlotBytes];
        var isWhole = RandomAccess.Read(_file, header, 0) == SlotBytes;
        var layout = isWhole && header.StartsWith(Magic.AsSpan(..^1)) ? header[^1] - '0' : 0;
        if (layout is > Layout and <= 9) throw DatabaseLayout.Newer($"the spool's file {FileName}", layout, Layout);
        if (layout != Layout)
        {
            RandomAccess.SetLength(_file, 0);
            RandomAccess.Write(_file, Magic, 0);
        }

        var lanes = RandomAccess.GetLength(_file) / SlotBytes;
        for (var lane = 1L; lane < lanes; lane++)
            if (Of(lane) is var id && (id < 0 || id > idMax)) Note(lane, idMax);
    }
}
