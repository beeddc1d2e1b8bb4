using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Bodies;

/// <summary>Decodes the fragments of one lane.</summary>
/// <returns>Null when a fragment is malformed.</returns>
internal delegate PushEntries? EntryDecoder(IReadOnlyList<Fragment> fragments);

/// <summary>The properties of a line, sample or record that a search for rejected entries needs.</summary>
/// <param name="Stream">The entry's stream or series as text; empty for OTLP records.</param>
/// <param name="Timestamp">The timestamp, in the unit of the protocol.</param>
/// <param name="Fragment">The fragment that the entry came from.</param>
/// <param name="Place">The entry's index in that fragment.</param>
internal readonly record struct PushEntry(string Stream, long Timestamp, Fragment Fragment, int Place)
{
    public int LineBytes { get; init; }

    public MetadataSize Metadata { get; init; }

    /// <summary>Whether a metadata name has no Latin letter or digit, so that Loki would normalize it to only
    /// underscores.</summary>
    public bool HasBlankName { get; init; }

    /// <summary>Whether Loki cannot parse the labels of the entry's stream.</summary>
    public bool IsUnparsable { get; init; }
}

/// <summary>The structured metadata of an entry, as Loki measures it.</summary>
internal readonly record struct MetadataSize(int Pairs, int Bytes)
{
    /// <remarks>Loki does not count the bytes of the level.</remarks>
    public MetadataSize Add(ReadOnlySpan<byte> name, int valueBytes) =>
        new(Pairs + 1, name.SequenceEqual("detected_level"u8) ? Bytes : Bytes + name.Length + valueBytes);
}

/// <summary>Rejected entries that become one dead letter. They all belong to the same ledger account.</summary>
internal sealed record RejectedEntries(Fragment Entries, Rejection Why);

/// <summary>The decoded entries of a push, and which of them are rejected. An entry's index is called its place, and a
/// part is an ascending array of places.</summary>
internal sealed class PushEntries
{
    private readonly FragmentKind _kind;
    private readonly byte[] _request;
    private readonly SnappyEncoders _encoders;
    private readonly List<PushEntry> _entries = [];
    private readonly Dictionary<int, Rejection> _refused = [];
    private byte[]? _part;

    private PushEntries(FragmentKind kind, byte[] request, SnappyEncoders encoders) =>
        (_kind, _request, _encoders) = (kind, request, encoders);

    public int Count => _entries.Count;

    public int[] All => [.. Enumerable.Range(0, _entries.Count)];

    /// <summary>The fragments, decompressed and joined.</summary>
    public ReadOnlyMemory<byte> Request => _request;

    /// <summary>The entry at an index. A backend can set properties that its protocol does not have, such as the stream
    /// of a record.</summary>
    public PushEntry this[int place]
    {
        get => _entries[place];
        set => _entries[place] = value;
    }

    /// <returns>Null when a fragment is malformed.</returns>
    public static PushEntries? Read(FragmentKind kind, IReadOnlyList<Fragment> fragments, SnappyEncoders encoders)
    {
        var entries = new PushEntries(kind, new byte[fragments.Sum(one => one.Facts.UncompressedLength)], encoders);
        var rest = entries._request.AsSpan();
        foreach (var fragment in fragments)
        {
            if (!SnappyDecoder.TryDecompress(fragment.Body.Span, rest, out var length)
                || !RequestParts.TryCount(kind, rest[..length], out var count)) return null;
            if (kind == FragmentKind.LokiPush) entries.AddLines(rest[..length], fragment);
            else if (kind == FragmentKind.RemoteWrite) entries.AddSamples(rest[..length], fragment);
            else entries.AddRecords(count, fragment);
            rest = rest[length..];
        }

        return entries;
    }

    /// <summary>The entries of each stream, in the order in which the streams begin.</summary>
    public int[][] ByStream(int[] part) =>
        [.. part.GroupBy(place => _entries[place].Stream, StringComparer.Ordinal).Select(stream => stream.ToArray())];

    public (int[] Matching, int[] Others) Separate(int[] part, Func<PushEntry, bool> matches)
    {
        var sides = part.ToLookup(place => matches(_entries[place]));
        return ([.. sides[true]], [.. sides[false]]);
    }

    /// <summary>Encodes a push of only these entries. The part must not be empty.</summary>
    public PushBody Slice(int[] part) => Slice(part, withMetadata: false);

    /// <param name="withMetadata">Adds the metric metadata of a remote-write request.</param>
    public PushBody Slice(int[] part, bool withMetadata)
    {
        var wanted = new bool[_entries.Count];
        foreach (var place in part) wanted[place] = true;
        _part ??= new byte[_request.Length];
        var length = RequestParts.Write(_kind, _request, wanted, _part);
        if (withMetadata) length += WriteRequestSlice.WriteMetadata(_request, _part.AsSpan(length));
        var request = _part.AsSpan(0, length);
        return new PushBody([_encoders.CompressToArray(request)], RequestParts.FactsOf(_kind, request))
        {
            Places = part,
        };
    }

    /// <summary>Encodes a fragment of only these entries. The part must not be empty.</summary>
    public ComposedFragment Cut(int[] part)
    {
        var body = Slice(part);
        return new ComposedFragment(body.Facts, body.Pieces[0], ListOrigins(part));
    }

    public List<EntryOrigin> ListOrigins(IEnumerable<int> part)
    {
        var origins = new List<EntryOrigin>();
        foreach (var place in part) EntryOrigin.Append(origins, _entries[place].Fragment, _entries[place].Place, 1);
        return origins;
    }

    /// <summary>Marks entries as rejected. An entry that is already rejected keeps its first reason.</summary>
    public void Refuse(int[] part, in Settlement settled) => Refuse(part, settled.ToRejection());

    /// <inheritdoc cref="Refuse(int[], in Settlement)"/>
    public void Refuse(int[] part, Rejection why)
    {
        foreach (var place in part) _refused.TryAdd(place, why);
    }

    /// <summary>Removes the rejection of entries, because another request will send them.</summary>
    public void Readmit(int[] part)
    {
        foreach (var place in part) _refused.Remove(place);
    }

    public int[] NotRefused(int[] part) => Array.FindAll(part, place => !_refused.ContainsKey(place));

    public int[] ListRefusedPlaces() => [.. _refused.Keys.Order()];

    /// <param name="place">A rejected entry.</param>
    public Rejection GetRejection(int place) => _refused[place];

    /// <summary>Groups the rejected entries into one dead letter for each ledger account and rejection.</summary>
    public List<RejectedEntries> ListRefused() =>
    [
        .. _refused.Keys.Order().GroupBy(place => (_entries[place].Fragment.Account, Why: _refused[place]))
            .Select(same => new RejectedEntries(Cut([.. same]), same.Key.Why)),
    ];

    private void AddRecords(int count, Fragment fragment)
    {
        var origins = new OriginReader(fragment);
        for (var i = 0; i < count; i++) _entries.Add(new PushEntry("", 0, origins.ReadNext(), origins.Place));
    }

    private void AddLines(ReadOnlySpan<byte> request, Fragment fragment)
    {
        var stream = "";
        var isUnparsable = false;
        var origins = new OriginReader(fragment);
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Stream)
            {
                stream = Encoding.UTF8.GetString(reader.Labels);
                isUnparsable = !LabelText.IsParsableByLoki(reader.Labels);
            }
            else
            {
                _entries.Add(new PushEntry(stream, reader.Timestamp, origins.ReadNext(), origins.Place)
                {
                    LineBytes = reader.Line.Length, HasBlankName = HasBlankName(reader.Metadata),
                    Metadata = Measure(reader.Metadata), IsUnparsable = isUnparsable,
                });
            }
        }
    }

    private void AddSamples(ReadOnlySpan<byte> request, Fragment fragment)
    {
        var series = "";
        var origins = new OriginReader(fragment);
        var reader = new WriteRequestReader(request);
        for (var token = reader.Read(); token < WriteToken.End; token = reader.Read())
        {
            if (token == WriteToken.Series) series = SeriesText.Of(reader.Labels);
            else if (token != WriteToken.Exemplar)
                _entries.Add(new PushEntry(series, reader.Timestamp, origins.ReadNext(), origins.Place));
        }
    }

    private static MetadataSize Measure(MetadataReader metadata)
    {
        MetadataSize size = default;
        while (metadata.Read()) size = size.Add(metadata.Name, metadata.Value.Length);
        return size;
    }

    private static bool HasBlankName(MetadataReader metadata)
    {
        while (metadata.Read())
        {
            var name = metadata.Name;
            if (!name.ContainsAnyInRange((byte)'a', (byte)'z') && !name.ContainsAnyInRange((byte)'A', (byte)'Z')
                && !name.ContainsAnyInRange((byte)'0', (byte)'9')) return true;
        }

        return false;
    }
}
