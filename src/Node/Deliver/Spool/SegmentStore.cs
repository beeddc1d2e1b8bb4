using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Deliver.Spool;

/// <summary>The segment files of a spool. It appends to the newest file, reads all of them, deletes those that nobody
/// needs, and punches holes into the others.</summary>
/// <remarks>One thread at a time appends, deletes and punches. Any thread reads.</remarks>
internal sealed class SegmentStore : IDisposable
{
    public const string Extension = ".seg";

    private readonly ConcurrentDictionary<long, Segment> _segments = new();
    private readonly string _directory;
    private readonly SegmentDisk _disk;
    private readonly long _segmentBytesMax;
    private readonly byte[] _fileHeader = new byte[SegmentFormat.FileHeaderBytes];
    private Segment? _active;
    private SafeFileHandle? _file;
    private long _numberNext;
    private long _bytes;
    private long _freed;

    /// <param name="found">The segments that earlier processes wrote. Nothing is appended to them.</param>
    /// <param name="numberNext">Higher than every number that was used in this directory.</param>
    public SegmentStore(
        string directory, IEnumerable<Segment> found, long numberNext, uint salt, long segmentBytesMax,
        SegmentDisk disk)
    {
        _directory = directory;
        _disk = disk;
        _segmentBytesMax = segmentBytesMax;
        _numberNext = numberNext;
        Salt = salt;
        SegmentFormat.WriteFileHeader(_fileHeader, salt);
        foreach (var segment in found)
        {
            _segments[segment.Number] = segment;
            _bytes += segment.Bytes;
        }
    }

    public uint Salt { get; }

    /// <summary>Number of the next new segment.</summary>
    public long NumberNext => _numberNext;

    /// <summary>Disk space that the files use, without their holes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Bytes of records that became free since holes were last punched, without those of the newest file,
    /// which gets no holes.</summary>
    public long Freed => _freed - (TryGet(_numberNext - 1, out var newest) ? newest.Freed : 0);

    /// <summary>Like <see cref="Freed"/>, but including the newest file. Safe to read from any thread.</summary>
    public long FreedInAll => Volatile.Read(ref _freed);

    /// <summary>Whether <see cref="Freed"/> has reached the maximum size of a segment, which makes punching holes worth
    /// its cost.</summary>
    public bool IsPunchDue => Freed >= _segmentBytesMax;

    public static string NameOf(long number) => number.ToString("D10", CultureInfo.InvariantCulture) + Extension;

    /// <summary>Writes records one after another and makes them durable.</summary>
    /// <returns>The number of the segment, and the offset of the first record in it.</returns>
    /// <exception cref="IOException">The disk failed. The file is cut back, and is not written to again unless the disk
    /// was only full.</exception>
    public (long Segment, long Offset) Append(IReadOnlyList<ReadOnlyMemory<byte>> pieces, long length)
    {
        if (_active is null || _active.Bytes >= _segmentBytesMax) Begin();
        var (segment, file) = (_active!, _file!);
        var offset = segment.Bytes;
        try
        {
            _disk.Write(file, pieces, offset);
            _disk.Sync(file);
        }
        catch (IOException fault)
        {
            // Stop using the file unless the disk was only full: after a failed sync, the kernel may drop the pages and
            // report success for the next sync.
            var isCut = TryCutBack(file, offset);
            if (!isCut || !LinuxFile.IsFull(fault)) Seal();
            throw;
        }

        segment.Bytes += length;
        Interlocked.Add(ref _bytes, length);
        return (segment.Number, offset);
    }

    /// <summary>Undoes the last append, after the index transaction failed.</summary>
    /// <param name="certain">True if the index cannot refer to the records, even after a crash. Otherwise the bytes
    /// stay until a later commit is durable.</param>
    public void Abandon(long segment, long offset, bool certain)
    {
        if (certain && segment == _active?.Number)
        {
            TryCutBack(_file!, offset);
            Interlocked.Add(ref _bytes, offset - _active.Bytes);
            _active.Bytes = offset;
        }

        Seal();
    }

    public IEnumerable<Segment> All => _segments.Values.OrderBy(segment => segment.Number);

    public bool TryGet(long number, out Segment segment) => _segments.TryGetValue(number, out segment!);

    /// <summary>Counts records that were added to a segment, or that nobody needs any more.</summary>
    /// <param name="fragments">The change in the number of needed records: negative when records are released.</param>
    /// <param name="length">Bytes of the released records.</param>
    public void Count(long number, long fragments, long length)
    {
        if (!TryGet(number, out var segment)) return;
        segment.Owed += fragments;
        Debug.Assert(segment.Owed >= 0, "its file would be deleted while something in it is owed");
        if (fragments < 0) CountFreed(segment, segment.Freed + length);
    }

    /// <summary>Remembers how many free bytes of a segment are not in a hole yet.</summary>
    public void CountFreed(Segment segment, long bytes)
    {
        _freed += bytes - segment.Freed;
        segment.Freed = bytes;
    }

    /// <summary>Starts a new segment when nobody needs the active one, so that it can be deleted.</summary>
    /// <returns>False if the active segment is empty or still has needed records.</returns>
    public bool TryEndIdle()
    {
        if (_active is not { Owed: 0, Bytes: > SegmentFormat.FileHeaderBytes }) return false;
        Begin();
        return true;
    }

    /// <summary>Frees the newest file when nobody needs its records, without the space that a new file would need. Call
    /// it only after a durable commit.</summary>
    /// <remarks>Nothing is appended to the file again, because its offsets were already used as fragment ids.</remarks>
    /// <exception cref="IOException">The disk failed.</exception>
    public void EmptyIdle()
    {
        if (!HasIdleNewest) return;
        Seal();
        var newest = _segments[_numberNext - 1];
        Cut(newest, SegmentFormat.FileHeaderBytes);
        CountFreed(newest, 0);
    }

    /// <summary>Deletes the files without needed records. Call it only after a durable commit, so that a crash cannot
    /// restore rows that point into them.</summary>
    /// <exception cref="IOException">The disk failed. The next call deletes the remaining files.</exception>
    public void DeleteIdle()
    {
        foreach (var (_, segment) in _segments)
        {
            if (segment.Owed > 0 || IsNewest(segment)) continue;
            File.Delete(segment.Path);
            _segments.TryRemove(segment.Number, out _);
            _freed -= segment.Freed;
            Interlocked.Add(ref _bytes, segment.Holes - segment.Bytes);
        }
    }

    /// <summary>True when <see cref="DeleteIdle"/> has something to delete.</summary>
    public bool HasIdle()
    {
        foreach (var (_, segment) in _segments)
            if (segment.Owed == 0 && !IsNewest(segment)) return true;
        return false;
    }

    /// <summary>True if <see cref="EmptyIdle"/> can free space.</summary>
    public bool HasIdleNewest =>
        TryGet(_numberNext - 1, out var newest) && newest is { Owed: 0, Bytes: > SegmentFormat.FileHeaderBytes };

    /// <summary>Punches holes over the gaps of a segment. Call it only after a durable commit, so that a crash cannot
    /// restore rows that point at zeros.</summary>
    /// <param name="gaps">All gaps, including those that were punched before.</param>
    /// <param name="holes">Bytes of the whole blocks in the gaps.</param>
    /// <returns>False when the file system does not support holes.</returns>
    /// <exception cref="IOException">The disk failed. The same gaps can be punched again.</exception>
    public bool TryPunch(Segment segment, IReadOnlyList<(long Offset, long Length)> gaps, long holes)
    {
        if (gaps.Count > 0)
        {
            const FileShare shared = FileShare.ReadWrite | FileShare.Delete;
            using var file = File.OpenHandle(segment.Path, FileMode.Open, FileAccess.Write, shared);
            foreach (var (offset, length) in gaps)
                if (!_disk.TryPunch(file, offset, length)) return false;
        }

        CountFreed(segment, 0);
        Interlocked.Add(ref _bytes, segment.Holes - holes);
        segment.Holes = holes;
        return true;
    }

    /// <summary>Whether the segment has the highest number. That file is never deleted, because the next start learns
    /// from it which numbers were used. It gets no holes either, so that the next start cannot mistake a hole for an
    /// incomplete record at its end.</summary>
    public bool IsNewest(Segment segment) => segment.Number == _numberNext - 1;

    /// <summary>Reads from the file of any segment.</summary>
    /// <returns>The number of bytes read; 0 at the end of the file.</returns>
    /// <exception cref="IOException">The disk cannot read the range.</exception>
    public int Read(SafeFileHandle file, Span<byte> into, long offset) => _disk.Read(file, into, offset);

    /// <summary>Reads a whole segment. Unreadable blocks are returned as zeros.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public byte[] ReadAll(Segment segment)
    {
        var bytes = new byte[segment.Bytes];
        using var file = File.OpenHandle(segment.Path, share: FileShare.ReadWrite | FileShare.Delete);
        for (var offset = 0; offset < bytes.Length;)
        {
            var block = bytes.AsSpan(offset, Math.Min(SegmentHoles.BlockBytes, bytes.Length - offset));
            try
            {
                var read = _disk.Read(file, block, offset);
                if (read == 0) break;
                offset += read;
            }
            catch (IOException fault) when (LinuxFile.IsUnreadable(fault))
            {
                offset += block.Length;
            }
        }

        return bytes;
    }

    /// <summary>Truncates a segment file to the given length. The index must not refer to any record after that point,
    /// and the file must not be open for appends.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Cut(Segment segment, long bytes)
    {
        using var file = File.OpenHandle(segment.Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.SetLength(file, bytes);
        Interlocked.Add(ref _bytes, bytes - segment.Bytes);
        segment.Bytes = bytes;
    }

    public void Dispose() => Seal();

    private void Begin()
    {
        Seal();
        var number = _numberNext;
        var path = Path.Combine(_directory, NameOf(number));
        var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        try
        {
            _disk.Write(file, [_fileHeader], 0);
            FolderSync.Sync(_directory);
        }
        catch (IOException)
        {
            file.Dispose();
            File.Delete(path);
            throw;
        }

        _numberNext++;
        _file = file;
        _active = new Segment(number, path, SegmentFormat.FileHeaderBytes);
        _segments[number] = _active;
        Interlocked.Add(ref _bytes, SegmentFormat.FileHeaderBytes);
    }

    private void Seal()
    {
        _file?.Dispose();
        _file = null;
        _active = null;
    }

    private static bool TryCutBack(SafeFileHandle file, long length)
    {
        try
        {
            RandomAccess.SetLength(file, length);
            return true;
        }
        catch (IOException)
        {
            return false; // the bytes stay behind the last indexed record, and the next start removes them
        }
    }
}
