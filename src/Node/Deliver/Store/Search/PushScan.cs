using System.Text;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Reads pushes line by line for one query. Not thread-safe.</summary>
internal sealed class PushScan(LineQuery query, LabelSets labelSets, CancellationToken cancel)
{
    /// <summary>The limit on streams whose selection is cached.</summary>
    private const int KnownMax = 10_000;

    /// <summary>The limit on metadata fields and extracted labels that are shown with a line.</summary>
    private const int FieldsMax = 200;

    private readonly FilterMatcher _matcher = new(query.Filter) { IgnoresLevel = true };
    private readonly MultilineEntries _entries = new(labelSets);
    private readonly bool _usesEntryLevels = query.UsesEntryLevels;
    private readonly Dictionary<string, LabelSet?> _known = new(StringComparer.Ordinal);

    /// <summary>Decides for each matching line whether it is counted. Null counts all.</summary>
    public Func<LabelSet, long, ReadOnlySpan<byte>, bool>? IsCounted { get; init; }

    /// <summary>Neighbouring lines older than this time have expired, in ns since the epoch.</summary>
    public long KeptFrom { get; init; } = long.MinValue;

    /// <summary>Gets each line that matches.</summary>
    public LineVisitor? Visit { get; init; }

    /// <param name="body">A Snappy block of a <c>PushRequest</c>.</param>
    public void Find(ReadOnlySpan<byte> body, in LineOrigin origin, NearestLines lines) =>
        Read(body, origin, lines, null);

    /// <inheritdoc cref="Find"/>
    public void Count(ReadOnlySpan<byte> body, LineCounts counts) => Read(body, default, null, counts);

    /// <inheritdoc cref="Find"/>
    public void Read(ReadOnlySpan<byte> body) => Read(body, default, null, null);

    private void Read(ReadOnlySpan<byte> body, in LineOrigin origin, NearestLines? lines, LineCounts? counts)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length)) return;
        var request = BufferPool.Rent(length);
        try
        {
            if (SnappyDecoder.TryDecompress(body, request, out var written))
                Walk(request.AsSpan(0, written), origin, lines, counts);
        }
        finally
        {
            BufferPool.Return(request);
        }
    }

    /// <summary>Finds or counts the lines of a request that is already decompressed.</summary>
    public void Walk(ReadOnlySpan<byte> request, in LineOrigin origin, NearestLines? lines, LineCounts? counts)
    {
        _entries.Reset();
        if (query.Neighbours is { } neighbours) FindNeighbours(request, origin, neighbours, lines!);
        else FindMatches(request, origin, lines, counts, query.From, query.To);
    }

    /// <summary>Finds the matching lines at or after the time <paramref name="split"/> first. It searches the earlier
    /// lines only if the result can still use them.</summary>
    public void FindNewest(ReadOnlySpan<byte> request, in LineOrigin origin, NearestLines lines, long split)
    {
        _entries.Reset();
        FindMatches(request, origin, lines, null, split, query.To);
        if (lines.Wants(split, split)) FindMatches(request, origin, lines, null, query.From, Math.Min(split, query.To));
    }

    private void FindMatches(
        ReadOnlySpan<byte> request, in LineOrigin origin, NearestLines? lines, LineCounts? counts, long from, long to)
    {
        var reader = new PushRequestReader(request);
        LabelSet? stream = null;
        LineLevel? ofStream = null;
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            cancel.ThrowIfCancellationRequested();
            if (token == PushToken.Stream)
            {
                stream = Select(reader.Labels);
                ofStream = stream is null ? null : LineLevels.OfStream(stream);
                continue;
            }

            var time = _matcher.Timestamp = reader.Timestamp;
            if (stream is null || time < from || time >= to || lines?.Wants(time, time) == false) continue;
            _matcher.Level = query.Filter.DetectsLevel ? _entries.GetLevel(request, index, ofStream, reader) : null;
            if (!_matcher.IsMatch(stream, reader.EntryContent, reader.Line)) continue;
            var level = _matcher.Level ?? _entries.GetLevel(request, index, ofStream, reader);
            if (!(query.Filter.Wants(level) || (_usesEntryLevels && MayHaveWantedLevel(request, index, reader.Line)))
                || IsCounted?.Invoke(stream, time, reader.Line) == false) continue;
            Visit?.Invoke(stream, time, level, reader.EntryContent, reader.Line);
            counts?.Add(stream, level, time, pod: PodLabels.GetPod(reader.EntryContent));
            if (counts is not null && _entries.CheckTraceLine(request, index, level, reader.Line))
                counts.TraceLines[counts.BucketOf(time)]++;
            lines?.Add(CreateLine(time, stream, _matcher.TextOf(reader.Line), level, origin, index, reader.Metadata));
        }
    }

    /// <summary>Whether a line's multi-line entry may have a level that the filter selects. The message before a stack
    /// trace may be missing from this push, if it was sent earlier or in the stream of another level. The result is
    /// then true, and the requester, which joins the lines into entries, decides.</summary>
    private bool MayHaveWantedLevel(ReadOnlySpan<byte> request, int index, ReadOnlySpan<byte> text)
    {
        if (EntryReader.IsWholeEntry(text)) return false;
        var line = _entries.GetLine(request, index);
        return query.Filter.Wants(line.EntryLevel) || EntryReader.MayContinueError(request[line.FirstText]);
    }

    private void FindNeighbours(ReadOnlySpan<byte> request, LineOrigin origin, Neighbours wanted, NearestLines lines)
    {
        cancel.ThrowIfCancellationRequested();
        wanted.Read(request, _entries.GetLines(request), origin.Tenant, Create, lines);

        FoundLine? Create(ReadOnlySpan<byte> bytes, PushLine line) =>
            line.Timestamp < KeptFrom || !query.Filter.Selects(line.Stream) ? null : CreateLine(
                line.Timestamp, ServiceName.AddTo(line.Stream, labelSets), bytes[line.Text], line.Level, origin,
                line.Index, new MetadataReader(bytes[line.Content]));
    }

    private FoundLine CreateLine(
        long time, LabelSet stream, ReadOnlySpan<byte> text, LineLevel level, in LineOrigin origin, int index,
        MetadataReader metadata)
    {
        var kept = text[..Math.Min(text.Length, NearestLines.LineBytesMax)];
        return new FoundLine(time, stream, Encoding.UTF8.GetString(kept), level, origin, index)
        {
            Fields = FieldsOf(stream, metadata), CutBytes = text.Length - kept.Length,
        };
    }

    /// <returns>The stream's labels with its service; null if the filter does not select the stream.</returns>
    private LabelSet? Select(ReadOnlySpan<byte> labels)
    {
        var text = Encoding.UTF8.GetString(labels);
        if (_known.TryGetValue(text, out var known)) return known;
        _known.MakeRoom(KnownMax);
        return _known[text] = PushDecoder.ParseLabels(text, labelSets) is { } stream && query.Filter.Selects(stream)
            ? ServiceName.AddTo(stream, labelSets) : null;
    }

    private List<Label> FieldsOf(LabelSet stream, MetadataReader metadata)
    {
        if (_matcher.Labels is { } labels)
        {
            return [.. labels.Where(label => !stream.TryGet(label.Key, out var own) || own != label.Value)
                .Take(FieldsMax).Select(label => new Label(label.Key, label.Value))];
        }

        var fields = new List<Label>();
        while (fields.Count < FieldsMax && metadata.Read())
            fields.Add(new Label(Encoding.UTF8.GetString(metadata.Name), Encoding.UTF8.GetString(metadata.Value)));
        return fields;
    }
}
