using System.Buffers;
using System.Text;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Store;

/// <summary>An entry that a query let through.</summary>
/// <param name="Labels">The stream's, with what the stages made of them.</param>
internal sealed record FoundEntry(IReadOnlyDictionary<string, string> Labels, long Timestamp, string Line)
{
    /// <summary>As it was pushed, with its service.</summary>
    public LabelSet? Stream { get; init; }

    /// <summary>As it was pushed, with the level where it was asked for.</summary>
    public IReadOnlyList<Label> Metadata { get; init; } = [];

    /// <summary>What the query unwraps; NaN: no number.</summary>
    public double Number { get; init; } = double.NaN;
}

/// <summary>What a selector finds.</summary>
/// <param name="Pushes">Those that hold an entry of it.</param>
/// <param name="Bytes">Of lines.</param>
internal sealed record StoreStatistics(int Streams, long Pushes, long Bytes, long Entries);

/// <summary>Runs a log query over the pushes of the store, oldest push first.</summary>
internal sealed class StoreReader(LogStore store, LabelSets labelSets)
{
    /// <param name="from">Inclusive, ns since the epoch.</param>
    /// <param name="to">Exclusive.</param>
    /// <param name="found">Gets each entry, in no order of time.</param>
    /// <param name="detectsLevel">Give each line its level: that takes a look at all of it.</param>
    public void Read(
        string tenant, LogQuery query, long from, long to, Action<FoundEntry> found, CancellationToken cancel,
        bool detectsLevel = false)
    {
        var streams = StreamsOf(tenant, query.Selector);
        var wanted = streams.Select(stream => stream.Labels).ToHashSet();
        foreach (var push in store.Find(tenant, streams, from, to))
        {
            cancel.ThrowIfCancellationRequested();
            ReadPush(push.Body, query, wanted, from, to, found, detectsLevel);
        }
    }

    /// <summary>Counts what a selector finds in a time range. A push may hold more than that.</summary>
    public StoreStatistics Measure(string tenant, StreamSelector selector, long from, long to, CancellationToken cancel)
    {
        var streams = StreamsOf(tenant, selector);
        var wanted = streams.Select(stream => stream.Labels).ToHashSet();
        var (pushes, bytes, entries) = (0L, 0L, 0L);
        foreach (var push in store.Find(tenant, streams, from, to))
        {
            cancel.ThrowIfCancellationRequested();
            var (pushBytes, pushEntries) = MeasurePush(push.Body, wanted, from, to);
            if (pushEntries > 0) pushes++;
            bytes += pushBytes;
            entries += pushEntries;
        }

        return new StoreStatistics(streams.Count, pushes, bytes, entries);
    }

    /// <summary>Runs a log query over one push.</summary>
    /// <param name="wanted">The streams that the selector matches; null: it is asked.</param>
    public void ReadPush(
        ReadOnlySpan<byte> body, LogQuery query, HashSet<LabelSet>? wanted, long from, long to,
        Action<FoundEntry> found, bool detectsLevel = false)
    {
        var request = Unpack(body, out var written);
        try
        {
            Walk(request.AsSpan(0, written), query, wanted, from, to, found, detectsLevel);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(request);
        }
    }

    private List<StreamRow> StreamsOf(string tenant, StreamSelector selector) =>
        [.. store.Streams(tenant).Where(stream => selector.IsMatch(stream.Labels))];

    private (long Bytes, long Entries) MeasurePush(
        ReadOnlySpan<byte> body, HashSet<LabelSet> wanted, long from, long to)
    {
        var request = Unpack(body, out var written);
        try
        {
            var (bytes, entries, isWanted) = (0L, 0L, false);
            var reader = new PushRequestReader(request.AsSpan(0, written));
            for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
            {
                if (token == PushToken.Stream) isWanted = StreamOf(reader.Labels) is { } set && wanted.Contains(set);
                else if (isWanted && reader.Timestamp >= from && reader.Timestamp < to)
                    (bytes, entries) = (bytes + reader.Line.Length, entries + 1);
            }

            return (bytes, entries);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(request);
        }
    }

    /// <returns>A rented array; nothing is written of a body that is no Snappy block.</returns>
    private static byte[] Unpack(ReadOnlySpan<byte> body, out int written)
    {
        written = 0;
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length)) return [];
        var request = ArrayPool<byte>.Shared.Rent(length);
        if (!SnappyDecoder.TryDecompress(body, request, out written)) written = 0;
        return request;
    }

    private LabelSet? StreamOf(ReadOnlySpan<byte> labels) =>
        PushDecoder.ParseLabels(Encoding.UTF8.GetString(labels), labelSets) is { } stream
            ? ServiceName.AddTo(stream, labelSets) : null;

    private void Walk(
        ReadOnlySpan<byte> request, LogQuery query, HashSet<LabelSet>? wanted, long from, long to,
        Action<FoundEntry> found, bool detectsLevel)
    {
        var pipeline = new LogPipeline(query);
        var reader = new PushRequestReader(request);
        LabelSet? stream = null;
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Stream)
            {
                stream = StreamOf(reader.Labels);
                var isWanted = stream is not null && (wanted?.Contains(stream) ?? query.Selector.IsMatch(stream));
                if (!isWanted) stream = null;
                continue;
            }

            if (stream is null || reader.Timestamp < from || reader.Timestamp >= to) continue;
            var metadata = MetadataOf(reader.Metadata);
            if (detectsLevel && !metadata.Exists(label => label.Name == DetectedLevel.Name))
                metadata.Add(new Label(DetectedLevel.Name, DetectedLevel.Of(stream, metadata, reader.Line)));
            if (!pipeline.Run(stream, metadata, reader.Line)) continue;
            var labels = new Dictionary<string, string>(pipeline.Labels, StringComparer.Ordinal);
            found(new FoundEntry(labels, reader.Timestamp, Encoding.UTF8.GetString(pipeline.LineOf(reader.Line)))
            {
                Stream = stream, Metadata = metadata, Number = pipeline.Number,
            });
        }
    }

    private static List<Label> MetadataOf(MetadataReader metadata)
    {
        var labels = new List<Label>();
        while (metadata.Read())
            labels.Add(new Label(Encoding.UTF8.GetString(metadata.Name), Encoding.UTF8.GetString(metadata.Value)));
        return labels;
    }
}
