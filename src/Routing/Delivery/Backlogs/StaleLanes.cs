using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Remembers that the spool has changed and its backlogs could not be read afterwards. Thread-safe.</summary>
/// <remarks>Lanes that took part in a move get no runner meanwhile: they would send newer fragments before the moved
/// ones.</remarks>
internal sealed class StaleLanes(ISpool spool)
{
    private readonly Lock _gate = new();
    private readonly HashSet<LaneKey> _moved = [];
    private Fault? _fault;

    /// <summary>Whether the lanes must be reloaded, because any of them may lack fragments that the spool
    /// has.</summary>
    public bool NeedsReload => Volatile.Read(ref _fault) is not null;

    /// <param name="moved">The lanes that took part in a move. They become stale if the read fails.</param>
    public async ValueTask<IReadOnlyList<LaneBacklog>> ReadAsync(
        IReadOnlyCollection<LaneKey> moved, CancellationToken cancel)
    {
        var error = "an unexpected error: see the node's log";
        try
        {
            var backlogs = await spool.ListBacklogsAsync(cancel);
            error = null;
            return backlogs;
        }
        catch (IOException failure)
        {
            error = failure.Message;
            throw;
        }
        finally
        {
            if (error is not null) Add(moved, error);
        }
    }

    public bool Contains(LaneKey lane)
    {
        lock (_gate) return _moved.Contains(lane.Whole);
    }

    /// <returns>Null unless the lane is stale.</returns>
    public LaneStatus? Describe(Lane lane) => Contains(lane.Key)
        ? lane.StatusAsOrphan.With(Volatile.Read(ref _fault)) with { State = LaneState.Retrying } : null;

    /// <summary>Clears the stale state, after all lanes have been rebuilt from the spool.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _moved.Clear();
            _fault = null;
        }
    }

    private void Add(IReadOnlyCollection<LaneKey> moved, string error)
    {
        lock (_gate)
        {
            _moved.UnionWith(moved.Select(lane => lane.Whole));
            _fault = SpoolFaults.Unreadable.Create().With("error", error);
        }
    }
}
