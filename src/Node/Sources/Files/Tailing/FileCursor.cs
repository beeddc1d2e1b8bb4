using System.Buffers;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>How far a file is read, and what is remembered of its bytes to recognise them.</summary>
internal sealed class FileCursor(OpenedFile file)
{
    private const int ZerosBytes = 64 * 1024;

    /// <summary>Nanoseconds without a write after which a program may have begun its log anew.</summary>
    private const long PauseMin = 5 * UnixNanoseconds.PerSecond;

    private readonly byte[] _tail = new byte[FilePlace.TailBytesMax];
    private int _tailLength;
    private uint[] _marks = [];
    private int _markCount;
    private long _modified = file.Facts.Modified;
    private long _zerosEnd; // from the offset up to here are zero bytes: no need to look at them again
    private Fingerprint _head;
    private FilePlace? _beforeCut;

    public OpenedFile File { get; private set; } = file;

    /// <summary>Null until enough of the file is there to look for a byte order mark.</summary>
    public TextFormat? Format { get; private set; }

    /// <summary>After the last line that was read.</summary>
    public long Offset { get; private set; }

    /// <summary>As in <see cref="Checkpoint.ResumeBase"/>.</summary>
    public long ResumeBase { get; set; }

    /// <summary>What stages know the next line by.</summary>
    public long Resume => ResumeBase + Offset;

    /// <summary>Bytes that are not read yet; negative: the file is shorter than what was read.</summary>
    public long Available => Content.Length(File.Facts.Size) - Offset;

    /// <summary>The bytes before <see cref="Offset"/>, to be found there again at the next read.</summary>
    public ReadOnlySpan<byte> Tail => _tail.AsSpan(0, _tailLength);

    /// <summary>A start has found that the file has lost the bytes before the offset.</summary>
    public bool IsCut => _beforeCut is not null;

    private IFileContent Content => File.Content;

    public int Read(Span<byte> destination, long offset) => Content.Read(destination, offset);

    /// <summary>An archive has no length to compare with.</summary>
    public bool HasMore() => Content.Read(stackalloc byte[1], Offset) > 0;

    /// <summary>How the file is recognised after a restart.</summary>
    public FilePlace GetPlace(long started, bool isDone) => _beforeCut is not null
        ? _beforeCut.Value with { Started = started, IsDone = isDone }
        : new(File.Identity, File.Facts.Born, _modified, _head, Fingerprint.Of(Tail), started, isDone,
            _marks.AsMemory(0, _markCount));

    /// <summary>Keeps the stored checksums and time. Those of the file would make its new lines look read.</summary>
    public void NoteCut(in FilePlace stored) => _beforeCut = stored;

    /// <summary>Goes on at <paramref name="offset"/>, whose surroundings are read from the file.</summary>
    public void Seek(long offset)
    {
        _beforeCut = null;
        // In ascending order, so that an archive is decompressed once.
        Span<byte> head = stackalloc byte[(int)Math.Min(offset, FilePlace.HeadBytesMax)];
        _head = Fingerprint.Of(head[..Content.Read(head, 0)]);
        Span<byte> before = stackalloc byte[FilePlace.MarkBytes];
        for (_markCount = 0; IsMarkDue(offset); AddMark(before))
            if (Content.Read(before, FilePlace.MarkEnd(_markCount) - before.Length) < before.Length) break;
        var length = (int)Math.Min(offset, FilePlace.TailBytesMax);
        _tailLength = Content.Read(_tail.AsSpan(0, length), offset - length);
        (Offset, _modified) = (offset, File.Facts.Modified);
    }

    /// <summary>Goes on at the position, if the file has what was read up to there.</summary>
    /// <returns>False when it has not: the caller decides where it goes on.</returns>
    public bool TrySeek(in ReadPart read)
    {
        File.Refresh();
        if (!read.IsIn(File)) return false;
        if (File.IsCompressed && Offset == read.Offset) return true; // each further check decompresses it again
        Seek(read.Offset);
        File.Refresh();
        return read.IsIn(File); // not emptied in between
    }

    /// <summary>Goes on in a copy of the file, if the copy has what was read.</summary>
    public bool TryMoveTo(OpenedFile copy, in ReadPart read)
    {
        copy.Refresh();
        if (!read.IsIn(copy)) return false;
        var moved = new FileCursor(copy);
        moved.Seek(read.Offset);
        if (!copy.IsCompressed && !read.IsIn(copy)) return false; // it was overwritten in between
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

    /// <summary>Goes on at <paramref name="offset"/>; <paramref name="before"/> are the bytes that lead up to
    /// it.</summary>
    public void Advance(long offset, ReadOnlySpan<byte> before)
    {
        // Of the bytes that were read: another look at the file may find it emptied.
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

    /// <summary>The file is gone, and with it what was not read up to here.</summary>
    public void StopAt(long offset) => Offset = offset;

    /// <summary>The file is read again from its start.</summary>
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

    /// <summary>Whether the file still has what was read.</summary>
    public bool IsIntact() => GetPlace(0, isDone: false).EndsAt(Content, File.Refresh().Size, Offset);

    /// <summary>The same, of a file that is as long as it was read: looked at only if it was written since.</summary>
    public bool IsStillIntact()
    {
        if (File.Facts.Modified == _modified) return true;
        if (!IsIntact()) return false;
        _modified = File.Facts.Modified;
        return true;
    }

    /// <summary>Whether the file begins differently after a pause. The bytes before the offset, which each read
    /// compares, may be the same in every run of a job.</summary>
    public bool IsBegunAnew() => Math.Abs(File.Facts.Modified - _modified) >= PauseMin && !HasSameHead();

    /// <summary>Looks for a byte order mark, and goes on after it.</summary>
    /// <param name="flush">No more bytes will come.</param>
    /// <returns>False: too little of the file is there to tell.</returns>
    public bool TryFindFormat(TextFormat configured, bool flush)
    {
        Span<byte> head = stackalloc byte[TextFormat.MarkBytesMax];
        head = head[..Content.Read(head, 0)];
        if (head.Length < TextFormat.MarkBytesMax && !head.Contains((byte)'\n') && !flush) return false;
        Format = configured.For(head);
        if (Offset < Format.MarkBytes) Advance(Format.MarkBytes, head[..Format.MarkBytes]);
        return true;
    }

    /// <returns>Where bytes that are not zero follow, from <paramref name="from"/> on; -1: nowhere.</returns>
    public long FindText(long from)
    {
        from = Math.Max(from, _zerosEnd);
        var end = Content.Length(File.Facts.Size);
        var buffer = ArrayPool<byte>.Shared.Rent(ZerosBytes);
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
            ArrayPool<byte>.Shared.Return(buffer);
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
