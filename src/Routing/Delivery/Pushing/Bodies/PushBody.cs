using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Bodies;

/// <summary>The body of one push, as pieces that are sent one after another. When it is sent again, the bytes are the
/// same.</summary>
internal sealed record PushBody(IReadOnlyList<ReadOnlyMemory<byte>> Pieces, FragmentFacts Facts)
{
    /// <summary>A valid request without entries in every protocol: an empty Snappy block.</summary>
    public static readonly PushBody Empty = new([new byte[1]], default);

    /// <summary>An incomplete varint, which is neither a Snappy block nor a protobuf message.</summary>
    private static readonly byte[] UnfinishedVarint = [0xff, 0xff, 0xff, 0xff];

    /// <summary>A request that every receiver rejects, in every protocol.</summary>
    public static readonly PushBody Undecodable = new([UnfinishedVarint], default) { Plain = [UnfinishedVarint] };

    /// <summary>Whether this body has no entries, and only tests the endpoint.</summary>
    public bool IsTest => ReferenceEquals(this, Empty) || ReferenceEquals(this, Undecodable);

    /// <summary>Whether the body may have been sent before, with an unknown result.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>The uncompressed pieces; empty if they are not available.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Plain { get; init; } = [];

    /// <summary>The indexes of its entries in the push that it was cut from, in ascending order; null if it was not
    /// cut.</summary>
    public int[]? Places { get; init; }

    public bool CanBeSplit => (Places?.Length ?? Facts.Entries) > 1;

    public int Bytes => Pieces.Sum(piece => piece.Length);

    /// <summary>Joins fragments into one body. Nothing is decompressed or copied.</summary>
    /// <param name="fragments">One or more fragments, each of which passes <see cref="IsWhole"/>.</param>
    public static PushBody Join(IReadOnlyList<Fragment> fragments, bool isInDoubt)
    {
        var facts = fragments[0].Facts;
        IReadOnlyList<ReadOnlyMemory<byte>> plain = fragments.All(fragment => fragment.Plain.Count > 0)
            ? [.. fragments.Select(fragment => (ReadOnlyMemory<byte>)fragment.Plain)] : [];
        if (fragments.Count == 1)
            return new PushBody([fragments[0].Body], facts) { IsInDoubt = isInDoubt, Plain = plain };

        var pieces = new List<ReadOnlyMemory<byte>>(fragments.Count + 1) { default };
        var total = 0L;
        for (var i = 0; i < fragments.Count; i++)
        {
            var block = fragments[i].Body;
            SnappyJoiner.TryGetBody(block.Span, out var length, out var offset);
            total += length;
            pieces.Add(block[offset..]);
            if (i > 0) facts = Add(facts, fragments[i].Facts);
        }

        var preamble = new byte[SnappyJoiner.PreambleBytesMax];
        pieces[0] = preamble.AsMemory(0, SnappyJoiner.WritePreamble(preamble, checked((uint)total)));
        return new PushBody(pieces, facts) { IsInDoubt = isInDoubt, Plain = plain };
    }

    /// <summary>Whether the body states the length that the fragment was sealed with.</summary>
    public static bool IsWhole(Fragment fragment) =>
        SnappyJoiner.TryGetBody(fragment.Body.Span, out var length, out _)
        && length == fragment.Facts.UncompressedLength;

    /// <summary>Computes the entry count, sizes and time range of a valid Loki push request.</summary>
    public static FragmentFacts FactsOf(ReadOnlySpan<byte> request)
    {
        var facts = new FragmentFacts(request.Length, 0, 0, long.MaxValue, long.MinValue);
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Stream) continue;
            facts = facts with
            {
                Entries = facts.Entries + 1,
                LineBytes = facts.LineBytes + reader.Line.Length,
                TimestampMin = Math.Min(facts.TimestampMin, reader.Timestamp),
                TimestampMax = Math.Max(facts.TimestampMax, reader.Timestamp),
            };
        }

        return facts;
    }

    private static FragmentFacts Add(in FragmentFacts a, in FragmentFacts b) => new(
        a.UncompressedLength + b.UncompressedLength, a.Entries + b.Entries, a.LineBytes + b.LineBytes,
        Math.Min(a.TimestampMin, b.TimestampMin), Math.Max(a.TimestampMax, b.TimestampMax));
}
