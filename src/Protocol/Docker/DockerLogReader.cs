using Weir.Protocol.Collections;

namespace Weir.Protocol.Docker;

/// <summary>Parses the lines of one container from the body of <c>/containers/ID/logs?timestamps=1</c>. The body may
/// arrive in chunks of any size.</summary>
/// <remarks>
/// Use: read into <see cref="Reserve"/>, <see cref="Advance"/>, then <see cref="TryRead"/> until it returns false.
/// Not thread-safe; one owner, who disposes it. Allocates nothing once its buffers have grown to the longest line.
/// <para>Docker splits a long line into messages of 16 KiB (its copy buffer), each with a timestamp and all but the
/// last without a line break. They are joined here: a piece continues the one before on the same stream when that
/// filled the buffer, or when both carry the same timestamp, which the daemon gives to all pieces of a line. Other
/// servers cut elsewhere: see <see cref="Origin"/>.</para>
/// </remarks>
/// <param name="isTerminal">The container has a terminal: a raw stream without frames.</param>
/// <param name="lineBytesMax">The maximum length of a returned line, in bytes. A longer line is returned in parts that
/// are flagged as split.</param>
public sealed class DockerLogReader(bool isTerminal, int lineBytesMax) : IDisposable
{
    /// <summary>The longest frame that is accepted: 4 MiB. The messages of Docker's own drivers stay below 1
    /// MB.</summary>
    public const int FrameBytesMax = 4 * 1024 * 1024;

    /// <summary>The recommended size of one read: 64 KiB.</summary>
    public const int ReadBytes = 64 * 1024;

    private readonly PartialLine[] _partials = [new(), new(), new(), new()];
    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private int _pieceTaken;
    private RawState _raw;

    /// <summary>The kind of server that sends the log, and the known times of the container's runs.</summary>
    public LogOrigin Origin { get; set; } = new(LogServer.Docker);

    /// <summary>Why the stream cannot be read any further, or "" if it can. After a fault, the caller should reconnect
    /// and resume after the last line.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>The earliest timestamp of any line that has only partly arrived, or <see cref="long.MaxValue"/> if
    /// there is none. To read such lines again, request the log from this time.</summary>
    public long UnfinishedSince
    {
        get
        {
            var since = long.MaxValue;
            foreach (var partial in _partials)
                if (partial.Length > 0) since = Math.Min(since, partial.Timestamp);
            return since;
        }
    }

    /// <summary>The number of messages that were consumed. A long line consists of several.</summary>
    internal long Messages { get; private set; }

    internal int BufferedBytes => _end - _start;

    /// <summary>Whether bytes have arrived that do not form a whole line yet.</summary>
    internal bool HasUnfinished => _start < _end || _raw.IsInside;

    /// <summary>Copies the last line of a kubelet's log if it has no newline yet. Consumes nothing.</summary>
    /// <returns>An empty array if there is no such line.</returns>
    internal byte[] CopyUnfinished(out long timestamp)
    {
        var rest = _buffer.AsSpan(_start, _end - _start);
        timestamp = _raw.Timestamp;
        if (_raw.IsInside) return _raw.IsTimed ? [.. _partials[(int)DockerStream.Stdout].Bytes, .. rest] : [];
        return DockerPiece.ReadTimestamp(rest, out timestamp) is > 0 and var prefix ? [.. rest[prefix..]] : [];
    }

    /// <summary>Text at the end of a kubelet's log that has neither a timestamp nor a newline.</summary>
    internal ReadOnlySpan<byte> GetUntimedRest()
    {
        var rest = _buffer.AsSpan(_start, _end - _start);
        return _raw.IsInside || DockerPiece.ReadTimestamp(rest, out _) > 0 ? [] : rest;
    }

    /// <summary>The timestamp of the next message. Consumes nothing.</summary>
    /// <returns>0 if the message is incomplete, has no timestamp, or continues a line.</returns>
    internal long PeekTimestamp() =>
        Fault.Length == 0 && _pieceTaken == 0 && TryPeekPiece(ends: false, out var piece)
            && _partials[(int)piece.Stream].Length == 0 ? piece.Timestamp : 0;

    /// <summary>Returns free memory to read into.</summary>
    /// <remarks>Invalidates the line that was returned last.</remarks>
    /// <param name="bytes">The minimum size of the memory.</param>
    public Memory<byte> Reserve(int bytes = ReadBytes)
    {
        if (_buffer.Length - _end < bytes)
        {
            var kept = _end - _start;
            var target = _buffer;
            if (target.Length - kept < bytes) target = BufferPool.Rent(Math.Max(2 * kept, kept + bytes));
            _buffer.AsSpan(_start, kept).CopyTo(target);
            if (!ReferenceEquals(target, _buffer) && _buffer.Length > 0) BufferPool.Return(_buffer);
            _buffer = target;
            _start = 0;
            _end = kept;
        }

        return _buffer.AsMemory(_end);
    }

    /// <summary>Commits the bytes that were read into the memory from <see cref="Reserve"/>.</summary>
    public void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, (uint)(_buffer.Length - _end));
        _end += bytes;
    }

    /// <summary>Returns the next line.</summary>
    /// <returns>False when more bytes are needed, or at a <see cref="Fault"/>.</returns>
    public bool TryRead(out DockerLine line)
    {
        while (Fault.Length == 0 && TryPeekPiece(ends: false, out var piece))
        {
            if (TryTake(piece, out line)) return true;
        }

        line = default;
        return false;
    }

    /// <summary>Returns the remaining lines after the stream has ended normally, including text that does not end with
    /// a line break. A truncated frame is dropped.</summary>
    /// <returns>False when nothing is left.</returns>
    public bool TryFlush(out DockerLine line)
    {
        while (Fault.Length == 0 && TryPeekPiece(ends: true, out var piece))
        {
            if (TryTake(piece, out line)) return true;
        }

        for (var stream = 0; stream < _partials.Length; stream++)
        {
            if (_partials[stream].Length == 0) continue;

            line = _partials[stream].Take((DockerStream)stream, DockerLineFlags.Unterminated);
            return true;
        }

        line = default;
        return false;
    }

    /// <summary>Shrinks the buffer to its unread bytes, so that thousands of quiet containers use almost no
    /// memory.</summary>
    /// <remarks>Invalidates the line that was returned last.</remarks>
    public void Trim()
    {
        var kept = _end - _start;
        if (kept >= _buffer.Length / 4) return;

        var smaller = BufferPool.Rent(kept);
        _buffer.AsSpan(_start, kept).CopyTo(smaller);
        BufferPool.Return(_buffer);
        (_buffer, _start, _end) = (smaller, 0, kept);
    }

    /// <summary>Discards all buffered data, for a new connection.</summary>
    public void Reset()
    {
        _start = _end = _pieceTaken = 0;
        _raw = default;
        Fault = "";
        foreach (var partial in _partials) partial.Clear();
    }

    public void Dispose()
    {
        if (_buffer.Length > 0) BufferPool.Return(_buffer);
        _buffer = [];
        _start = _end = 0;
        foreach (var partial in _partials) partial.Dispose();
    }

    /// <summary>Finds the next message without consuming it.</summary>
    private bool TryPeekPiece(bool ends, out DockerPiece piece)
    {
        var bytes = _buffer.AsSpan(_start, _end - _start);
        if (isTerminal) return DockerRawStream.TryRead(bytes, ref _raw, Origin, lineBytesMax, ends, out piece);

        if (DockerFrames.TryRead(bytes, FrameBytesMax, out piece, out var isFrame)) return true;
        if (!isFrame) Fault = "the body is not a multiplexed log stream";
        return false;
    }

    /// <summary>Consumes the piece, or the part of it that fills a line.</summary>
    /// <returns>False if the piece was consumed and its line is not complete yet.</returns>
    private bool TryTake(scoped in DockerPiece piece, out DockerLine line)
    {
        var partial = _partials[(int)piece.Stream];
        if (partial.Length > 0 && _pieceTaken == 0 && !partial.IsContinuedBy(piece, Origin))
        {
            line = partial.Take(piece.Stream, DockerLineFlags.Unterminated);
            return true;
        }

        var content = piece.Content[_pieceTaken..];
        var room = lineBytesMax - partial.Length;
        if (content.Length > room)
        {
            _pieceTaken += room;
            line = Emit(partial, piece, content[..room], DockerLineFlags.Split);
            return true;
        }

        _start += piece.Consumed;
        if (piece.EndsMessage) Messages++;
        _pieceTaken = 0;
        if (isTerminal) _raw.Consume(piece);
        if (piece.IsTerminated)
        {
            line = Emit(partial, piece, content, DockerLineFlags.None);
            return true;
        }

        partial.Append(piece, content);
        line = default;
        return false;
    }

    private static DockerLine Emit(
        PartialLine partial, scoped in DockerPiece piece, ReadOnlySpan<byte> content, DockerLineFlags flags)
    {
        if (partial.Length > 0)
        {
            partial.Append(piece, content);
            return partial.Take(piece.Stream, flags);
        }

        return new DockerLine
        {
            Stream = piece.Stream,
            Timestamp = piece.Timestamp,
            Line = content,
            Flags = piece.IsTimed ? flags : flags | DockerLineFlags.Untimed,
        };
    }
}
