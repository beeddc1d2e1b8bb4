using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Docker;

namespace Weir.Node.ContainerLogs;

/// <summary>Labels of a container's two streams; null: the rules drop that stream.</summary>
public sealed record TailLabels(LabelSet? Stdout, LabelSet? Stderr);

/// <summary>What became of lines since the last look.</summary>
public record struct LineCounts
{
    public int Entries;

    /// <summary>Dropped: nothing in them.</summary>
    public int Empty;

    /// <summary>Dropped: the relabelling rules drop their stream.</summary>
    public int Unwanted;

    /// <summary>Longer than <see cref="ContainerLines.LineBytesMax"/>: delivered in parts.</summary>
    public int Split;

    /// <summary>Without a timestamp: what the engine says about the log instead of what is in it.</summary>
    public int Unreadable;

    /// <summary>Read before, in the overlap of two connections.</summary>
    public int Skipped;
}

/// <summary>Makes entries of the bytes of a container's log, and knows where reading stands.</summary>
/// <remarks>Decides only; <see cref="LogReader"/> reads and sends. Not for use from two threads at once.</remarks>
public sealed class ContainerLines(ContainerPlace place) : IDisposable
{
    /// <summary>Longest line delivered whole: what Loki takes by default (max_line_size).</summary>
    public const int LineBytesMax = 256 * 1024;

    private const int BatchLinesMax = 4096;

    private long _resume = place.Resume;
    private long _finished = place.Finished;
    private LinePrefix _flushed = place.Flushed;
    private PodRun? _run = place.Run;
    private Stream _stdout = new(place.Stdout);
    private Stream _stderr = new(place.Stderr);
    private DockerLogReader? _reader;
    private bool _isTerminal;
    private LineCounts _counts;
    private string _complaint = "";

    /// <summary>Why this connection is of no more use; "" while it is.</summary>
    public string Fault => _reader?.Fault ?? "";

    /// <summary>Lines that were not known before came over this connection.</summary>
    public bool HasNew { get; private set; }

    /// <summary>Whether an empty line becomes an entry. A reload can change the answer.</summary>
    internal Func<bool> KeepsEmptyLines { get; init; } = () => false;

    /// <summary>The last fill has stopped before the end of the bytes.</summary>
    internal bool HasMore { get; private set; }

    internal int BufferedBytes => _reader?.BufferedBytes ?? 0;

    /// <summary>Where the next connection has to go on.</summary>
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

    /// <summary>The log ends inside a line. Only of a kubelet: engines hold a line back until it has ended.</summary>
    internal bool HasUnfinished => _reader is { HasUnfinished: true, Origin.Server: LogServer.Kubelet };

    /// <summary>A new connection: it brings lines from <see cref="ContainerPlace.Since"/> on, known ones
    /// first.</summary>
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

    /// <summary>Copies that line, unless all of it was delivered before.</summary>
    /// <returns>Empty: there is nothing to deliver.</returns>
    internal byte[] CopyUnfinished(out long timestamp)
    {
        timestamp = 0;
        var (line, stream) = (HasUnfinished ? _reader!.CopyUnfinished(out timestamp) : [], _stdout);
        return stream.IsKnown(timestamp) || line.Length <= GetFlushedBytes(timestamp) ? [] : line;
    }

    /// <summary>Adds that line as it is. If more of it comes later, the rest is a line of its own.</summary>
    internal void FlushUnfinished(LogBatch batch, TailLabels labels)
    {
        if (CopyUnfinished(out var timestamp) is not { Length: > 0 } line) return;
        var stream = _stdout; // a copy: the line is not passed yet
        for (var at = GetFlushedBytes(timestamp); at < line.Length; at += LineBytesMax)
        {
            var part = line.AsSpan(at, Math.Min(line.Length - at, LineBytesMax));
            Add(batch, labels.Stdout, stream.Unique(timestamp) + at, part, timestamp);
        }

        (_resume, _flushed) = (timestamp, new LinePrefix(timestamp, line.Length));
    }

    /// <summary>Free memory to read into; give back what was read by <see cref="Advance"/>.</summary>
    public Memory<byte> Reserve(int bytes = DockerLogReader.ReadBytes) => _reader!.Reserve(bytes)[..bytes];

    /// <param name="now">The server's clock is not further than this, in Unix nanoseconds.</param>
    public void Advance(int bytes, long now = long.MaxValue)
    {
        _reader!.Advance(bytes);
        _reader.Origin = _reader.Origin with { Now = now };
    }

    /// <summary>Gives back memory while nothing comes.</summary>
    public void Trim() => _reader!.Trim();

    /// <summary>Adds lines to the batch.</summary>
    /// <param name="ended">The connection has ended in order: what is unfinished is a line all the same.</param>
    /// <returns>False when the batch is full: there may be more.</returns>
    public bool Fill(LogBatch batch, TailLabels labels, bool ended) => Fill(batch, labels, ended, machine: null);

    /// <summary>Adds lines to the batch, up to one that is in doubt.</summary>
    /// <returns>False when the batch is full, or the machine has a doubt.</returns>
    internal bool Fill(LogBatch batch, TailLabels labels, bool ended, ReaderMachine? machine)
    {
        HasMore = false;
        while (batch.BytesUsed < LogBatch.ArenaDefault - LineBytesMax / 4 && batch.Count < BatchLinesMax)
        {
            if (_reader is null) return true;
            if (machine is { IsWatching: true } && machine.Examine(_reader.PeekTimestamp()) != Doubt.None) break;
            if (!(ended ? _reader.TryFlush(out var line) : _reader.TryRead(out line))) return true;
            Take(line, batch, labels, machine);
        }

        HasMore = true;
        return false;
    }

    /// <summary>The container's run that ended then has been read to its end.</summary>
    public void Finish(long finished) => _finished = finished;

    /// <summary>The counts so far; they begin again at zero.</summary>
    public LineCounts TakeCounts()
    {
        var counts = _counts;
        _counts = default;
        return counts;
    }

    /// <summary>What the engine last said instead of a line, "" for nothing; then it begins again with
    /// nothing.</summary>
    public string TakeComplaint()
    {
        var complaint = _complaint;
        _complaint = "";
        return complaint;
    }

    /// <summary>A kubelet ends a response with its error and no newline. "": there is none.</summary>
    internal string GetUnfinishedComplaint() => HasUnfinished ? ToComplaint(_reader!.GetUntimedRest()) : "";

    public void Dispose() => _reader?.Dispose();

    /// <summary>Changes the place, between two connections.</summary>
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
        // Known lines take part in it: what follows them gets the same timestamps as the first time.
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

    /// <summary>One stream over one connection.</summary>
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
        /// <remarks>
        /// Known lines come first, in the same order. They end with the line that the place names; or, where that is
        /// gone
        /// with a rotated file, before the first line that is later than all that was read.
        /// </remarks>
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
