using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Caches the label sets of recently pushed series, because senders repeat them in every push.</summary>
/// <remarks>A series is identified by a 128-bit hash of its encoded labels, as a scraped one is.</remarks>
internal sealed class PushedSeries(IComponentHost host)
{
    private const int SeriesMax = 2_000_000;
    private const int TextsMax = 20_000;
    private const int TextBytesMax = 256;

    /// <summary>A series with longer labels is not cached, so that the count of series bounds the memory.</summary>
    private const int LabelBytesMax = 4096;

    private readonly int _seriesMax = host.Events.Memory.Room.Fit(SeriesMax, MemoryCosts.CachedSeries).Value;
    private readonly SequenceCache<UInt128, LabelSet> _known = new();
    private readonly List<Label> _pairs = [];

    // The seed is random, so that a sender cannot provoke collisions.
    private readonly long _seed = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    // Interns strings, because thousands of series share the same job, instance and label names.
    private readonly ByteCache<string> _texts = new(TextsMax, TextBytesMax);

    /// <summary>The lock to hold while reading a request. It is not taken for each series, because the cache is fastest
    /// when it gets one sender's series in their order.</summary>
    public Lock Gate { get; } = new();

    public void EvictUnused() => _known.EvictUnused(host.Time);

    /// <param name="labels">The encoded labels from <see cref="WriteRequestReader.Labels"/>.</param>
    /// <param name="isNew">Whether the label set has just been allocated.</param>
    public LabelSet GetOrAdd(ReadOnlySpan<byte> labels, out bool isNew)
    {
        var hash = XxHash128.HashToUInt128(labels, _seed);
        isNew = !_known.TryGet(hash, out var series);
        if (series is not null) return series;

        series = Read(labels);
        if (labels.Length > LabelBytesMax) return series;
        _known.MakeRoom(_seriesMax);
        _known.Add(hash, series);
        return series;
    }

    private LabelSet Read(ReadOnlySpan<byte> labels)
    {
        _pairs.Clear();
        var reader = new SeriesLabelReader(labels);
        while (reader.Read()) _pairs.Add(new Label(GetText(reader.Name), GetText(reader.Value)));
        return host.Labels.CreateUnlisted(CollectionsMarshal.AsSpan(_pairs));
    }

    private string GetText(ReadOnlySpan<byte> text) =>
        _texts.TryGet(text, out var known) ? known : _texts.Keep(text, Encoding.UTF8.GetString(text));
}
