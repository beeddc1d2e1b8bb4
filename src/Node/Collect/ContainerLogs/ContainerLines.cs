using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Docker;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>The labels of a container's two streams. A label set is null if the relabel rules drop that
/// stream.</summary>
public sealed record TailLabels(LabelSet? Stdout, LabelSet? Stderr);

/// <summary>Counts the outcomes of a container's lines since the counts were last reset.</summary>
public record struct LineOutcomes
{
    public int Entries;

    /// <summary>Lines that were dropped because they were empty.</summary>
    public int Empty;

    /// <summary>Lines that were dropped because the relabel rules drop their stream.</summary>
    public int Unwanted;

    /// <summary>Lines that were longer than <see cref="ContainerLines.LineBytesMax"/>, and were delivered in
    /// parts.</summary>
    public int Split;

    /// <summary>Records that are not timestamped output, such as the engine's own error messages.</summary>
    public int Unreadable;

    /// <summary>Lines that were skipped because an earlier connection had already read them.</summary>
    public int Skipped;
}

/// <summary>Decodes the bytes of a container's log into entries, and tracks the read position.</summary>
/// <remarks>It does no I/O: <see cref="LogReader"/> reads and sends. Not thread-safe.</remarks>
public sealed class ContainerLines(ContainerPlace place) : IDisposable
{
    /// <summary>The longest line that is delivered whole. This is Loki's default <c>max_line_size</c>.</summary>
    public const int LineBytesMax = 256 * 1024;

    private const int BatchLinesMax = 4096;

    private long _resume = place.Resume;
    private long _finished = place.Finished;
    private UnfinishedLine _flushed = place.Flushed;
    private PodRun? _run = place.Run;
    private Stream _stdout = new(place.Stdout);
    private Stream _stderr = new(place.Stderr);
    private DockerLogReader? _reader;
    private bool _isTerminal;
    private LineOutcomes _counts;
    private string _complaint = "";

    /// <summary>The decoding error that made this connection unusable, or "" if there is none.</summary>
    public string Fault => _reader?.Fault ?? "";

    /// <summary>Whether this connection has brought a line that had not been read before.</summary>
    public bool HasNew { get; private set; }

    /// <summary>Whether an empty line becomes an entry. A reload can change the answer.</summary>
    internal Func<bool> KeepsEmptyLines { get; init; } = () => false;

    /// <summary>Whether the last <c>Fill</c> stopped before the end of the buffered bytes.</summary>
    internal bool HasMore { get; private set; }

    internal int BufferedBytes => _reader?.BufferedBytes ?? 0;

    /// <summary>The position from which the next connection must resume.</summary>
    public ContainerPlace Place
    {
        get
        {
            var resume = Math.Min(_resume, _reader?.UnfinishedSince ?? long.MaxValue);
            return new ContainerPlace(resume, _stdout.Place, _stderr.Place, _finished)
            {
                Flushed = _flushed,
                Run = _run,
            };
        }
    }

    /// <summary>Whether the log ends inside a line. This applies only to a kubelet, because container engines send only
    /// complete lines.</summary>
    internal bool HasUnfinished => _reader is { HasUnfinished: true, Origin.Server: LogServer.Kubelet };

    /// <summary>Prepares for a new connection. Its lines start at <see cref="ContainerPlace.Since"/>, so the first ones
    /// may have been read before.</summary>
    public void Begin(bool isTerminal, LogOrigin? origin = null)
    {
        var resumed = Place;
        if (_reader is null || _isTerminal != isTerminal)
        {
            _reader?.Dispose();
            _reader = new DockerLogReader(isTerminal, LineBytesMax);
            _isTerminal = isTerminal;
        }

        _reader.Origin = (origin ?? new LogOrigin(LogServer.Docker)) with { Finished = _finished };
        MoveTo(resumed);
        HasNew = false;
    }

    /// <summary>Copies the unfinished last line, unless all of it was already delivered.</summary>
    /// <returns>An empty array if there is nothing to deliver.</returns>
    internal byte[] CopyUnfinished(out long timestamp)
    {
        timestamp = 0;
        var (line, stream) = (HasUnfinished ? _reader!.CopyUnfinished(out timestamp) : [], _stdout);
        return stream.IsKnown(timestamp) || line.Length <= GetFlushedBytes(timestamp) ? [] : line;
    }

    /// <summary>Adds the unfinished last line to the batch. If it grows later, the rest becomes a separate
    /// line.</summary>
    internal void FlushUnfinished(LogBatch batch, TailLabels labels)
    {
        if (CopyUnfinished(out var timestamp) is not { Length: > 0 } line) return;
        var stream = _stdout; // a copy, because the position must not pass the line yet
        for (var at = GetFlushedBytes(timestamp); at < line.Length; at += LineBytesMax)
        {
            var part = line.AsSpan(at, Math.Min(line.Length - at, LineBytesMax));
            Add(batch, labels.Stdout, stream.Unique(timestamp) + at, part, timestamp);
        }

        (_resume, _flushed) = (timestamp, new UnfinishedLine(timestamp, line.Length));
    }

    /// <summary>Returns a buffer to read into. Call <see cref="Advance"/> with the number of bytes read.</summary>
    public Memory<byte> Reserve(int bytes = DockerLogReader.ReadBytes) => _reader!.Reserve(bytes)[..bytes];

    /// <param name="now">An upper bound of the server's current time, in Unix nanoseconds.</param>
    public void Advance(int bytes, long now = long.MaxValue)
    {
        _reader!.Advance(bytes);
        _reader.Origin = _reader.Origin with { Now = now };
    }

    /// <summary>Releases buffer memory while the log is idle.</summary>
    public void Trim() => _reader!.Trim();

    /// <summary>Adds lines to the batch.</summary>
    /// <param name="ended">Whether the connection has ended normally. An unfinished last line is then added
    /// too.</param>
    /// <returns>False if the batch is full, and more lines may be buffered.</returns>
    public bool Fill(LogBatch batch, TailLabels labels, bool ended) => Fill(batch, labels, ended, machine: null);

    /// <summary>Adds lines to the batch, and stops before a line at which <paramref name="machine"/> suspects missing
    /// lines.</summary>
    /// <returns>False if the batch is full, or if it stopped at a suspected gap.</returns>
    internal bool Fill(LogBatch batch, TailLabels labels, bool ended, ReaderMachine? machine)
    {
        HasMore = false;
        while (batch.BytesUsed < LogBatch.ArenaDefault - LineBytesMax / 4 && batch.Count < BatchLinesMax)
        {
            if (_reader is null) return true;
            if (machine is { IsWatching: true } && machine.Examine(_reader.PeekTimestamp()) != LineDoubt.None) break;
            if (!(ended ? _reader.TryFlush(out var line) : _reader.TryRead(out line))) return true;
            Take(line, batch, labels, machine);
        }

        HasMore = true;
        return false;
    }

    /// <summary>Records that the container's run that ended at <paramref name="finished"/> has been read to its
    /// end.</summary>
    public void Finish(long finished) => _finished = finished;

    /// <summary>Returns the counts and resets them.</summary>
    public LineOutcomes TakeCounts()
    {
        var counts = _counts;
        _counts = default;
        return counts;
    }

    /// <summary>Returns and clears the last message that the engine sent instead of a log line, or "" if there is
    /// none.</summary>
    public string TakeComplaint()
    {
        var complaint = _complaint;
        _complaint = "";
        return complaint;
    }

    /// <summary>Returns the error with which a kubelet ended its response, which has no newline, or "" if there is
    /// none.</summary>
    internal string GetUnfinishedComplaint() => HasUnfinished ? ToComplaint(_reader!.GetUntimedRest()) : "";

    public void Dispose() => _reader?.Dispose();

    /// <summary>Sets the read position. Call it only between connections.</summary>
    internal void MoveTo(ContainerPlace place)
    {
        _reader?.Reset();
        HasMore = false;
        (_resume, _finished, _flushed) = (place.Resume, place.Finished, place.Flushed);
        (_stdout, _stderr) = (new Stream(place.Stdout), new Stream(place.Stderr));
        _run = place.Run;
    }

    private static string ToComplaint(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(text[..Math.Min(text.Length, 200)]);

    private void Take(in DockerLine line, LogBatch batch, TailLabels labels, ReaderMachine? machine)
    {
        var isOutput = line.Stream is DockerStream.Stdout or DockerStream.Stderr;
        if (!isOutput || (line.Flags & DockerLineFlags.Untimed) != 0)
        {
            _counts.Unreadable++;
            _complaint = ToComplaint(line.Line);
            return;
        }

        ref var stream = ref line.Stream == DockerStream.Stdout ? ref _stdout : ref _stderr;
        // Lines that were read before also pass through Unique, so that later lines get the same timestamps as the
        // first time.
        var timestamp = stream.Unique(line.Timestamp);
        if (stream.IsKnown(line.Timestamp))
        {
            _counts.Skipped++;
            return;
        }

        HasNew = true;
        machine?.NoteLine(line.Timestamp, line.Line.Length);
        stream.Pass(line.Timestamp);
        _resume = line.Timestamp;
        var isSplit = (line.Flags & DockerLineFlags.Split) != 0;
        if (isSplit) _counts.Split++;
        var flushed = Math.Min(GetFlushedBytes(line.Timestamp), line.Line.Length);
        _flushed = isSplit ? _flushed with { Length = _flushed.Length - flushed } : default;
        var set = line.Stream == DockerStream.Stdout ? labels.Stdout : labels.Stderr;
        var isEmpty = line.Line.Length == 0;
        if (isEmpty && !KeepsEmptyLines()) _counts.Empty++;
        else if (isEmpty || flushed < line.Line.Length)
        {
            Add(batch, set, timestamp + flushed, line.Line[flushed..], line.Timestamp);
            if (set is not null) batch[batch.Count - 1].IsStderr = line.Stream == DockerStream.Stderr;
        }
    }

    private int GetFlushedBytes(long timestamp) => timestamp == _flushed.Timestamp ? _flushed.Length : 0;

    private void Add(LogBatch batch, LabelSet? labels, long timestamp, ReadOnlySpan<byte> line, long stored)
    {
        if (labels is null)
        {
            _counts.Unwanted++;
            return;
        }

        _counts.Entries++;
        batch.Add(timestamp, labels, line, stored - 1);
    }

    /// <summary>The read position and deduplication state of stdout or stderr during one connection.</summary>
    private struct Stream
    {
        private readonly StreamPlace _resumed;
        private bool _skips;
        private int _seen;
        private long _lastRaw;
        private long _lastGiven;

        public Stream(StreamPlace resumed)
        {
            _resumed = Place = resumed;
            _skips = resumed != default;
        }

        public StreamPlace Place { get; private set; }

        public void Pass(long timestamp) => Place = Place.After(timestamp);

        /// <summary>Whether the line was read over an earlier connection.</summary>
        /// <remarks>Known lines come first, in their original order. They end at the line of the stored position. If
        /// rotation has removed that line, they end before the first line that is newer than every line read.</remarks>
        public bool IsKnown(long timestamp)
        {
            if (!_skips) return false;
            if (timestamp > _resumed.Latest)
            {
                _skips = false;
                return false;
            }

            if (timestamp != _resumed.Timestamp) return true;
            if (_seen == _resumed.Lines)
            {
                _skips = false;
                return false;
            }

            _seen++;
            _skips = _seen < _resumed.Lines;
            return true;
        }

        /// <summary>The timestamp to deliver: Loki keeps one of two equal lines with equal timestamps, so the second
        /// one is a nanosecond later.</summary>
        public long Unique(long timestamp)
        {
            var follows = timestamp >= _lastRaw && timestamp <= _lastGiven;
            _lastRaw = timestamp;
            return _lastGiven = follows ? _lastGiven + 1 : timestamp;
        }
    }
}
