using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Checks the entries of a sealed fragment against routes, and cuts out an endpoint's entries. Both decode
/// the fragment, so they are only for data that was sealed without the current routes. Not thread-safe.</summary>
internal sealed class FragmentSlices(RouteSet routes)
{
    private const int StreamsMax = 10_000;

    private readonly LabelSets _sets = new();
    private readonly LabelSetCache<EndpointChoice> _choices = new(StreamsMax);
    private readonly List<Label> _labels = [];
    private readonly List<(EndpointChoice? Choice, int LineBytes)> _entries = [];
    private readonly HashSet<EndpointChoice?> _distinct = [];
    private EntrySlice _whole;

    /// <summary>Creates a fragment with the same id and only the entries of a slice. It holds no pooled
    /// memory.</summary>
    public static Fragment Cut(Fragment fragment, EntrySlice slice, SnappyEncoders encoders)
    {
        var kind = FragmentKinds.Of(fragment.Key.Destination);
        var request = Decompress(fragment) ?? throw new InvalidDataException($"fragment {fragment.Id} has changed");
        var buffer = new byte[request.Length];
        var part = buffer.AsSpan(0, RequestParts.Write(kind, request, slice.Places, buffer));
        if (kind == FragmentKind.RemoteWrite) part = RemoveEmptySeries(part);
        var facts = RequestParts.FactsOf(kind, part);
        return new Fragment(fragment.Key, fragment.Endpoints, facts, encoders.CompressToArray(part))
        {
            Id = fragment.Id, StoredAt = fragment.StoredAt, Source = fragment.Source, Account = fragment.Account,
            Hour = fragment.Hour,
        };
    }

    /// <summary>Finds the endpoints of each entry, for <see cref="Select"/>. An entry that cannot be decoded has
    /// none.</summary>
    public void Read(Fragment fragment)
    {
        _entries.Clear();
        _distinct.Clear();
        _whole = fragment.Whole;
        var kind = FragmentKinds.Of(fragment.Key.Destination);
        var request = Decompress(fragment);
        if (request is null || !RequestParts.TryCount(kind, request, out _)) return;

        if (kind == FragmentKind.LokiPush) ReadLines(request);
        else ReadSamples(request);
    }

    /// <summary>Returns the entries of the last fragment whose endpoints meet a condition.</summary>
    public EntrySlice Select(Func<EndpointChoice, bool> isWanted)
    {
        var wanted = _distinct.Where(choice => choice is not null && isWanted(choice)).ToHashSet();
        if (wanted.Count == 0) return EntrySlice.None;
        if (wanted.Count == _distinct.Count) return _whole;

        var places = new bool[_entries.Count];
        var lineBytes = 0L;
        for (var i = 0; i < places.Length; i++)
        {
            places[i] = wanted.Contains(_entries[i].Choice);
            if (places[i]) lineBytes += _entries[i].LineBytes;
        }

        return new EntrySlice(places, places.Count(true), lineBytes);
    }

    private static byte[]? Decompress(Fragment fragment)
    {
        if (!PushBody.IsWhole(fragment)) return null;
        var request = new byte[fragment.Facts.UncompressedLength];
        return SnappyDecoder.TryDecompress(fragment.Body.Span, request, out _) ? request : null;
    }

    /// <summary>Removes the series that have only exemplars. Those follow the sample before them into a slice, which
    /// can belong to a series with another route.</summary>
    private static Span<byte> RemoveEmptySeries(Span<byte> request)
    {
        var length = 0;
        var fields = new FieldReader(request);
        for (var start = 0; fields.TryRead(); start = fields.Offset)
        {
            var series = request[start..fields.Offset];
            if (!WriteRequestSlice.TryCount(series, out var samples) || samples == 0) continue;

            series.CopyTo(request[length..]);
            length += series.Length;
        }

        return request[..length];
    }

    private void ReadLines(byte[] request)
    {
        EndpointChoice? choice = null;
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Entry)
            {
                _entries.Add((choice, reader.Line.Length));
                continue;
            }

            choice = LabelText.TryParse(reader.Labels, _labels, out _) ? Choose() : null;
            _distinct.Add(choice);
        }
    }

    private void ReadSamples(byte[] request)
    {
        EndpointChoice? choice = null;
        var counted = 0;
        var reader = new WriteRequestReader(request);
        for (var token = reader.Read(); token < WriteToken.End; token = reader.Read())
        {
            if (token == WriteToken.Series)
            {
                _labels.Clear();
                var labels = new SeriesLabelReader(reader.Labels);
                while (labels.Read())
                    _labels.Add(new Label(Encoding.UTF8.GetString(labels.Name), Encoding.UTF8.GetString(labels.Value)));
                choice = Choose();
                _distinct.Add(choice);
            }
            else if (token != WriteToken.Exemplar)
            {
                _entries.Add((choice, reader.Offset - counted));
                counted = reader.Offset;
            }
        }
    }

    private EndpointChoice Choose()
    {
        // Only the labels that a route names matter, so many streams share one cached choice.
        _labels.RemoveAll(label => !routes.LabelNames.Contains(label.Name));
        var labels = _sets.Of(CollectionsMarshal.AsSpan(_labels));
        return _choices.Find(labels) ?? _choices.Add(labels, routes.Choose(labels)!);
    }
}
