using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>Caches the label sets of recently pushed series, because senders repeat them in every push.
/// Thread-safe.</summary>
internal sealed class PushedSeries(LabelSets sets)
{
    private const int SeriesMax = 100_000;
    private const int KeyBytesMax = 4096;

    private readonly Lock _gate = new();
    private readonly ByteCache<LabelSet> _known = new(SeriesMax, KeyBytesMax);

    // Interns strings, because thousands of series share the same job, instance and label names.
    private readonly ByteCache<string> _texts = new(SeriesMax, KeyBytesMax);

    /// <param name="labels">The encoded labels from <see cref="WriteRequestReader.Labels"/>.</param>
    public LabelSet Of(ReadOnlySpan<byte> labels)
    {
        lock (_gate)
            return _known.TryGet(labels, out var series) ? series : _known.Keep(labels, Read(labels));
    }

    private LabelSet Read(ReadOnlySpan<byte> labels)
    {
        var pairs = new List<Label>();
        var reader = new SeriesLabelReader(labels);
        while (reader.Read()) pairs.Add(new Label(TextOf(reader.Name), TextOf(reader.Value)));
        return sets.Of([.. pairs]);
    }

    private string TextOf(ReadOnlySpan<byte> text) =>
        _texts.TryGet(text, out var known) ? known : _texts.Keep(text, Encoding.UTF8.GetString(text));
}
