using System.Text;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Collections;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>Remembers what was derived from the labels of streams, which every push repeats. Not thread-safe.</summary>
internal sealed class StreamCache<T>(LabelSets labelSets, Func<LabelSet, T> derive)
{
    private const int StreamsMax = 10_000;

    private readonly Dictionary<ulong, Known> _known = [];

    /// <param name="text">The text of the labels. Malformed labels are treated as an empty set.</param>
    public T Get(ReadOnlySpan<byte> text)
    {
        var hash = TableHash.Of(text, 0);
        if (_known.TryGetValue(hash, out var known) && text.SequenceEqual(known.Text)) return known.Value;
        _known.MakeRoom(StreamsMax);
        var value = derive(PushDecoder.ParseLabels(Encoding.UTF8.GetString(text), labelSets) ?? labelSets.Empty);
        _known[hash] = new Known(text.ToArray(), value);
        return value;
    }

    private sealed record Known(byte[] Text, T Value);
}
