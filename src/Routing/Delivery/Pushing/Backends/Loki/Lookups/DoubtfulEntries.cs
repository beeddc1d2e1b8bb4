using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <summary>The entries of a push whose outcome is unknown, and which of them were found at the endpoint.</summary>
/// <remarks>Entries with the same stream, timestamp, line and metadata count as one, because Loki keeps only one of
/// them.</remarks>
internal sealed class DoubtfulEntries
{
    private const int None = -1;

    private readonly byte[] _request;
    private readonly int[]? _places;
    private readonly List<Row> _rows = [];
    private readonly List<DoubtfulStream> _streams = [];
    private readonly Dictionary<(long Timestamp, uint Line), int> _firsts = [];

    private DoubtfulEntries(byte[] request, int[]? places) => (_request, _places) = (request, places);

    public IReadOnlyList<DoubtfulStream> Streams => _streams;

    public int Count => _rows.Count;

    public int Found { get; private set; }

    /// <summary>Decodes a push.</summary>
    /// <returns>False if the push is damaged, or has a stream whose labels cannot be queried.</returns>
    public static bool TryRead(PushBody body, out DoubtfulEntries entries)
    {
        var block = new byte[body.Bytes];
        var used = 0;
        foreach (var piece in body.Pieces)
        {
            piece.Span.CopyTo(block.AsSpan(used));
            used += piece.Length;
        }

        entries = new DoubtfulEntries(new byte[body.Facts.UncompressedLength], body.Places);
        return SnappyDecoder.TryDecompress(block, entries._request, out var length)
            && length == entries._request.Length && entries.TryIndex();
    }

    /// <summary>Marks the entries that equal a stored entry as found.</summary>
    /// <param name="stream">One of <see cref="Streams"/>.</param>
    /// <param name="mayHaveMore">If true, additional metadata of the stored entry is assumed to be added by Loki.
    /// Otherwise it makes the entry a different one.</param>
    public void Mark(DoubtfulStream stream, StoredEntry stored, bool mayHaveMore)
    {
        var line = Encoding.UTF8.GetBytes(stored.Line);
        var at = _firsts.GetValueOrDefault((stored.Timestamp, Crc32C.Of(line)), None);
        for (; at != None; at = _rows[at].Next)
        {
            ref var row = ref CollectionsMarshal.AsSpan(_rows)[at];
            if (row.IsFound || !ReferenceEquals(row.Stream, stream)) continue;
            if (!_request.AsSpan(row.LineStart, row.LineLength).SequenceEqual(line)
                || !HasMetadata(_request.AsSpan(row.Start, row.Length), stream, stored, mayHaveMore)) continue;
            row.IsFound = true;
            Found++;
        }
    }

    /// <summary>Encodes a push of the entries that were not found. There must be at least one.</summary>
    public PushBody Missing(SnappyEncoders encoders)
    {
        var part = new byte[_request.Length];
        var isMissing = new bool[_rows.Count];
        for (var i = 0; i < isMissing.Length; i++) isMissing[i] = !_rows[i].IsFound;
        var length = PushRequestSlice.Write(_request, isMissing, part);
        var request = part.AsSpan(0, length);
        return new PushBody([encoders.CompressToArray(request)], PushBody.FactsOf(request))
        {
            Places = [.. Enumerable.Range(0, _rows.Count).Where(i => isMissing[i]).Select(i => _places?[i] ?? i)],
        };
    }

    private static bool HasMetadata(
        ReadOnlySpan<byte> content, DoubtfulStream stream, StoredEntry stored, bool mayHaveMore)
    {
        var same = 0;
        var metadata = new MetadataReader(content);
        while (metadata.Read())
        {
            // Loki drops metadata with an empty value, and rewrites invalid names.
            if (metadata.Value.IsEmpty || !LabelText.IsName(metadata.Name)) continue;
            var name = Encoding.UTF8.GetString(metadata.Name);
            if (stream.Labels.ContainsKey(name)) continue;
            if (!stored.Metadata.TryGetValue(name, out var value)
                || value != Encoding.UTF8.GetString(metadata.Value)) return false;
            same++;
        }

        return mayHaveMore || same >= stored.Metadata.Count;
    }

    private bool TryIndex()
    {
        var streams = new Dictionary<string, DoubtfulStream>(StringComparer.Ordinal);
        DoubtfulStream? stream = null;
        var reader = new PushRequestReader(_request);
        while (true)
        {
            switch (reader.Read())
            {
                case PushToken.Stream:
                    var name = Encoding.UTF8.GetString(reader.Labels);
                    if (!streams.TryGetValue(name, out stream))
                    {
                        if (DoubtfulStream.Parse(reader.Labels) is not { } parsed) return false;
                        streams[name] = stream = parsed;
                        _streams.Add(parsed);
                    }

                    break;
                case PushToken.Entry:
                    Add(stream!, reader);
                    break;
                case PushToken.End:
                    return true;
                default:
                    return false;
            }
        }
    }

    private void Add(DoubtfulStream stream, in PushRequestReader reader)
    {
        _request.AsSpan().Overlaps(reader.EntryContent, out var start);
        _request.AsSpan().Overlaps(reader.Line, out var lineStart);
        var key = (reader.Timestamp, Crc32C.Of(reader.Line));
        ref var first = ref CollectionsMarshal.GetValueRefOrAddDefault(_firsts, key, out var isKnown);
        _rows.Add(new Row
        {
            Stream = stream,
            Start = start,
            Length = reader.EntryContent.Length,
            LineStart = lineStart,
            LineLength = reader.Line.Length,
            Next = isKnown ? first : None,
        });
        first = _rows.Count - 1;
        stream.Add(reader.Timestamp);
    }

    private struct Row
    {
        public DoubtfulStream Stream;
        public int Start;
        public int Length;
        public int LineStart;
        public int LineLength;
        public int Next;
        public bool IsFound;
    }
}
