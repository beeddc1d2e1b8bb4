using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Stores across restarts how long a lane has waited for a lease to expire. After a restart, a lane must wait
/// because the host's previous process may have given a writer a lease to push the lane's offer. Without this record,
/// the wait would begin again at each start, and would never end on a host that crashes more often than a lease lasts.
/// It also stores which writer got the next lease. Thread-safe.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal interface ILeaseWaits
{
    /// <summary>Records a wait, unless an earlier process has recorded one for the same offer.</summary>
    /// <param name="fragment">Id of the offer's first fragment.</param>
    /// <param name="since">A timestamp of the monotonic clock. The lane has granted no lease since then.</param>
    /// <returns>The run id of the writer with the last lease, or 0 if it is unknown, and the start of the wait. That
    /// start is an earlier process's timestamp if the same clock produced it, or else
    /// <paramref name="since"/>.</returns>
    (ulong Writer, long Since) GetOrAdd(LaneKey lane, long fragment, long since);

    /// <summary>Ends the recorded wait, and stores the writer that gets the next lease. Call it before the lane grants
    /// a lease to <paramref name="writer"/>.</summary>
    void NoteLease(LaneKey lane, long fragment, ulong writer);

    void Remove(LaneKey lane);
}
