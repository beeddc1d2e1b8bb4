using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Ports;

/// <summary>Describes the intermediary that accepts a lane's fragments instead of an endpoint: the broker, or the
/// writers of a fleet.</summary>
/// <remarks>The carrier is derived from the lane's endpoint name and not from the node's current route, because a spool
/// can outlast a change of the fleet.</remarks>
/// <param name="Refusal">The message to show while the carrier does not accept fragments.</param>
/// <param name="Outcome">The ledger's outcome for entries that the carrier has accepted.</param>
internal sealed record Carrier(string Refusal, string Outcome)
{
    private static readonly Carrier Broker = new("the broker is not accepting fragments", LedgerOutcome.HandedOver);

    private static readonly Carrier Writers = new("the writers are not accepting fragments", LedgerOutcome.Delivered);

    /// <summary>The endpoint names of lanes whose fragments are for a destination as a whole, and not for one
    /// endpoint.</summary>
    public static readonly string[] Placeholders = [LaneKey.Writers, LaneKey.Broker];

    /// <returns>Null for an endpoint of this node's configuration, and for a lane that stays on this node.</returns>
    public static Carrier? Of(in LaneKey lane) => lane.Endpoint switch
    {
        LaneKey.Broker => Broker,
        LaneKey.Decision or LaneKey.Unrouted => null,
        ['@', ..] => Writers, // the placeholder, or the name under which a host knows an endpoint of the writers
        _ => null,
    };
}
