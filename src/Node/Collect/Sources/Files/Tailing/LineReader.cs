using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Collect.Sources.Files.Tailing;

internal enum ReadOutcome : byte
{
    /// <summary>A batch was read. More lines may follow.</summary>
    Lines,

    /// <summary>No complete line yet.</summary>
    Nothing,

    /// <summary>The file no longer contains the bytes that were read: it was truncated or rewritten.</summary>
    Truncated,

    /// <summary>The memory budget is used up. Await <see cref="LineReader.ReserveAsync"/>, then read
    /// again.</summary>
    NeedsMemory,
}

/// <summary>Reads the lines of a file into batches, and advances its cursor. There is one reader per path. Not
/// thread-safe.</summary>
/// <remarks>Every read starts with the last bytes of the previous read. If they differ, the file was rewritten, even if
/// it has grown past the offset again. An incomplete last line is read again later, which is cheaper than a buffer for
/// each of thousands of idle files.</remarks>
internal sealed class LineReader(TextFormat format, FileCounters counters, TimeProvider time, MemoryAccount account)
{
    private const int LineBytesMax = TextFormat.LineBytesMax;
    private const int WindowBytes = LogBatch.ArenaDefault;

    private const int EntriesMin = 16;
    private const int EntriesMax = 2048;
    private const int LineBytesTypical = 128;

    // One read yields at most one line per this many bytes of its buffer, so that the entries take about as much memory
    // as the text.
    private const int BytesPerEntry = 32;
    private const int MemoryPerByte = 2;
    private const int WindowGrowth = 4;

    private readonly MemoryReservation _memory = new(account);
    private readonly LineCleaner _cleaner = new(counters);
    private readonly LineDecoder _decoder = new(counters);
    private long _lastTimestamp;
    private (int Window, bool IsOptional)? _awaited;

    public Task ReserveAsync(CancellationToken cancel) =>
        _memory.ReserveAsync(_awaited!.Value.Window * MemoryPerByte, _awaited.Value.IsOptional, time, cancel);

    /// <summary>Returns the memory of the last batch to the budget. The next read does so, too.</summary>
    public void ReleaseMemory() => _memory.Release();

    /// <param name="flush">Whether to include a last line that has no line feed.</param>
    /// <param name="batch">The lines, without a checkpoint, or null if none were read. The caller owns the
    /// batch.</param>
    public ReadOutcome Read(FileCursor file, LabelSet labels, bool flush, out LogBatch? batch)
    {
        batch = null;
        var hasWaited = _awaited is not null;
        if (!hasWaited) _memory.Release();
        _awaited = null;
        for (var windowMin = Math.Max((int)_memory.Bytes / MemoryPerByte, SourceMemory.UnreservedReadBytes); ;)
        {
            var available = file.Available;
            if (available < 0) return ReadOutcome.Truncated;
            if (available == 0) return file.IsStillIntact() ? ReadOutcome.Nothing : ReadOutcome.Truncated;
            if (file.IsBegunAnew()) return ReadOutcome.Truncated;
            // At offset 0, detect the encoding again, because a preallocated file may get its byte order mark after the
            // first check.
            if ((file.Format is null || file.Offset == 0) && !file.TryFindFormat(format, flush))
                return ReadOutcome.Nothing;
            var unread = file.Tail.Length + file.Available;
            if (!TryReserveWindow(unread, windowMin, hasWaited, out var limit)) return ReadOutcome.NeedsMemory;
            var step = Fill(file, labels, (int)Math.Min(unread, limit), limit, flush, out batch);
            switch (step)
            {
                case Step.Lines:
                    counters.ReadBytes.Set(file.Offset);
                    return ReadOutcome.Lines;
                case Step.Truncated: return ReadOutcome.Truncated;
                case Step.Nothing: return ReadOutcome.Nothing;
                case Step.Longer: windowMin = Math.Min(limit * WindowGrowth, GetWindowMax(file)); break;
                default: break;
            }
        }
    }

    /// <summary>Returns the largest read buffer size: enough for the longest line, its CR LF, and the overlap with the
    /// previous read.</summary>
    private static int GetWindowMax(FileCursor file) => file.Format!.EncodedLineBytesMax + FilePlace.TailBytesMax;

    /// <summary>Reserves memory for a full-sized read buffer. If waiting for it has not helped, because blocked files
    /// hold the memory, reserves the smallest buffer that may hold the next line.</summary>
    private bool TryReserveWindow(long unread, int windowMin, bool hasWaited, out int limit)
    {
        // Limit the buffer to twice the unread bytes, but to no less than windowMin. The limit also determines the
        // maximum number of lines in the batch, so a much larger limit would allow more entries than the reserved
        // memory covers.
        limit = Math.Max(windowMin, (int)Math.Min(unread, WindowBytes / 2) * 2);
        if (TryReserve(limit, isOptional: true)) return true;
        if (hasWaited && TryReserve(limit = windowMin, isOptional: false)) return true;
        _awaited = (limit, IsOptional: !hasWaited);
        return false;

        bool TryReserve(int window, bool isOptional) => Math.Min(unread, window) <= SourceMemory.UnreservedReadBytes
            || _memory.TryResize(Math.Min(unread, window) * MemoryPerByte, isOptional);
    }

    private Step Fill(FileCursor file, LabelSet labels, int length, int limit, bool flush, out LogBatch? batch)
    {
        var filled = new LogBatch(length, Math.Clamp(length / LineBytesTypical, EntriesMin, EntriesMax));
        // The decoded text goes into the batch's buffer, so the encoded bytes need their own buffer.
        var encoded = file.Format!.Encoding is null ? null : BufferPool.Rent(length);
        batch = null;
        try
        {
            var window = encoded is null ? filled.Reserve(length).Span[..length] : encoded.AsSpan(0, length);
            var overlap = file.Tail.Length;
            var got = file.Read(window, file.Offset - overlap);
            if (got < overlap || !window[..overlap].SequenceEqual(file.Tail)) return Step.Truncated;
            if (encoded is null) filled.Advance(got);
            var step = Take(file, filled, window[..got], labels, flush, limit);
            if (step == Step.Lines) batch = filled;
            return step;
        }
        finally
        {
            if (batch is null) filled.Dispose();
            if (encoded is not null) BufferPool.Return(encoded);
        }
    }

    private Step Take(
        FileCursor file, LogBatch batch, ReadOnlySpan<byte> window, LabelSet labels, bool flush, int limit)
    {
        var overlap = file.Tail.Length;
        if (TrySkipLateLineEnd(file, window)) return Step.Again;
        var timestamp = ArrivalTime.GetNext(_lastTimestamp, UnixNanoseconds.Of(time.GetUtcNow()));
        var linesMax = limit / BytesPerEntry;
        var plain = file.Format!.Encoding is null;
        // If the first line exceeds the length limit, leave it to Unfinished, which splits it. That is possible only if
        // more bytes than the limit were read.
        var isLong = plain && window.Length > LineBytesMax + overlap && LineLength(window[overlap..]) > LineBytesMax;
        var consumed = isLong ? 0 : plain
            ? Split(batch, overlap, window.Length - overlap, file.Resume, labels, timestamp, linesMax)
            : _decoder.Split(batch, window[overlap..], file.Format, labels, timestamp, file.Resume, linesMax);
        if (consumed == 0)
        {
            if (window.Length == limit && limit < GetWindowMax(file)) return Step.Longer;
            var step = Unfinished(file, batch, window[overlap..], labels, timestamp, flush, out consumed);
            if (step != Step.Lines) return step;
        }

        // Advance the cursor before cleaning the lines. Cleaning may reallocate the batch's buffer, which "window"
        // points into.
        _lastTimestamp = timestamp + batch.Count - 1;
        file.Advance(file.Offset + consumed, window[..(overlap + consumed)]);
        if (plain) _cleaner.Clean(batch, window.Slice(overlap, consumed));
        return batch.Count > 0 ? Step.Lines : Step.Again;
    }

    /// <summary>Skips the line feed of a line that was already sent, so that it makes no empty line.</summary>
    private static bool TrySkipLateLineEnd(FileCursor file, ReadOnlySpan<byte> window)
    {
        var overlap = file.Tail.Length;
        var length = file.Format!.MeasureLateLineEnd(file.Tail, window[overlap..]);
        if (length == 0 || file.Offset <= file.Format.MarkBytes) return false;
        file.Advance(file.Offset + length, window[..(overlap + length)]);
        return true;
    }

    private static int LineLength(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.IndexOf((byte)'\n');
        if (end < 0) return bytes.Length;
        return end > 0 && bytes[end - 1] == '\r' ? end - 1 : end;
    }

    /// <summary>Adds an entry for each complete line in the batch's buffer, without copying.</summary>
    /// <returns>Bytes up to and including the last line feed.</returns>
    private static int Split(
        LogBatch batch, int start, int length, long offset, LabelSet labels, long timestamp, int linesMax)
    {
        var bytes = batch.Bytes.Slice(start, length);
        var from = 0;
        for (;;)
        {
            var end = TextScan.FindLineFeed(bytes[from..]);
            if (end < 0 || batch.Count == linesMax) return from;
            var line = end > 0 && bytes[from + end - 1] == '\r' ? end - 1 : end;
            batch.Add(timestamp++, labels, start + from, line, offset + from);
            from += end + 1;
        }
    }

    /// <summary>Handles a line that is not finished, a line that is too long, or a stretch of zero bytes.</summary>
    private Step Unfinished(
        FileCursor file, LogBatch batch, ReadOnlySpan<byte> bytes, LabelSet labels, long timestamp, bool flush,
        out int consumed)
    {
        consumed = 0;
        var format = file.Format!;
        // An incomplete code unit waits for its remaining bytes even at a flush, or all later lines would be
        // misaligned.
        bytes = bytes[..format.RoundDown(bytes.Length)];
        if (bytes.IsEmpty) return Step.Nothing;
        var end = format.IndexOfLineFeed(bytes);
        var line = end < 0 ? format.TrimZeros(bytes) : format.TrimCarriageReturn(bytes[..end]);
        var zeros = end < 0 && line.Length < bytes.Length;
        if (zeros)
        {
            // Trailing zero bytes are preallocated space, unless text follows them.
            var next = file.FindText(file.Offset + bytes.Length);
            if (next < 0 && !(flush && line.Length > 0)) return Step.Nothing;
            if (line.Length == 0) return SkipZeros(file, next - file.Offset);
        }

        var plain = format.Encoding is null;
        if (format.IsTooLong(line))
        {
            // Skip leading zero bytes, such as a sparse hole, so that they do not count towards the line's length.
            var text = line.IndexOfAnyExcept((byte)0);
            if (text < 0 || text >= format.UnitBytes) return SkipZeros(file, text < 0 ? line.Length : text);
            line = line[..format.PieceLength(line, plain ? LineBytesMax : format.PieceBytesMax(LineBytesMax))];
            counters.LinesSplit.Increment();
        }
        else if (!zeros && !flush) return Step.Nothing;

        consumed = line.Length;
        if (plain) batch.Add(timestamp, labels, file.Tail.Length, consumed, file.Resume);
        else _decoder.Add(batch, format, line, labels, timestamp, file.Resume);
        return Step.Lines;
    }

    /// <summary>Skips zero bytes, rounded down to whole code units, because the first character after them may begin
    /// with a zero byte.</summary>
    private Step SkipZeros(FileCursor file, long bytes)
    {
        bytes -= bytes % file.Format!.UnitBytes;
        counters.AddZeroBytes(bytes);
        file.Seek(file.Offset + bytes);
        return Step.Again;
    }

    private enum Step : byte
    {
        Lines,
        Nothing,
        Truncated,

        /// <summary>The next line does not fit into the read buffer. Read again with a larger one.</summary>
        Longer,

        /// <summary>Bytes were skipped. Read again from the new offset.</summary>
        Again,
    }
}
