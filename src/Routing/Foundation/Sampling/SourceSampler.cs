using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Sampling;

/// <summary>Copies lines on demand as they leave their sources, before any stage. Thread-safe.</summary>
internal sealed class SourceSampler
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LogBatch, string> _waiting = []; // the value is the id of the batch's source
    private readonly HashSet<LogBatch> _sampled = []; // the waiting batches that a sample has copied completely
    private volatile TrafficSample[] _open = [];

    /// <summary>Whether a sample is being taken. Checking this once per batch is the only cost at other
    /// times.</summary>
    public bool IsSampling => _open.Length > 0;

    /// <param name="sources">Ids of the components to sample.</param>
    public async Task<IReadOnlyList<SampledInput>> TakeAsync(
        IReadOnlySet<string> sources, TimeSpan duration, TimeProvider time, CancellationToken cancel)
    {
        var sample = new TrafficSample(sources, time);
        lock (_gate)
        {
            foreach (var (batch, source) in _waiting) AddTo(sample, source, batch);
            _open = [.. _open, sample];
        }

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

    /// <summary>Offers a batch that cannot leave its source yet, to the current samples and to later ones. The batch
    /// must not change until <see cref="RemoveWaiting"/>.</summary>
    public void AddWaiting(string source, LogBatch batch)
    {
        lock (_gate)
        {
            _waiting.Add(batch, source);
            foreach (var sample in _open) AddTo(sample, source, batch);
        }
    }

    /// <summary>Whether a sample has copied all lines of a waiting batch.</summary>
    public bool HasSampled(LogBatch batch)
    {
        lock (_gate) return _sampled.Contains(batch);
    }

    public void RemoveWaiting(LogBatch batch)
    {
        lock (_gate)
        {
            _waiting.Remove(batch);
            _sampled.Remove(batch);
        }
    }

    /// <inheritdoc cref="TrafficSample.Add"/>
    public void Offer(string source, LogBatch batch, bool holdsLines)
    {
        lock (_gate)
        {
            foreach (var sample in _open) sample.Add(source, batch, holdsLines);
        }
    }

    private void AddTo(TrafficSample sample, string source, LogBatch waiting)
    {
        if (sample.Add(source, waiting, holdsLines: false)) _sampled.Add(waiting);
    }
}
