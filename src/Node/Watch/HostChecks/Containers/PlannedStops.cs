using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Tracks container stops, which count as planned once the engine has accepted a new connection after them.
/// Docker also sends <c>stop</c> events during its own shutdown, but has closed its API by then. It uses no I/O, and is
/// not thread-safe.</summary>
internal sealed class PlannedStops(EngineRecord record)
{
    /// <summary>The time of the <c>stop</c> event, by container id. The event can come before or after the
    /// exit.</summary>
    private readonly Dictionary<string, long> _stoppedAt = [];

    public void Clear() => _stoppedAt.Clear();

    public void NoteStop(string id, long at)
    {
        if (_stoppedAt.Count >= ContainerLives.ContainersMax) Clear();
        _stoppedAt[id] = at;
    }

    public void Forget(string id) => _stoppedAt.Remove(id);

    /// <returns>The times of the stops, by container.</returns>
    public Dictionary<string, long> ListUnconfirmed() => _stoppedAt.Where(IsUnconfirmed).ToDictionary();

    /// <param name="stops">The result of <see cref="ListUnconfirmed"/> from before the connection was opened.</param>
    public void Confirm(Dictionary<string, long> stops)
    {
        foreach (var (id, _) in stops.Intersect(ListUnconfirmed()))
        {
            record.Containers[id].IsStopPlanned = true;
            Forget(id);
        }
    }

    private bool IsUnconfirmed(KeyValuePair<string, long> stop)
    {
        var container = record.Containers.GetValueOrDefault(stop.Key);
        return container?.Phase == ContainerPhase.Stopping
            && Math.Abs(container.PhaseSince - stop.Value) < PhaseRules.ConfirmAfterMs;
    }
}
