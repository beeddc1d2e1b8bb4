using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Sampling;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Holds sources with a position back at the node's start, while their configuration may be outdated. A held
/// source opens its logs and reads a batch, and then waits as it does under backpressure. Thread-safe.</summary>
/// <remarks>A scope is the start of the ids of the components that it holds.</remarks>
internal sealed class StartGate(SourceSampler sampler)
{
    /// <summary>The scope of all components.</summary>
    public const string WholeNode = "";

    /// <summary>The longest wait for a writer or a configuration server to name the configuration.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly ChangeSignal _changed = new();
    private volatile string[] _closed = [];
    private bool _isSkimming;

    public void Close(string scope)
    {
        lock (_lock) _closed = [.. _closed, scope];
    }

    /// <summary>Releases the sources of a scope. For <see cref="WholeNode"/>, call
    /// <see cref="Graph.ReleaseSourcesAsync"/>, which also replaces the sources that have skimmed.</summary>
    public void Open(string scope)
    {
        lock (_lock)
        {
            _closed = Array.FindAll(_closed, other => other != scope);
            if (scope == WholeNode) _isSkimming = false;
        }

        _changed.Set();
    }

    public bool IsClosed(string component)
    {
        foreach (var scope in _closed)
            if (component.StartsWith(scope, StringComparison.Ordinal)) return true;
        return false;
    }

    /// <summary>Lets the held sources read on while a plan samples lines, because their first batches are not
    /// representative. Skimmed lines go only to the sample, and move no position. A source waits again when the
    /// sample is full, so call this for each sample.</summary>
    public void Skim()
    {
        lock (_lock) _isSkimming = _closed.Contains(WholeNode);
        _changed.Set();
    }

    /// <summary>Waits until a source may send a batch. Meanwhile, every sample gets the batch's lines.</summary>
    /// <returns>False if the batch was skimmed, in which case the caller must discard it.</returns>
    public async ValueTask<bool> WaitAsync(GatedSource source, LogBatch batch, CancellationToken cancel)
    {
        sampler.AddWaiting(source.Id, batch);
        try
        {
            while (true)
            {
                var version = _changed.Version;
                lock (_lock)
                {
                    if (!source.IsHeld) return true;
                    if (_isSkimming && sampler.HasSampled(batch))
                    {
                        source.HasSkimmed = true;
                        return false;
                    }
                }

                await _changed.WaitAsync(version, cancel);
            }
        }
        finally
        {
            sampler.RemoveWaiting(batch);
        }
    }
}

/// <summary>One instance of a source component that has a position.</summary>
internal sealed class GatedSource(string id, StartGate gate)
{
    private volatile bool _hasSkimmed;

    public string Id => id;

    public StartGate Gate => gate;

    /// <summary>Whether the instance has read past lines that it did not send. It then never sends again, and the graph
    /// replaces it with one that reads them from the stored position.</summary>
    public bool HasSkimmed
    {
        get => _hasSkimmed;
        set => _hasSkimmed = value;
    }

    public bool IsHeld => gate.IsClosed(id) || _hasSkimmed;
}
