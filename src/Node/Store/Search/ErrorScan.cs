using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Store.Search;

/// <summary>Joins the lines of consecutive pushes into entries, and passes on the errors that match a query. The filter
/// applies to the whole text of an entry. Not thread-safe.</summary>
/// <remarks>A <i>key</i> stands for the streams of one tenant that differ only in their level label.</remarks>
internal sealed class ErrorScan(
    LineQuery query, LabelSets labelSets, Action<ErrorEntry> visit, CancellationToken cancel)
{
    /// <summary>Streams whose labels are remembered, and sources whose entries are held. Beyond that, all entries end,
    /// which splits a trace only if it also spans two pushes.</summary>
    private const int SourcesMax = 10_000;

    private readonly FilterMatcher _matcher = new(query.Filter) { IgnoresLevel = true };
    private readonly int _levels = GetLevels(query.Filter);
    private readonly Dictionary<(string Tenant, string Labels), KnownStream?> _streams = [];
    private readonly Dictionary<ulong, Source> _sources = [];

    // By key, the sources that had an unfinished error at the end of a push.
    private readonly Dictionary<ulong, HashSet<Source>> _unfinished = [];

    // Pairs of a kind and an id for which all masks have been tried, which can be 300.
    private readonly HashSet<ulong> _unrelated = [];
    private List<Line>? _spareLines;

    /// <summary>Says of each line whether it is read; null: all are.</summary>
    public LinePredicate? IsCounted { get; init; }

    /// <summary>Called with a key and a timestamp before a push whose first line of that key may continue an earlier
    /// entry. It can pass a push that was skipped to <see cref="Walk"/>.</summary>
    public Action<ulong, long>? ReadEarlier { get; set; }

    public static ulong GetKey(string tenant, LabelSet stream) =>
        TableHash.Of(MemoryMarshal.AsBytes(tenant.AsSpan()), EntrySource.GetKey(stream));

    /// <summary>Whether entries of this level are errors for the query.</summary>
    public bool Wants(LineLevel level) => (_levels & (1 << (int)level)) != 0;

    /// <summary>Whether lines between these times can belong to an entry that begins in the query's range.</summary>
    public bool Overlaps(long oldest, long newest) => query.Overlaps(
        Math.Max(oldest, 0) - EntryWindows.ReachMax,
        Math.Min(newest, long.MaxValue - EntryWindows.ReachMax) + EntryWindows.ReachMax);

    /// <summary>Whether a line of this key and time could continue an error.</summary>
    public bool ExpectsMore(ulong key, long timestamp) =>
        _unfinished.TryGetValue(key, out var sources)
        && sources.Any(source => timestamp - source.Last <= EntryReader.PauseMax);

    /// <param name="body">A Snappy block of a <c>PushRequest</c>.</param>
    public void Read(ReadOnlySpan<byte> body, in LineOrigin origin)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length)) return;
        var request = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            if (SnappyDecoder.TryDecompress(body, request, out var written))
                Walk(request.AsSpan(0, written), origin, null);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(request);
        }
    }

    /// <param name="keys">Those to read; null reads all.</param>
    /// <returns>The keys that were read.</returns>
    public IEnumerable<ulong> Walk(ReadOnlySpan<byte> request, in LineOrigin origin, HashSet<ulong>? keys)
    {
        cancel.ThrowIfCancellationRequested();
        if (_sources.Count > SourcesMax) Complete();
        // ReadEarlier walks another push before this one.
        var lines = _spareLines ?? [];
        _spareLines = null;
        var streams = List(request, origin.Tenant, keys, lines);
        var touched = new List<Source>();
        Source? source = null;
        foreach (ref var line in CollectionsMarshal.AsSpan(lines))
        {
            var stream = streams[line.Stream];
            var metadata = request[line.Metadata];
            var id = metadata.IsEmpty ? stream.Key : stream.Key + EntrySource.GetKey(metadata);
            if (source?.Id != id) source = Enter(id, stream.Key, touched);
            // A routine line matters only if a line of another sort follows it, which may be its trace.
            if (metadata.IsEmpty && stream.Level is null && source!.Headers.TryMatch(request[line.Text]))
            {
                source.Deferred = line;
                continue;
            }

            if (source!.Deferred is { } deferred) Add(source, streams[deferred.Stream], origin, deferred, request);
            Add(source, stream, origin, line, request);
        }

        foreach (var one in touched)
        {
            if (one.Deferred is { } deferred) Add(one, streams[deferred.Stream], origin, deferred, request);
            Leave(one);
        }

        lines.Clear();
        _spareLines = lines;
        return streams.Select(stream => stream.Key);
    }

    /// <summary>Ends all entries.</summary>
    public void Complete()
    {
        foreach (var source in _sources.Values) End(source);
        _sources.Clear();
        _unfinished.Clear();
    }

    /// <summary>Errors, and also warnings if the filter asks for them and not for ordinary lines.</summary>
    private static int GetLevels(LogFilter filter)
    {
        var least = filter.Wants(LineLevel.Info) ? LineLevel.Error : LineLevel.Warn;
        return filter.Levels & (LogFilter.AllLevels << (int)least);
    }

    private List<KnownStream> List(ReadOnlySpan<byte> request, string tenant, HashSet<ulong>? keys, List<Line> lines)
    {
        var streams = new List<KnownStream>();
        var seen = new HashSet<ulong>();
        var isInterleaved = false;
        var isFirst = false;
        KnownStream? stream = null;
        var reader = new PushRequestReader(request);
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            if (token == PushToken.Stream)
            {
                stream = Find(tenant, reader.Labels);
                if (stream is not null && keys?.Contains(stream.Key) == false) stream = null;
                if (stream is null) continue;
                streams.Add(stream);
                isInterleaved |= !seen.Add(stream.Key);
                isFirst = true;
                continue;
            }

            var time = reader.Timestamp;
            if (stream is null || !Overlaps(time, time)
                || IsCounted?.Invoke(tenant, stream.Labels, time, reader.Line) == false) continue;
            if (isFirst && ReadEarlier is not null && !EntryJoiner.BeginsEntry(reader.Line))
                ReadEarlier(stream.Key, time);
            isFirst = false;
            var metadata = new MetadataReader(reader.EntryContent).Read() ? reader.EntryContent : default;
            lines.Add(new Line(
                time, index, streams.Count - 1, Locate(request, reader.Line), Locate(request, metadata)));
        }

        // A label that only the first line of a trace has puts its other lines into another stream.
        if (isInterleaved) lines.Sort((one, other) => (one.Time, one.Index).CompareTo((other.Time, other.Index)));
        return streams;
    }

    private KnownStream? Find(string tenant, ReadOnlySpan<byte> labels)
    {
        var text = Encoding.UTF8.GetString(labels);
        if (_streams.TryGetValue((tenant, text), out var known)) return known;
        if (_streams.Count >= SourcesMax) _streams.Clear();
        if (PushDecoder.ParseLabels(text, labelSets) is { } stream)
        {
            known = new KnownStream(
                ServiceName.AddTo(stream, labelSets), GetKey(tenant, stream), ServiceName.OfErrors(stream),
                LineLevels.OfStream(stream), query.Filter.Selects(stream));
        }

        return _streams[(tenant, text)] = known;
    }

    private Source Enter(ulong id, ulong key, List<Source> touched)
    {
        if (!_sources.TryGetValue(id, out var source)) source = _sources[id] = new Source(id, key);
        if (!source.IsTouched) touched.Add(source);
        source.IsTouched = true;
        return source;
    }

    private void Leave(Source source)
    {
        source.IsTouched = false;
        if (!_unfinished.TryGetValue(source.Key, out var sources)) sources = _unfinished[source.Key] = [];
        if (source.Held is not null && Wants(source.Entry.Level)) sources.Add(source);
        else sources.Remove(source);
    }

    private void Add(Source source, KnownStream stream, in LineOrigin origin, in Line line, ReadOnlySpan<byte> request)
    {
        var metadata = request[line.Metadata];
        var text = request[line.Text];
        source.Deferred = null;
        source.Reader.Read(line.Time, stream.Level, metadata, text);
        source.Last = line.Time;
        var level = source.Reader.EntryLevel;
        if (!source.Reader.Continues)
        {
            End(source);
            // A trace can still turn an entry below the level warn into an error.
            var mayBeWanted = Wants(level) || (source.Reader.IsOpen && level < LineLevel.Warn);
            if (!mayBeWanted || !stream.IsSelected || !query.Overlaps(line.Time, line.Time)) return;
            source.Held = stream;
            source.Entry.Begin(stream.Labels, origin, line.Index, line.Time, metadata, text);
        }
        else if (source.Held is not null) source.Entry.Continue(text);

        source.Entry.Level = level;
        if (!source.Reader.IsOpen) End(source);
    }

    private void End(Source source)
    {
        if (source.Held is not { } stream) return;
        source.Held = null;
        var entry = source.Entry;
        if (!Wants(entry.Level)) return;
        _matcher.Timestamp = entry.Timestamp;
        _matcher.Level = entry.Level;
        if (!_matcher.IsMatch(stream.Labels, entry.Metadata, entry.Text)) return;
        entry.Identity = ErrorFingerprint.Identify(entry.Text, entry.Metadata);
        var workload = entry.Metadata.IsEmpty ? null : ServiceName.FindWorkload(stream.Labels, entry.Metadata);
        entry.Service = workload ?? stream.Service;
        for (var i = 0; i < query.Filter.ExcludedKinds.Count; i++)
            if (HasId(entry, query.Filter.ExcludedKinds[i])) return;
        if (query.Filter.ErrorKind is not { } id || HasId(entry, id)) visit(entry);
    }

    private bool HasId(ErrorEntry entry, ulong id)
    {
        if (HasId(entry, entry.Service, id)) return true;
        var formerService = ServiceName.FindFormer(entry.Stream, entry.Metadata);
        return formerService is not null && HasId(entry, formerService, id);
    }

    private bool HasId(ErrorEntry entry, string service, ulong id)
    {
        var identity = entry.Identity;
        if (identity.HasId(service, id)) return true;
        var pair = ErrorKindId.Of(service, StableHash.Combine(identity.Kind, identity.Base) ^ id);
        if (_unrelated.Contains(pair)) return false;
        if (identity.HasMaskedId(service, id)) return true;
        var formerKind = ErrorFingerprint.GetFormerKind(entry.Text, entry.Metadata);
        if (ErrorKindId.Of(service, formerKind) == id) return true;
        if (_unrelated.Count < SourcesMax) _unrelated.Add(pair);
        return false;
    }

    private static Range Locate(ReadOnlySpan<byte> request, ReadOnlySpan<byte> part) =>
        request.Overlaps(part, out var start) ? start..(start + part.Length) : default;

    /// <param name="Labels">With the service.</param>
    private sealed record KnownStream(LabelSet Labels, ulong Key, string Service, LineLevel? Level, bool IsSelected);

    /// <param name="Stream">Its place among the streams that are read.</param>
    private readonly record struct Line(long Time, int Index, int Stream, Range Text, Range Metadata);

    /// <summary>Lines that can form entries: a key, divided by metadata such as stdout and stderr.</summary>
    private sealed class Source(ulong id, ulong key)
    {
        // A field, because reading changes it.
        public EntryReader Reader;

        public ulong Id => id;

        public ulong Key => key;

        public ErrorEntry Entry { get; } = new();

        public RoutineHeaders Headers { get; } = new();

        /// <summary>Its last line, if that is a routine line of the current push and has not been read.</summary>
        public Line? Deferred { get; set; }

        /// <summary>The stream of the entry; null if the current entry is not kept.</summary>
        public KnownStream? Held { get; set; }

        /// <summary>The time of its last line.</summary>
        public long Last { get; set; }

        /// <summary>It has a line in the current push.</summary>
        public bool IsTouched { get; set; }
    }
}
