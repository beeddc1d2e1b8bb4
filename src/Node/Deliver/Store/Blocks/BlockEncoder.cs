using System.Text;
using Weir.Protocol.Loki;
using Weir.Protocol.Protobuf;

namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>Encodes the lines of pushes as a block, grouped by stream and stored in columns. It can be reused. Not
/// thread-safe.</summary>
/// <remarks>Query results order lines with the same timestamp by their arrival, even across streams, and grouping by
/// stream alone would lose that order. A block therefore lists its lines in rounds, each of which visits the streams in
/// order. For example, if a line of stream 2 arrived before a line of stream 1 with the same timestamp, the line of
/// stream 1 goes into the next round. Without such ties, there is only one round.</remarks>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class BlockEncoder
{
    private readonly OrderedDictionary<string, Columns> _streams = new(StringComparer.Ordinal);

    // For each timestamp, the run (lines of one stream that are listed together) with the line that arrived last.
    private readonly Dictionary<long, Run> _instants = [];
    private readonly List<Run> _runs = [];
    private readonly List<long> _times = [];

    /// <summary>Writes the sections <see cref="Section.Labels"/> and <see cref="Section.Lines"/>.</summary>
    /// <param name="keptFrom">Lines older than this time are omitted, in ns since the epoch.</param>
    /// <returns>Null if there is no line.</returns>
    public (long Oldest, long Newest)? Encode(
        ReadOnlySpan<byte> request, long keptFrom, PooledBytes labels, PooledBytes lines)
    {
        try
        {
            var reader = new PushRequestReader(request);
            for (var token = reader.Read(); token == PushToken.Stream;)
            {
                Columns? stream = null;
                for (token = reader.Read(); token == PushToken.Entry; token = reader.Read())
                {
                    if (reader.Timestamp < keptFrom) continue;
                    stream ??= GetColumns(Encoding.UTF8.GetString(reader.Labels));
                    stream.Add(request, reader);
                    _times.Add(reader.Timestamp);
                }

                if (stream is not null) AddToRun(stream);
            }

            Write(request, labels, lines);
            return _instants.Count == 0 ? null : (_instants.Keys.Min(), _instants.Keys.Max());
        }
        finally
        {
            foreach (var stream in _streams.Values) stream.Dispose();
            _streams.Clear();
            _instants.Clear();
            _runs.Clear();
            _times.Clear();
        }
    }

    private Columns GetColumns(string labels)
    {
        if (!_streams.TryGetValue(labels, out var stream)) _streams[labels] = stream = new Columns(_streams.Count);
        return stream;
    }

    private void AddToRun(Columns stream)
    {
        var round = stream.LastRun?.Round ?? 0;
        foreach (var time in _times)
        {
            if (_instants.TryGetValue(time, out var earlier))
                round = Math.Max(round, earlier.Stream > stream.Index ? earlier.Round + 1 : earlier.Round);
        }

        if (stream.LastRun is null || stream.LastRun.Round != round)
        {
            stream.LastRun = new Run(round, stream.Index);
            _runs.Add(stream.LastRun);
        }

        stream.LastRun.Lines += _times.Count;
        foreach (var time in _times) _instants[time] = stream.LastRun;
        _times.Clear();
    }

    private void Write(ReadOnlySpan<byte> request, PooledBytes labels, PooledBytes lines)
    {
        foreach (var (text, stream) in _streams)
        {
            labels.WriteText(text);
            labels.WriteNumber(stream.Times.Length + stream.Metadata.Length + stream.TextBytes);
            labels.WriteNumber(stream.Oldest);
        }

        foreach (var stream in _streams.Values) lines.WriteBytes(stream.Times.Span);
        foreach (var stream in _streams.Values) lines.WriteBytes(stream.Lengths.Span);
        foreach (var stream in _streams.Values) lines.WriteBytes(stream.Metadata.Span);
        foreach (var stream in _streams.Values) stream.WriteTexts(request, lines);
        foreach (var run in _runs.OrderBy(run => run.Round).ThenBy(run => run.Stream))
        {
            lines.WriteNumber(run.Stream);
            lines.WriteNumber(run.Lines);
        }
    }

    /// <summary>Consecutive lines of one stream in the block's order. Runs are listed by round, and within a round by
    /// stream.</summary>
    private sealed record Run(int Round, int Stream)
    {
        public int Lines { get; set; }
    }

    private sealed class Columns(int index) : IDisposable
    {
        // The positions of the lines' texts in the request. They are most of a block, so they are not copied until it
        // is written.
        private readonly List<Range> _texts = [];
        private long _time;

        public int Index => index;

        public long Oldest { get; private set; } = long.MaxValue;

        public Run? LastRun { get; set; }

        public PooledBytes Times { get; } = new();

        public PooledBytes Lengths { get; } = new();

        public PooledBytes Metadata { get; } = new();

        public int TextBytes { get; private set; }

        public void Add(ReadOnlySpan<byte> request, in PushRequestReader entry)
        {
            Times.WriteSigned(unchecked(entry.Timestamp - _time));
            _time = entry.Timestamp;
            Oldest = Math.Min(Oldest, _time);
            if (request.Overlaps(entry.Line, out var start)) _texts.Add(start..(start + entry.Line.Length));
            TextBytes += entry.Line.Length;
            var before = Metadata.Length;
            for (var fields = new FieldReader(entry.EntryContent); fields.TryRead();)
            {
                if (fields.Field != PushFields.Metadata) continue;
                var room = Metadata.Reserve(FieldWriter.Bytes(fields.Bytes.Length));
                Metadata.Advance(FieldWriter.Write(room, PushFields.Metadata, fields.Bytes));
            }

            Lengths.WriteNumber(entry.Line.Length);
            Lengths.WriteNumber(Metadata.Length - before);
        }

        public void WriteTexts(ReadOnlySpan<byte> request, PooledBytes lines)
        {
            lines.WriteNumber(TextBytes);
            foreach (var text in _texts) lines.Append(request[text]);
        }

        public void Dispose()
        {
            Times.Dispose();
            Lengths.Dispose();
            Metadata.Dispose();
        }
    }
}
