using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.LogQl.Hints;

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

    /// <summary>Id of the push that it came with.</summary>
    public long Push { get; init; }

    /// <summary>The lines that it stands for, when they are only counted; it has no text then.</summary>
    public LineGroup? Group { get; init; }
}

/// <summary>What a selector finds.</summary>
/// <param name="Pushes">Those that hold an entry of it.</param>
/// <param name="Bytes">Of lines.</param>
internal sealed record StoreStatistics(int Streams, long Pushes, long Bytes, long Entries);

/// <summary>Which entries a query of Loki's API reads.</summary>
/// <param name="From">Inclusive, ns since the epoch.</param>
/// <param name="To">Exclusive.</param>
internal sealed record EntryQuery(LogQuery Lines, long From, long To)
{
    /// <summary>Give each line its level: that takes a look at all of it.</summary>
    public bool DetectsLevel { get; init; }

    /// <summary>Whether all lines between two times count alike, so that groups can stand for them; null: each line is
    /// wanted.</summary>
    public Func<long, long, bool>? CountsAlike { get; init; }

    /// <summary>The labels that the caller reads of <see cref="FoundEntry.Labels"/>; null: all.</summary>
    public IReadOnlyList<string>? WantedLabels { get; init; }
}

/// <summary>Runs a log query over the pushes of the store. The index spares it those that it can.</summary>
internal sealed class StoreReader(LogStore store, LabelSets labelSets)
{
    /// <param name="found">Gets each entry, in no order of time.</param>
    public void Read(string tenant, EntryQuery query, Action<FoundEntry> found, CancellationToken cancel) =>
        Read(tenant, query, null, found, cancel);

    /// <summary>Begins at the end that is asked for, and stops when nothing nearer can come.</summary>
    public void Select(string tenant, EntryQuery query, LineSelection selection, CancellationToken cancel) =>
        Read(tenant, query, selection, selection.Add, cancel);

    /// <summary>Selects entries that are at least an interval (ns) apart, over all streams. Reads page by page, and
    /// skips the rest of an interval without reading it.</summary>
    public void SelectSpaced(
        string tenant, EntryQuery query, long interval, LineSelection selection, CancellationToken cancel)
    {
        LineSelection page;
        do
        {
            page = new LineSelection(selection.IsForward, selection.Limit);
            Select(tenant, query, page, cancel);
            foreach (var entry in page.Entries)
            {
                var time = entry.Timestamp;
                if (time < query.From || time >= query.To) continue;
                selection.Add(entry);
                query = selection.IsForward ? query with { From = time + Math.Min(interval, query.To - time) }
                    : query with { To = time - interval + 1 };
            }
        }
        while (page.IsFull && !selection.IsFull);
    }

    /// <summary>Counts what a selector finds in a time range. A push may hold more than that.</summary>
    public StoreStatistics Measure(string tenant, StreamSelector selector, long from, long to, CancellationToken cancel)
    {
        var (pushes, last, bytes, entries) = (0L, 0L, 0L, 0L);
        Read(tenant, new EntryQuery(new LogQuery(selector, []), from, to) { CountsAlike = (_, _) => true }, entry =>
        {
            if (entry.Push != last) (pushes, last) = (pushes + 1, entry.Push);
            bytes += entry.Group?.Bytes ?? Encoding.UTF8.GetByteCount(entry.Line);
            entries += entry.Group?.Lines ?? 1;
        }, cancel);
        return new StoreStatistics(
            store.Streams(tenant).Count(stream => selector.IsMatch(stream.Labels)), pushes, bytes, entries);
    }

    /// <summary>Runs a log query over a push as it arrives, whatever its timestamps.</summary>
    public void ReadPush(ReadOnlySpan<byte> body, EntryQuery query, Action<FoundEntry> found)
    {
        using var request = StoredRequest.Unpack(body);
        var pipeline = new HintedPipeline(query.Lines, query.WantedLabels);
        Walk(request.Bytes, 0, query with { From = long.MinValue, To = long.MaxValue }, pipeline, null, found, default);
    }

    private void Read(
        string tenant, EntryQuery query, LineSelection? selection, Action<FoundEntry> found, CancellationToken cancel)
    {
        var streams = store.Streams(tenant).Where(stream => query.Lines.Selector.IsMatch(stream.Labels))
            .ToDictionary(stream => stream.Id);
        var pipeline = new HintedPipeline(query.Lines, query.WantedLabels);
        var required = RequiredTexts.Of(query.Lines);
        var pushes = store.List(tenant, streams.Values, query.From, query.To);
        var wanted = selection is null ? pushes
            : selection.IsForward ? pushes.OrderBy(push => push.Oldest).TakeWhile(push => selection.Wants(push.Oldest))
            : Enumerable.Reverse(pushes).TakeWhile(push => selection.Wants(push.Newest));
        foreach (var (push, request) in store.Decode(wanted.Where(HasToBeRead), required))
            Walk(request.Bytes, push.Id, query, pipeline, selection, found, cancel);

        bool HasToBeRead(StoredPush push)
        {
            cancel.ThrowIfCancellationRequested();
            return !TryCount(push, query, pipeline, streams, found)
                && !(required.HasWords && store.Index.Find(push) is { } summary && !required.MayBeIn(summary));
        }
    }

    /// <returns>False when the lines of the push have to be read.</returns>
    private bool TryCount(
        StoredPush push, EntryQuery query, HintedPipeline pipeline, Dictionary<long, StreamRow> streams,
        Action<FoundEntry> found)
    {
        if (query.Lines.ReadsLines || push.Oldest < query.From || push.Newest >= query.To
            || query.CountsAlike?.Invoke(push.Oldest, push.Newest) != true
            || store.Index.Find(push) is not { Groups.Length: > 0, HasMetadata: false } summary) return false;
        foreach (var group in summary.Groups)
        {
            Label[] level = query.DetectsLevel ? [new(DetectedLevel.Name, LineLevels.NameOf(group.Level))] : [];
            if (!streams.TryGetValue(group.Stream, out var stream) || !pipeline.Run(stream.Labels, level, [], []))
                continue;
            found(new FoundEntry(pipeline.Labels.ToDictionary(StringComparer.Ordinal), push.Newest, "")
            {
                Stream = stream.Labels, Push = push.Id, Group = group,
            });
        }

        return true;
    }

    private void Walk(
        ReadOnlySpan<byte> request, long push, EntryQuery query, HintedPipeline pipeline, LineSelection? selection,
        Action<FoundEntry> found, CancellationToken cancel)
    {
        LineFilter[] leading = [.. query.Lines.LeadingFilters];
        var reader = new PushRequestReader(request);
        LabelSet? stream = null;
        var entries = query.DetectsLevel ? new PushEntries(labelSets) : null;
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            cancel.ThrowIfCancellationRequested();
            if (token == PushToken.Stream)
            {
                stream = Select(reader.Labels, query.Lines.Selector);
                continue;
            }

            var time = pipeline.Timestamp = reader.Timestamp;
            if (stream is null || time < query.From || time >= query.To || selection?.Wants(time) == false
                || !AreMatch(leading, reader.Line)) continue;
            var metadata = entries is null ? null : MetadataOf(reader.Metadata);
            if (entries is not null && !metadata!.Exists(label => label.Name == DetectedLevel.Name))
            {
                var level = entries.GetLevel(request, index, DetectedLevel.FindStated(stream, metadata), reader);
                metadata.Add(new Label(DetectedLevel.Name, LineLevels.NameOf(level)));
            }

            var undecoded = metadata is null ? reader.EntryContent : default;
            if (!pipeline.Run(stream, CollectionsMarshal.AsSpan(metadata), undecoded, reader.Line)) continue;
            metadata ??= MetadataOf(reader.Metadata);
            var labels = pipeline.Labels.ToDictionary(StringComparer.Ordinal);
            found(new FoundEntry(labels, time, Encoding.UTF8.GetString(pipeline.LineOf(reader.Line)))
            {
                Stream = stream, Metadata = metadata, Number = pipeline.Number, Push = push,
            });
        }
    }

    /// <returns>Null when the selector does not match.</returns>
    private LabelSet? Select(ReadOnlySpan<byte> text, StreamSelector selector) =>
        PushDecoder.ParseLabels(Encoding.UTF8.GetString(text), labelSets) is { } pushed
        && ServiceName.AddTo(pushed, labelSets) is var stream && selector.IsMatch(stream) ? stream : null;

    private static bool AreMatch(LineFilter[] filters, ReadOnlySpan<byte> line)
    {
        foreach (var filter in filters)
            if (!filter.IsMatch(line)) return false;
        return true;
    }

    private static List<Label> MetadataOf(MetadataReader metadata)
    {
        var labels = new List<Label>();
        while (metadata.Read())
        {
            // Loki stores trace.id as trace_id, the only spelling that LogQL can filter on.
            labels.Add(new Label(
                LineFields.NameOf(Encoding.UTF8.GetString(metadata.Name)), Encoding.UTF8.GetString(metadata.Value)));
        }

        return labels;
    }
}
