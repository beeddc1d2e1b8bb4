using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Cardinality;

internal enum SeriesVerdict : byte
{
    /// <summary>The series is admitted, or is exempt from the limit.</summary>
    Passed,

    /// <summary>The series is new, and is not admitted.</summary>
    Refused,

    /// <summary>The sample is a staleness marker or an exemplar of a series that is not admitted. Sending it would
    /// create the series.</summary>
    Orphaned,
}

/// <param name="Index">The sample's index in its batch.</param>
internal record struct SelectedSample(int Index, SeriesVerdict Verdict);

/// <summary>The samples of a batch that go to one tenant, in order.</summary>
/// <param name="series">The final labels of each sample of the batch.</param>
internal readonly ref struct SeriesSelection(
    SampleBatch batch, ReadOnlySpan<LabelSet> series, Span<SelectedSample> samples)
{
    private readonly ReadOnlySpan<LabelSet> _series = series;

    public SampleBatch Batch { get; } = batch;

    public Span<SelectedSample> Samples { get; } = samples;

    /// <param name="at">An index in <see cref="Samples"/>.</param>
    public LabelSet GetSeries(int at) => _series[Samples[at].Index];

    /// <inheritdoc cref="GetSeries"/>
    public string GetName(int at) => GetSeries(at).TryGet(SeriesLabels.Name, out var name) ? name : "";
}
