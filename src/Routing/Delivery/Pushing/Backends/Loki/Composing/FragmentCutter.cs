using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Decodes Loki fragments into runs of entries, and encodes new fragments from runs. The runs are valid until
/// it is disposed.</summary>
internal sealed class FragmentCutter(SnappyEncoders encoders) : IDisposable
{
    /// <summary>The maximum size of a run, which is the granularity with which a stream is cut into requests.</summary>
    private const int RunBytesMax = 8 * 1024;

    private readonly Dictionary<Fragment, byte[]> _requests = [];
    private readonly HashSet<Fragment> _sections = [];

    /// <summary>Returns the stream elements of a fragment. It decodes the fragment only if the list is not
    /// cached.</summary>
    /// <exception cref="InvalidDataException">The fragment is malformed.</exception>
    public StreamElement[] GetElements(Fragment fragment) =>
        fragment.Elements ??= StreamElement.List(Decode(fragment).AsSpan(0, fragment.Facts.UncompressedLength));

    /// <exception cref="InvalidDataException">The fragment is malformed.</exception>
    public List<EntryRun> ReadRuns(Fragment fragment) => Read(fragment, RunBytesMax);

    /// <summary>Reads one run for each entry, to sort or select entries.</summary>
    /// <inheritdoc cref="ReadRuns"/>
    public List<EntryRun> ReadEntries(IEnumerable<Fragment> fragments) =>
        [.. fragments.SelectMany(fragment => Read(fragment, runBytesMax: 0))];

    /// <summary>Creates one fragment for each <see cref="FragmentSection"/>, without encoding it again. The new
    /// fragments are released when the cutter is disposed, unless they are passed to <see cref="Keep"/>.</summary>
    public List<Fragment> SplitSections(Fragment fragment)
    {
        if (fragment.Sections.Length == 0) return [fragment];
        var parts = new List<Fragment>();
        SnappyJoiner.TryGetBody(fragment.Body.Span, out _, out var offset);
        var elements = GetElements(fragment).AsSpan();
        var first = 0;
        foreach (var (facts, elementCount, bytes) in fragment.Sections)
        {
            var block = BufferPool.Rent(SnappyJoiner.PreambleBytesMax + bytes);
            var preamble = SnappyJoiner.WritePreamble(block, (uint)facts.UncompressedLength);
            fragment.Body.Span.Slice(offset, bytes).CopyTo(block.AsSpan(preamble));
            var origin = new EntryOrigin(fragment, first, facts.Entries);
            parts.Add(new ComposedFragment(facts, block.AsMemory(0, preamble + bytes), [origin])
            {
                Rented = block, Elements = elements[..elementCount].ToArray(),
            });
            elements = elements[elementCount..];
            offset += bytes;
            first += facts.Entries;
        }

        _sections.UnionWith(parts);
        return parts;
    }

    /// <summary>Makes the caller the owner of those fragments that <see cref="SplitSections"/> has created, so that the
    /// cutter does not release them.</summary>
    public void Keep(List<Fragment> fragments) => _sections.ExceptWith(fragments);

    /// <summary>Encodes runs into a new fragment. Consecutive runs with equal labels become one stream
    /// element.</summary>
    /// <param name="runs">The runs; must not be empty.</param>
    /// <param name="isKept">If true, the fragment gets an array of its exact size instead of a larger pooled one,
    /// because it may wait long among many others.</param>
    public ComposedFragment Write(List<EntryRun> runs, bool isKept = false)
    {
        var bytesMax = runs.Sum(run => PushRequestWriter.StreamBytes(run.Labels.Length, run.Bytes));
        var request = BufferPool.Rent(bytesMax);
        var elements = new List<StreamElement>();
        var length = 0;
        for (var next = 0; next < runs.Count;)
        {
            var labels = runs[next].Labels.Span;
            var end = next;
            var bytes = 0;
            while (end < runs.Count && runs[end].Labels.Span.SequenceEqual(labels)) bytes += runs[end++].Bytes;
            elements.Add(StreamElement.Create(labels, bytes));
            length += PushRequestWriter.WriteStreamHeader(request.AsSpan(length), labels, bytes);
            while (next < end) length += runs[next++].Write(request.AsSpan(length));
        }

        var plain = request.AsSpan(0, length);
        var block = isKept ? new ArraySegment<byte>(encoders.CompressToArray(plain)) : encoders.Compress(plain);
        BufferPool.Return(request);
        var facts = new FragmentFacts(length, runs.Sum(run => run.Entries), runs.Sum(run => run.LineBytes),
            runs.Min(run => run.Oldest), runs.Max(run => run.Newest));
        return new ComposedFragment(facts, block, ListOrigins(runs))
        {
            Rented = isKept ? null : block.Array, Elements = [.. elements],
        };
    }

    private static List<EntryOrigin> ListOrigins(List<EntryRun> runs)
    {
        var origins = new List<EntryOrigin>();
        foreach (var run in runs) EntryOrigin.Append(origins, run.Origin, run.First, run.Entries);
        return origins;
    }

    public void Dispose()
    {
        foreach (var request in _requests.Values) BufferPool.Return(request);
        _requests.Clear();
        foreach (var section in _sections) section.Release();
        _sections.Clear();
    }

    private List<EntryRun> Read(Fragment fragment, int runBytesMax)
    {
        var request = Decode(fragment);
        var reader = new PushRequestReader(request.AsSpan(0, fragment.Facts.UncompressedLength));
        var origins = new OriginReader(fragment);
        var runs = new List<EntryRun>();
        var labels = ReadOnlyMemory<byte>.Empty;
        var stream = 0;
        EntryRun? run = null;
        for (var token = reader.Read(); token != PushToken.End; token = reader.Read())
        {
            if (token == PushToken.Fault) throw new InvalidDataException(reader.Fault);
            if (token == PushToken.Stream)
            {
                request.AsSpan().Overlaps(reader.Labels, out var labelsStart);
                labels = request.AsMemory(labelsStart, reader.Labels.Length);
                stream = StreamElement.Hash(reader.Labels);
                run = null;
                continue;
            }

            var origin = origins.ReadNext();
            request.AsSpan().Overlaps(reader.EntryContent, out var start);
            var follows = run?.Origin == origin && run.First + run.Entries == origins.Place;
            if (follows && run!.TryAdd(reader, start, runBytesMax)) continue;
            run = new EntryRun(request, start, reader.EntryContent.Length)
            {
                Labels = labels, Stream = stream, Origin = origin, First = origins.Place, Oldest = reader.Timestamp,
                Newest = reader.Timestamp, LineBytes = reader.Line.Length,
            };
            runs.Add(run);
        }

        return runs;
    }

    private byte[] Decode(Fragment fragment)
    {
        if (_requests.TryGetValue(fragment, out var request)) return request;
        request = BufferPool.Rent(fragment.Facts.UncompressedLength);
        if (!SnappyDecoder.TryDecompress(fragment.Body.Span, request, out var length)
            || length != fragment.Facts.UncompressedLength) throw new InvalidDataException("a broken Snappy block");
        _requests[fragment] = request;
        return request;
    }
}
