using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Sampling;

/// <summary>Copies lines on demand as they leave their sources, before any stage. Thread-safe.</summary>
internal sealed class SourceSampler
{
    private readonly Lock _gate = new();
    private volatile TrafficSample[] _open = [];

    /// <summary>Whether a sample is being taken. Checking this once per batch is the only cost at other
    /// times.</summary>
    public bool IsSampling => _open.Length > 0;

    /// <param name="sources">Ids of the components to sample.</param>
    public async Task<IReadOnlyList<SampledInput>> TakeAsync(
        IReadOnlySet<string> sources, TimeSpan duration, TimeProvider time, CancellationToken cancel)
    {
        var sample = new TrafficSample(sources, time);
        lock (_gate) _open = [.. _open, sample];
        try
        {
            await Task.Delay(duration, time, cancel);
        }
        finally
        {
            lock (_gate) _open = Array.FindAll(_open, other => other != sample);
        }
        return [.. sample.Inputs];
    }

    /// <inheritdoc cref="TrafficSample.Add"/>
    public void Offer(string source, LogBatch batch, bool holdsLines)
    {
        lock (_gate)
        {
            foreach (var sample in _open) sample.Add(source, batch, holdsLines);
        }
    }
}
