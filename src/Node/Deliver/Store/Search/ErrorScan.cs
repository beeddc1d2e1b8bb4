using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Joins the lines of consecutive pushes into entries, and passes on the errors that match a query. The filter
/// applies to the whole text of an entry. Not thread-safe.</summary>
/// <remarks>A <i>key</i> stands for the streams of one tenant that differ only in their level label.</remarks>
internal sealed class ErrorScan(
    LineQuery query, LabelSets labelSets, Action<ErrorEntry> visit, CancellationToken cancel)
{
    /// <summary>The limit on sources whose current entry is tracked. If it is exceeded, all entries are ended before
    /// the next push is read. That splits only the stack traces that continue in that push.</summary>
    private const int SourcesMax = 10_000;

    /// <summary>The limit on recurring streams whose labels are cached. Further ones are parsed each time, because
    /// replacing entries would leave garbage in the oldest generation of the heap.</summary>
    private const int StreamsMax = 10_000;

    private readonly FilterMatcher _matcher = new(query.Filter) { IgnoresLevel = true };
    private readonly int _levels = GetLevels(query.Filter);
    private readonly Dictionary<(string Tenant, string Labels), KnownStream?> _streams = [];
    private readonly HashSet<ulong> _seenLabels = [];
    private readonly Dictionary<ulong, Source> _sources = [];

    // Caches the pairs of an error's kind and a requested id that do not match, because each comparison can try 300
    // ways of masking the error's words.
    private readonly HashSet<ulong> _unrelated = [];
    private readonly List<Line> _lines = [];

    /// <summary>Decides for each line whether it is read. Null reads all lines.</summary>
    public LinePredicate? IsCounted { get; init; }

    /// <summary>If true, the next lines can continue an entry, but entries that begin in them are not passed
    /// on.</summary>
    public bool IsContext { get; set; }

    /// <summary>Whether entries of this level are errors for the query.</summary>
    public bool Wants(LineLevel level) => (_levels & (1 << (int)level)) != 0;

    /// <summary>Whether lines between these times can belong to an entry that begins in the query's range.</summary>
    public bool Overlaps(long oldest, long newest) => query.Overlaps(
        Math.Max(oldest, 0) - EntryWindows.ReachMax,
        Math.Min(newest, long.MaxValue - EntryWindows.ReachMax) + EntryWindows.ReachMax);

    /// <param name="body">A Snappy block of a <c>PushRequest</c>.</param>
    public void Read(ReadOnlySpan<byte> body, in LineOrigin origin)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length)) return;
        var request = BufferPool.Rent(length);
        try
        {
            if (SnappyDecoder.TryDecompress(body, request, out var written))
                Walk(request.AsSpan(0, written), origin, null);
        }
        finally
        {
            BufferPool.Return(request);
        }
    }

    /// <param name="keys">The <see cref="EntrySource"/> keys of the streams to read; null reads all.</param>
    /// <param name="followsGap">Lines were left out before these, and each source begins with a new entry.</param>
    public void Walk(ReadOnlySpan<byte> request, in LineOrigin origin, HashSet<ulong>? keys, bool followsGap = false)
    {
        cancel.ThrowIfCancellationRequested();
        if (_sources.Count > SourcesMax) Complete();
        _lines.Clear();
        var streams = List(request, origin.Tenant, keys, _lines);
        var touched = new List<Source>();
        Source? source = null;
        foreach (ref var line in CollectionsMarshal.AsSpan(_lines))
        {
            var stream = streams[line.Stream];
            var metadata = request[line.Metadata];
            var id = metadata.IsEmpty ? stream.Key : stream.Key + EntrySource.GetKey(metadata);
            if (source?.Id != id) source = Enter(id, touched, followsGap);
            // Defer a line that begins like the source's routine lines, such as `2026-01-31 08:00:00 INFO`. It matters
            // only if a different kind of line follows, which may be its stack trace.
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
            one.IsTouched = false;
        }
    }

    public bool MatchesTerms(ErrorEntry entry)
    {
        _matcher.Timestamp = entry.Timestamp;
        _matcher.Level = entry.Level;
        return query.IgnoresText || _matcher.IsMatch(entry.Stream, entry.Metadata, entry.Text);
    }

    public bool MatchesKind(ErrorEntry entry)
    {
        for (var i = 0; i < query.Filter.ExcludedKinds.Count; i++)
            if (HasId(entry, query.Filter.ExcludedKinds[i])) return false;
        return query.Filter.ErrorKind is not { } id || HasId(entry, id);
    }

    /// <summary>Ends all entries.</summary>
    public void Complete()
    {
        foreach (var source in _sources.Values) End(source);
        _sources.Clear();
    }

    /// <summary>Returns the levels to report: errors, and also warnings if the filter selects them but not info
    /// lines.</summary>
    private static int GetLevels(LogFilter filter)
    {
        var least = filter.Wants(LineLevel.Info) ? LineLevel.Error : LineLevel.Warn;
        return filter.Levels & (LogFilter.AllLevels << (int)least);
    }

    private List<KnownStream> List(ReadOnlySpan<byte> request, string tenant, HashSet<ulong>? keys, List<Line> lines)
    {
        var streams = new List<KnownStream>();
        var firstOfKey = new Dictionary<ulong, KnownStream>();
        var interleaved = new HashSet<ulong>();
        KnownStream? stream = null;
        LabelSets? transient = null;
        var reader = new PushRequestReader(request);
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            if (token == PushToken.Stream)
            {
                stream = Find(tenant, reader.Labels, ref transient);
                if (stream is not null && keys?.Contains(stream.SourceKey) == false) stream = null;
                if (stream is null) continue;
                streams.Add(stream);
                firstOfKey.TryAdd(stream.Key, stream);
                if (!firstOfKey[stream.Key].Labels.Equals(stream.Labels)) interleaved.Add(stream.Key);
                continue;
            }

            var time = reader.Timestamp;
            if (stream is null || !Overlaps(time, time)
                || IsCounted?.Invoke(tenant, stream.Labels, time, reader.Line) == false) continue;
            var metadata = new MetadataReader(reader.EntryContent).Read() ? reader.EntryContent : default;
            lines.Add(new Line(
                time, index, streams.Count - 1, Locate(request, reader.Line), Locate(request, metadata)));
        }

        // Sort the lines by time if one source has several streams. That happens if only the first line of a stack
        // trace has a level label.
        if (interleaved.Count == 0) return streams;
        var isInterleaved = streams.ConvertAll(known => interleaved.Contains(known.Key));
        lines.Sort((one, other) => GetRank(one).CompareTo(GetRank(other)));
        return streams;

        (long, int) GetRank(Line line) => (isInterleaved[line.Stream] ? line.Time : 0, line.Index);
    }

    /// <param name="transient">The table for streams that are not cached, because the shared table would keep an entry
    /// for each.</param>
    private KnownStream? Find(string tenant, ReadOnlySpan<byte> labels, ref LabelSets? transient)
    {
        var text = Encoding.UTF8.GetString(labels);
        if (_streams.TryGetValue((tenant, text), out var known)) return known;
        if (_seenLabels.Count >= StreamsMax) _seenLabels.Clear();
        var isRecurring = !_seenLabels.Add(TableHash.Of(labels, 0));
        var remembers = isRecurring && _streams.Count < StreamsMax;
        var sets = remembers ? labelSets : transient ??= new LabelSets();
        if (PushDecoder.ParseLabels(text, sets) is { } stream)
        {
            var sourceKey = EntrySource.GetKey(stream);
            var key = TableHash.Of(MemoryMarshal.AsBytes(tenant.AsSpan()), sourceKey);
            known = new KnownStream(
                ServiceName.AddTo(stream, sets), sourceKey, key, ServiceName.OfErrors(stream),
                LineLevels.OfStream(stream), query.Filter.Selects(stream));
        }

        if (remembers) _streams[(tenant, text)] = known;
        return known;
    }

    private Source Enter(ulong id, List<Source> touched, bool followsGap)
    {
        if (!_sources.TryGetValue(id, out var source)) source = _sources[id] = new Source(id);
        if (source.IsTouched) return source;
        touched.Add(source);
        source.IsTouched = true;
        if (followsGap) source.Reader = default;
        return source;
    }

    private void Add(Source source, KnownStream stream, in LineOrigin origin, in Line line, ReadOnlySpan<byte> request)
    {
        var metadata = request[line.Metadata];
        var text = request[line.Text];
        source.Deferred = null;
        source.Reader.Read(line.Time, stream.Level, metadata, text);
        var level = source.Reader.EntryLevel;
        if (!source.Reader.Continues)
        {
            End(source);
            // Also keep an unfinished entry whose level is below warn, because a stack trace that follows can still
            // turn it into an error.
            var mayBeWanted = Wants(level) || (source.Reader.IsOpen && level < LineLevel.Warn);
            if (IsContext || !mayBeWanted || !stream.IsSelected || !query.Overlaps(line.Time, line.Time)) return;
            source.Held = stream;
            source.Entry.Begin(stream.Labels, origin, line.Index, line.Time, metadata, text);
        }
        else if (source.Held is not null) source.Entry.Continue(text);

        if (source.Held is not null) source.Entry.Level = level;
        if (!source.Reader.IsOpen) End(source);
    }

    private void End(Source source)
    {
        if (source.Held is not { } stream) return;
        source.Held = null;
        var entry = source.Entry;
        if (!Wants(entry.Level) || !MatchesTerms(entry)) return;
        entry.Identity = ErrorFingerprint.Identify(entry.Text, entry.Metadata);
        var workload = entry.Metadata.IsEmpty ? null : ServiceName.FindWorkload(stream.Labels, entry.Metadata);
        entry.Service = workload ?? stream.Service;
        if (MatchesKind(entry)) visit(entry);
    }

    private bool HasId(ErrorEntry entry, ulong id)
    {
        if (HasId(entry, entry.Service, id)) return true;
        var formerService = ServiceName.FindFormer(entry.Stream, entry.Metadata);
        if (formerService is not null && HasId(entry, formerService, id)) return true;
        var formerWorkload = ServiceName.FindFormerWorkload(entry.Stream, entry.Metadata);
        return formerWorkload is not null && HasId(entry, formerWorkload, id);
    }

    private bool HasId(ErrorEntry entry, string service, ulong id)
    {
        var identity = entry.Identity;
        if (identity.HasId(service, id)) return true;
        var pair = ErrorKindId.Of(service, StableHash.Combine(identity.Kind, identity.Base) ^ id);
        if (_unrelated.Contains(pair)) return false;
        if (identity.HasMaskedId(service, id)) return true;
        if (ErrorKindId.Of(service, entry.GetFormerKind()) == id) return true;
        if (_unrelated.Count < SourcesMax) _unrelated.Add(pair);
        return false;
    }

    private static Range Locate(ReadOnlySpan<byte> request, ReadOnlySpan<byte> part) =>
        request.Overlaps(part, out var start) ? start..(start + part.Length) : default;

    /// <param name="Labels">The labels, including the service.</param>
    private sealed record KnownStream(
        LabelSet Labels, ulong SourceKey, ulong Key, string Service, LineLevel? Level, bool IsSelected);

    /// <param name="Stream">The stream's index among the streams that are read.</param>
    private readonly record struct Line(long Time, int Index, int Stream, Range Text, Range Metadata);

    /// <summary>The state for a group of lines that can form entries together. They have the same tenant, the same
    /// labels except for the level, and the same value of metadata that separates outputs, such as stdout and
    /// stderr.</summary>
    private sealed class Source(ulong id)
    {
        // This is a field because the reader is a mutable struct.
        public EntryReader Reader;

        public ulong Id => id;

        /// <summary>The current entry. It is created on demand, because most sources never have an error.</summary>
        public ErrorEntry Entry => field ??= new();

        public RoutineHeaders Headers { get; } = new();

        /// <summary>The source's last line, if it is a routine line of the current push that has not been
        /// processed.</summary>
        public Line? Deferred { get; set; }

        /// <summary>The stream of the entry; null if the current entry is not kept.</summary>
        public KnownStream? Held { get; set; }

        /// <summary>Whether the source has a line in the current push.</summary>
        public bool IsTouched { get; set; }
    }
}
