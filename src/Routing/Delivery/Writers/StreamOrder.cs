using System.Buffers;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>Puts new streams at the end of a push. Loki tells the error of the last stream only: at its stream limit it
/// would refuse a new stream before a known one, and answer 204.</summary>
/// <remarks>Streams are told apart by a hash. One that is taken for known by mistake keeps its place.</remarks>
internal sealed class StreamOrder(SnappyEncoders encoders, TimeProvider time)
{
    /// <summary>Of each of the two periods: ten times what Loki allows a tenant by default.</summary>
    private const int StreamsMax = 50_000;

    /// <summary>A stream is known for one to two of these. Loki forgets an idle one after 30 minutes.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(10);

    private HashSet<int> _known = [];
    private HashSet<int> _knownBefore = [];
    private long _periodAt = time.GetTimestamp();

    /// <summary>The hash of each stream of a request.</summary>
    public static int[] FindStreams(ReadOnlySpan<byte> request)
    {
        var hashes = new List<int>();
        for (var streams = new PushRequestStreams(request); streams.Read();)
            hashes.Add(Fragment.HashOfStream(streams.Labels));
        return [.. hashes];
    }

    /// <returns>The same entries, each stream's in their order. Only a fragment with known and new streams is encoded
    /// again.</returns>
    public List<Fragment> Arrange(List<Fragment> fragments)
    {
        Age();
        if (_known.Count + _knownBefore.Count == 0) return fragments;
        List<Fragment> first = [], last = [];
        foreach (var fragment in fragments)
        {
            var streams = StreamsOf(fragment);
            var known = streams.Count(IsKnown);
            if (known == streams.Length) first.Add(fragment);
            else if (known == 0) last.Add(fragment);
            else
            {
                first.Add(Cut(fragment, isKnown: true));
                last.Add(Cut(fragment, isKnown: false));
            }
        }

        return [.. first, .. last];
    }

    /// <summary>The endpoint has accepted a push of these.</summary>
    public void NoteAccepted(List<Fragment> fragments)
    {
        foreach (var fragment in fragments) _known.UnionWith(StreamsOf(fragment));
    }

    /// <summary>A fragment from a broker, or from a long backlog, is decoded for it.</summary>
    private static int[] StreamsOf(Fragment fragment) => fragment.StreamHashes ??= Decode(fragment, FindStreams);

    /// <param name="read">Gets no bytes of a damaged fragment.</param>
    private static T Decode<T>(Fragment fragment, Func<ReadOnlySpan<byte>, T> read)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(fragment.Facts.UncompressedLength);
        SnappyDecoder.TryDecompress(fragment.Body.Span, buffer, out var length);
        var result = read(buffer.AsSpan(0, length));
        ArrayPool<byte>.Shared.Return(buffer);
        return result;
    }

    private bool IsKnown(int stream) => _known.Contains(stream) || _knownBefore.Contains(stream);

    private Fragment Cut(Fragment fragment, bool isKnown) => Decode(fragment, request =>
    {
        var part = ArrayPool<byte>.Shared.Rent(request.Length);
        var length = 0;
        for (var streams = new PushRequestStreams(request); streams.Read();)
        {
            if (IsKnown(Fragment.HashOfStream(streams.Labels)) != isKnown) continue;
            streams.Whole.CopyTo(part.AsSpan(length));
            length += streams.Whole.Length;
        }

        var bytes = part.AsSpan(0, length);
        var cut = new Fragment(fragment.Key, [], PushBody.FactsOf(bytes), encoders.CompressToArray(bytes))
        {
            Id = fragment.Id, Account = fragment.Account, StreamHashes = FindStreams(bytes),
        };
        ArrayPool<byte>.Shared.Return(part);
        return cut;
    });

    private void Age()
    {
        var elapsed = time.GetElapsedTime(_periodAt);
        if (elapsed < Period && _known.Count < StreamsMax) return;
        (_knownBefore, _known, _periodAt) = (elapsed < 2 * Period ? _known : [], [], time.GetTimestamp());
    }
}
