using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The read offset in a file, with checksums of the bytes read so far, by which the file is
/// recognised.</summary>
internal sealed class FileCursor(OpenedFile file)
{
    private const int ZerosBytes = 64 * 1024;

    /// <summary>If a file is written to after a pause of at least this many nanoseconds, its first bytes are compared
    /// again, because a program may have restarted the log from the beginning.</summary>
    private const long PauseMin = 5 * UnixNanoseconds.PerSecond;

    private readonly byte[] _tail = new byte[FilePlace.TailBytesMax];
    private int _tailLength;
    private uint[] _marks = [];
    private int _markCount;
    private long _modified = file.Facts.Modified;
    private long _zerosEnd; // the bytes from Offset to here are zero, and need no second scan
    private Fingerprint _head;
    private FilePlace? _beforeCut;

    public OpenedFile File { get; private set; } = file;

    /// <summary>Null until enough of the file is there to look for a byte order mark.</summary>
    public TextFormat? Format { get; private set; }

    /// <summary>The offset just after the last line that was read.</summary>
    public long Offset { get; private set; }

    /// <summary>As in <see cref="Checkpoint.ResumeBase"/>.</summary>
    public long ResumeBase { get; set; }

    /// <summary>The offset that pipeline stages see for the next line: <see cref="Offset"/> plus
    /// <see cref="ResumeBase"/>. The base keeps offsets increasing when stages still hold lines of the file before a
    /// rotation.</summary>
    public long Resume => ResumeBase + Offset;

    /// <summary>The number of unread bytes. Negative if the file is now shorter than the offset.</summary>
    public long Available => Content.Length(File.Facts.Size) - Offset;

    /// <summary>The last bytes before <see cref="Offset"/>. The next read verifies that they are unchanged.</summary>
    public ReadOnlySpan<byte> Tail => _tail.AsSpan(0, _tailLength);

    /// <summary>Whether Weir found at startup that the file has lost bytes before the offset.</summary>
    public bool IsCut => _beforeCut is not null;

    private IFileContent Content => File.Content;

    public int Read(Span<byte> destination, long offset) => Content.Read(destination, offset);

    /// <summary>Whether content follows the offset. Tries a read, because an archive's length is unknown.</summary>
    public bool HasMore() => Content.Read(stackalloc byte[1], Offset) > 0;

    /// <summary>Returns the identity and checksums by which the file is recognised after a restart.</summary>
    public FilePlace GetPlace(long started, bool isDone) => _beforeCut is not null
        ? _beforeCut.Value with { Started = started, IsDone = isDone }
        : new(File.Identity, File.Facts.Born, _modified, _head, Fingerprint.Of(Tail), started, isDone,
            _marks.AsMemory(0, _markCount));

    /// <summary>Records that the file has lost bytes before the read offset. Its position keeps the stored checksums
    /// and modification time, because the current ones would make the file's new lines look already read.</summary>
    public void NoteCut(in FilePlace stored) => _beforeCut = stored;

    /// <summary>Moves to <paramref name="offset"/>, and recomputes the checksums from the file.</summary>
    public void Seek(long offset)
    {
        _beforeCut = null;
        // Read the checksummed ranges in ascending order, so that an archive is decompressed only once.
        Span<byte> head = stackalloc byte[(int)Math.Min(offset, FilePlace.HeadBytesMax)];
        _head = Fingerprint.Of(head[..Content.Read(head, 0)]);
        Span<byte> before = stackalloc byte[FilePlace.MarkBytes];
        for (_markCount = 0; IsMarkDue(offset); AddMark(before))
            if (Content.Read(before, FilePlace.MarkEnd(_markCount) - before.Length) < before.Length) break;
        var length = (int)Math.Min(offset, FilePlace.TailBytesMax);
        _tailLength = Content.Read(_tail.AsSpan(0, length), offset - length);
        (Offset, _modified) = (offset, File.Facts.Modified);
    }

    /// <summary>Moves to a stored position, if the file still contains the bytes that were read up to it.</summary>
    /// <returns>False if the content differs. The caller then decides where to continue.</returns>
    public bool TrySeek(in ReadPart read)
    {
        File.Refresh();
        if (!read.IsIn(File)) return false;
        // An archive needs no seek if the offset is unchanged. Each seek or further check would decompress it again.
        if (File.IsCompressed && Offset == read.Offset) return true;
        Seek(read.Offset);
        File.Refresh();
        return read.IsIn(File); // check that the file was not truncated during the seek
    }

    /// <summary>Switches to a copy of the file, if the copy contains the bytes that were read.</summary>
    public bool TryMoveTo(OpenedFile copy, in ReadPart read)
    {
        copy.Refresh();
        if (!read.IsIn(copy)) return false;
        var moved = new FileCursor(copy);
        moved.Seek(read.Offset);
        if (!copy.IsCompressed && !read.IsIn(copy)) return false; // the copy changed during the seek
        File = copy;
        Offset = read.Offset;
        _zerosEnd = 0;
        _beforeCut = null;
        _modified = moved._modified;
        _head = moved._head;
        _marks = moved._marks;
        _markCount = moved._markCount;
        _tailLength = moved._tailLength;
        moved.Tail.CopyTo(_tail);
        return true;
    }

    /// <summary>Continues at the same offset in a file that is known to start with the same bytes.</summary>
    public void ContinueIn(OpenedFile copy)
    {
        File = copy;
        _zerosEnd = 0;
        _modified = copy.Facts.Modified;
    }

    /// <summary>Advances to <paramref name="offset"/>, and updates the checksums from <paramref name="before"/>, the
    /// bytes that end there.</summary>
    public void Advance(long offset, ReadOnlySpan<byte> before)
    {
        // Compute the checksums from the bytes that were read, and not from the file, which may have been truncated
        // since.
        var more = before[^(int)(offset - Offset)..];
        _head = _head.Append(more[..Math.Min(more.Length, FilePlace.HeadBytesMax - _head.Length)]);
        var kept = before.Length > FilePlace.TailBytesMax ? before[^FilePlace.TailBytesMax..] : before;
        kept.CopyTo(_tail);
        _tailLength = kept.Length;
        while (IsMarkDue(offset))
        {
            var end = before.Length - (int)(offset - FilePlace.MarkEnd(_markCount));
            AddMark(before[(end - FilePlace.MarkBytes)..end]);
        }

        (Offset, _modified) = (offset, File.Facts.Modified);
    }

    /// <summary>Sets the final offset of a file whose content is gone. The checksums are not updated.</summary>
    public void StopAt(long offset) => Offset = offset;

    /// <summary>Resets the offset and the checksums, so that the file is read again from its start.</summary>
    public void Rewind()
    {
        Offset = 0;
        _zerosEnd = 0;
        _tailLength = 0;
        _markCount = 0;
        _head = default;
        _beforeCut = null;
        Format = null;
    }

    /// <summary>Whether the file still contains the bytes that were read.</summary>
    public bool IsIntact() => GetPlace(0, isDone: false).EndsAt(Content, File.Refresh().Size, Offset);

    /// <summary>Like <see cref="IsIntact"/>, for a file without unread bytes. Compares only if the modification time
    /// has changed.</summary>
    public bool IsStillIntact()
    {
        if (File.Facts.Modified == _modified) return true;
        if (!IsIntact()) return false;
        _modified = File.Facts.Modified;
        return true;
    }

    /// <summary>Whether the file was rewritten from its start after a pause in writing, judged by its first bytes. A
    /// normal read compares only the last bytes before the offset, which may be the same in every run of a
    /// job.</summary>
    public bool IsBegunAnew() => Math.Abs(File.Facts.Modified - _modified) >= PauseMin && !HasSameHead();

    /// <summary>Determines the encoding, and skips a byte order mark.</summary>
    /// <param name="flush">No more bytes will come.</param>
    /// <returns>False if the file is still too short to decide.</returns>
    public bool TryFindFormat(TextFormat configured, bool flush)
    {
        Span<byte> head = stackalloc byte[TextFormat.MarkBytesMax];
        head = head[..Content.Read(head, 0)];
        if (head.Length < TextFormat.MarkBytesMax && !head.Contains((byte)'\n') && !flush) return false;
        Format = configured.For(head);
        if (Offset < Format.MarkBytes) Advance(Format.MarkBytes, head[..Format.MarkBytes]);
        return true;
    }

    /// <returns>The offset of the first non-zero byte at or after <paramref name="from"/>, or -1 if there is
    /// none.</returns>
    public long FindText(long from)
    {
        from = Math.Max(from, _zerosEnd);
        var end = Content.Length(File.Facts.Size);
        var buffer = BufferPool.Rent(ZerosBytes);
        try
        {
            while (from < end)
            {
                from = Content.NextData(from);
                if (from < 0) break;
                var read = Content.Read(buffer, from);
                var text = buffer.AsSpan(0, read).IndexOfAnyExcept((byte)0);
                if (text >= 0) return from + text;
                if (read == 0) break;
                from += read;
            }

            _zerosEnd = end;
            return -1;
        }
        finally
        {
            BufferPool.Return(buffer);
        }
    }

    private bool HasSameHead()
    {
        Span<byte> head = stackalloc byte[_head.Length];
        return Fingerprint.Of(head[..Content.Read(head, 0)]) == _head;
    }

    private bool IsMarkDue(long offset) => _markCount < FilePlace.MarksMax && FilePlace.MarkEnd(_markCount) <= offset;

    private void AddMark(ReadOnlySpan<byte> before)
    {
        if (_markCount == _marks.Length) Array.Resize(ref _marks, _markCount + 4);
        _marks[_markCount++] = Fingerprint.Of(before).Crc;
    }
}
