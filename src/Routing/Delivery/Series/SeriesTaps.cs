using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Series;

/// <summary>A batch of samples as a destination sends it. It is valid only during the call that receives it.</summary>
/// <param name="Endpoint">The only endpoint that gets the batch; empty for all endpoints.</param>
/// <param name="Labels">The final labels of each sample.</param>
/// <param name="Targets">For each sample, an index into <paramref name="Tenants"/>; negative if it is dropped.</param>
internal sealed record SentSamples(
    string Destination, string Endpoint, DestinationSettings Settings, SampleBatch Batch, LabelSet[] Labels,
    int[] Targets, List<string> Tenants);

/// <summary>The observations of series that are open on this node. Thread-safe.</summary>
internal sealed class SeriesTaps
{
    private readonly Lock _gate = new();
    private volatile SeriesObservation[] _open = [];

    /// <summary>Whether any observation is open. If none is, this check is the only cost per batch.</summary>
    public bool IsObserving => _open.Length > 0;

    public void Add(SeriesObservation observation)
    {
        lock (_gate) _open = [.. _open, observation];
    }

    public void Remove(SeriesObservation observation)
    {
        lock (_gate) _open = Array.FindAll(_open, other => other != observation);
    }

    public void Offer(SentSamples sent)
    {
        foreach (var observation in _open) observation.Add(sent);
    }
}
