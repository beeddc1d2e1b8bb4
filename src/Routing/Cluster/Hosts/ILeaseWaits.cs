using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>Remembers across restarts when a lane began to wait for the lease of an earlier process. Otherwise, a host
/// that crashes more often than a lease lasts would wait forever. Thread-safe.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal interface ILeaseWaits
{
    /// <summary>Records a wait, unless an earlier process has recorded one for the same offer.</summary>
    /// <param name="fragment">Id of the offer's first fragment.</param>
    /// <param name="since">A timestamp of the monotonic clock. The lane has granted no lease since then.</param>
    /// <returns>The timestamp of the earlier process, if the same clock produced it; else <paramref name="since"/>.
    /// </returns>
    long GetOrAdd(LaneKey lane, long fragment, long since);

    /// <summary>Call it before the lane grants a new lease.</summary>
    void Remove(LaneKey lane);
}
