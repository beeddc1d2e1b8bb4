using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Bodies;

/// <summary>The body of one push, as pieces that are sent one after another. When it is sent again, the bytes are the
/// same.</summary>
internal sealed record PushBody(IReadOnlyList<ReadOnlyMemory<byte>> Pieces, FragmentFacts Facts)
{
    /// <summary>A valid request without entries, on every wire: a Snappy block of no bytes.</summary>
    public static readonly PushBody Empty = new([new byte[1]], default);

    /// <summary>An unfinished number, which is neither a Snappy block nor a protobuf message.</summary>
    private static readonly byte[] UnfinishedVarint = [0xff, 0xff, 0xff, 0xff];

    /// <summary>A request that every receiver rejects, on every wire.</summary>
    public static readonly PushBody Undecodable = new([UnfinishedVarint], default) { Plain = [UnfinishedVarint] };

    /// <summary>It only tests the endpoint.</summary>
    public bool IsTest => ReferenceEquals(this, Empty) || ReferenceEquals(this, Undecodable);

    /// <summary>It may have been sent before, and the result is not known.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>The same before it was compressed; empty when it is not at hand.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Plain { get; init; } = [];

    /// <summary>Where its entries stand in the push that it was cut from, ascending; null when it was not cut.
    /// </summary>
    public int[]? Places { get; init; }

    public bool CanBeSplit => (Places?.Length ?? Facts.Entries) > 1;

    public int Bytes => Pieces.Sum(piece => piece.Length);

    /// <summary>Joins fragments into one body. Nothing is decompressed or copied.</summary>
    /// <param name="fragments">At least one, each with a body that <see cref="IsWhole"/> accepts.</param>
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

    /// <summary>What a request holds that a reader accepts.</summary>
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
