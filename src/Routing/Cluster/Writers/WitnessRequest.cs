using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>A pusher's request to a host for a witness: one entry with which to test whether the endpoint accepts
/// anything. It travels with the heartbeats of an offer. Thread-safe.</summary>
internal sealed class WitnessRequest
{
    /// <summary>Time for the next heartbeat and its answer.</summary>
    public static readonly TimeSpan AnsweredWithin = OfferLimits.Lease;

    private volatile bool _isWanted;
    private volatile Witness? _answer;

    public bool IsWanted => _isWanted;

    public void Begin() => (_answer, _isWanted) = (null, true);

    /// <summary>Stores the witness from the host's answer to a heartbeat. A witness that was not requested, is
    /// malformed or is too large is ignored.</summary>
    public void Answer(Witness? witness)
    {
        if (_isWanted && witness is
            {
                Body.Length: > 0 and <= SetAsideLimits.WitnessBytesMax,
                Contents: { Entries: 1, LineBytes: >= 0, UncompressedLength: > 0 and <= OfferLimits.LineBytesMax },
            } && witness.Contents.LineBytes <= witness.Contents.UncompressedLength)
            (_answer, _isWanted) = (witness, false);
    }

    /// <returns>Null unless the host has sent a valid witness.</returns>
    public Fragment? End(FragmentKey key)
    {
        _isWanted = false;
        if (_answer is not { } witness) return null;
        var fragment = new Fragment(key, [], witness.Contents.ToFacts(), witness.Body.Memory);
        return FragmentCheck.FindFault(fragment) is null ? fragment : null;
    }
}
