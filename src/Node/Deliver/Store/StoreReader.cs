using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.LogQl.Hints;

namespace Weir.Node.Deliver.Store;

/// <summary>An entry that matches a query.</summary>
/// <param name="Labels">The stream's labels, as modified by the query's stages.</param>
internal sealed record FoundEntry(IReadOnlyDictionary<string, string> Labels, long Timestamp, string Line)
{
    /// <summary>The stream's labels as they were pushed, plus its service.</summary>
    public LabelSet? Stream { get; init; }

    /// <summary>The structured metadata as it was pushed, plus the level if the query asked for it.</summary>
    public IReadOnlyList<Label> Metadata { get; init; } = [];

    /// <summary>The number that the query unwraps; NaN if there is none.</summary>
    public double Number { get; init; } = double.NaN;

    /// <summary>Id of the last push in its part of the store.</summary>
    public long Push { get; init; }

    /// <summary>The group of lines that this entry represents if they are only counted. The entry then has no
    /// text.</summary>
    public LineGroup? Group { get; init; }
}

/// <summary>The statistics of the entries that a selector matches.</summary>
/// <param name="Pushes">The number of parts that hold a matching entry.</param>
/// <param name="Bytes">The size of the matching lines.</param>
internal sealed record StoreStatistics(int Streams, long Pushes, long Bytes, long Entries);

/// <summary>Which entries a query of Loki's API reads.</summary>
/// <param name="From">The inclusive start, in ns since the epoch.</param>
/// <param name="To">The exclusive end.</param>
internal sealed record EntryQuery(LogQuery Lines, long From, long To)
{
    /// <summary>Whether each line gets its <c>detected_level</c>, which requires scanning the whole line.</summary>
    public bool DetectsLevel { get; init; }

    /// <summary>Tells whether all lines between two times would be counted in the same steps of the result. If so, the
    /// totals in a block's summary can be used instead of the lines. Null if every line is needed.</summary>
    public Func<long, long, bool>? CountsAlike { get; init; }

    /// <summary>The labels that the caller reads from <see cref="FoundEntry.Labels"/>; null for all.</summary>
    public IReadOnlyList<string>? WantedLabels { get; init; }

    /// <summary>Receives a warning if damaged lines are missing from the result.</summary>
    public Action<string>? Warn { get; init; }
}

/// <summary>Runs a log query over the parts of the store. It uses summaries to avoid decoding parts where
/// possible.</summary>
internal sealed class StoreReader(LogStore store, LabelSets labelSets)
{
    /// <param name="found">Receives each entry, in no particular order.</param>
    public void Read(string tenant, EntryQuery query, Action<FoundEntry> found, CancellationToken cancel) =>
        Read(tenant, query, null, found, cancel);

    /// <summary>Fills a selection. It starts at the newest or oldest end, as requested, and stops when no remaining
    /// part can improve the result.</summary>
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

    /// <summary>Counts what a selector finds in a time range.</summary>
    public StoreStatistics Measure(string tenant, StreamSelector selector, long from, long to, CancellationToken cancel)
    {
        var (pushes, last, bytes, entries) = (0L, 0L, 0L, 0L);
        // The count of streams also includes those without lines in the period, but only if the catalog has them in
        // memory. Grafana sends this request while a query is being typed, so no block is read to find more.
        var streams = store.Catalog.ListStreams().Rows
            .Where(stream => stream.Tenant == tenant && selector.IsMatch(stream.Labels))
            .Select(stream => stream.Labels.Hash).ToHashSet();
        Read(tenant, new EntryQuery(new LogQuery(selector, []), from, to) { CountsAlike = (_, _) => true }, entry =>
        {
            if (entry.Push != last) (pushes, last) = (pushes + 1, entry.Push);
            streams.Add(entry.Stream!.Hash);
            bytes += entry.Group?.Bytes ?? Encoding.UTF8.GetByteCount(entry.Line);
            entries += entry.Group?.Lines ?? 1;
        }, cancel);
        return new StoreStatistics(streams.Count, pushes, bytes, entries);
    }

    /// <summary>Runs a log query over a push as it arrives, whatever its timestamps.</summary>
    public void ReadPush(ReadOnlySpan<byte> body, EntryQuery query, Action<FoundEntry> found)
    {
        using var buffer = new PooledBytes();
        var request = PushDecoder.Unpack(body, buffer.Reserve(PushDecoder.UnpackedLength(body)));
        Walk(request, 0, query with { From = long.MinValue, To = long.MaxValue }, Begin(query, null, found), default);
    }

    private Reading Begin(EntryQuery query, LineSelection? selection, Action<FoundEntry> found) => new(
        new HintedPipeline(query.Lines, query.WantedLabels),
        query.DetectsLevel ? new MultilineEntries(labelSets) : null,
        new StreamCache<LabelSet?>(labelSets, pushed => Select(pushed, query.Lines.Selector)), selection, found);

    private void Read(
        string tenant, EntryQuery query, LineSelection? selection, Action<FoundEntry> found, CancellationToken cancel)
    {
        query = query with { From = Math.Max(query.From, store.GetKeptFrom()) };
        if (query.From >= query.To) return;
        using var parts = new PartSelection(store, tenant, query.From, query.To, new LogFilter { Query = query.Lines });
        var reading = Begin(query, selection, found);
        var isForward = selection?.IsForward != false;
        foreach (var part in selection is null ? parts.Parts : parts.ListNearestFirst(isForward))
        {
            cancel.ThrowIfCancellationRequested();
            if (selection?.Wants(isForward ? part.Oldest : part.Newest) == false) break;
            if (!parts.TryEnter(part) || TryCount(part, query, parts, reading)) continue;
            var request = parts.Read(part, query.From, query.To);
            var split = isForward ? query.From : PartSelection.SplitNewest(part, query.From, query.To);
            reading.Entries?.Reset();
            Walk(request, parts.Reader.LastPush, query with { From = split }, reading, cancel);
            if (split > query.From && selection!.Wants(split))
                Walk(request, parts.Reader.LastPush, query with { To = split }, reading, cancel);
        }

        if (parts.DescribeDamage(query.From, query.To) is { } damage) query.Warn?.Invoke(damage);
    }

    /// <returns>False when the lines of the part have to be read.</returns>
    private static bool TryCount(StorePart part, EntryQuery query, PartSelection parts, Reading reading)
    {
        if (query.Lines.ReadsLines || query.CountsAlike is null) return false;
        if (parts.Reader.ReadGroups(part) is not var (streams, groups)) return false;
        groups.RemoveAll(group =>
            group.Newest < query.From || group.Oldest >= query.To || !parts.Has(streams[group.Stream]));
        foreach (var group in groups)
        {
            if (group.HasMetadata || group.Oldest < query.From || group.Newest >= query.To) return false;
            if (!query.CountsAlike(group.Oldest, group.Newest)) return false;
        }

        var pipeline = reading.Pipeline;
        foreach (var group in groups)
        {
            var stream = streams[group.Stream].Labels;
            Label[] level = query.DetectsLevel ? [new(DetectedLevel.Name, LineLevels.NameOf(group.Level))] : [];
            if (!pipeline.Run(stream, level, [], [])) continue;
            reading.Found(new FoundEntry(pipeline.Labels.ToDictionary(StringComparer.Ordinal), group.Newest, "")
            {
                Stream = stream, Push = parts.Reader.LastPush, Group = group,
            });
        }

        return true;
    }

    private static void Walk(
        ReadOnlySpan<byte> request, long push, EntryQuery query, Reading reading, CancellationToken cancel)
    {
        var (pipeline, entries, streams, selection, found) = reading;
        LineFilter[] leading = [.. query.Lines.LeadingFilters];
        var reader = new PushRequestReader(request);
        LabelSet? stream = null;
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            cancel.ThrowIfCancellationRequested();
            if (token == PushToken.Stream)
            {
                stream = streams.Get(reader.Labels);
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
    private LabelSet? Select(LabelSet pushed, StreamSelector selector)
    {
        var stream = ServiceName.AddTo(pushed, labelSets);
        return selector.IsMatch(stream) ? stream : null;
    }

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

    /// <summary>The state that one query keeps from part to part.</summary>
    /// <param name="Entries">Null unless the query detects levels.</param>
    private sealed record Reading(
        HintedPipeline Pipeline, MultilineEntries? Entries, StreamCache<LabelSet?> Streams, LineSelection? Selection,
        Action<FoundEntry> Found);
}
