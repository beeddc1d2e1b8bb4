using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Ports;

/// <summary>Who takes the fragments of a lane in the place of an endpoint: all that delivery knows of it.</summary>
/// <remarks>It follows from the lane's name, not from the node's route: a spool outlasts a change of the fleet.
/// </remarks>
/// <param name="Refusal">Says that it does not take fragments.</param>
/// <param name="Outcome">What the ledger says of the entries that it has taken.</param>
internal sealed record Carrier(string Refusal, string Outcome)
{
    private static readonly Carrier Broker = new("the broker is not accepting fragments", LedgerOutcome.HandedOver);

    private static readonly Carrier Writers = new("the writers are not accepting fragments", LedgerOutcome.Delivered);

    /// <summary>Names of the lanes whose fragments are for a destination as a whole.</summary>
    public static readonly string[] Placeholders = [LaneKey.Writers, LaneKey.Broker];

    /// <returns>Null for an endpoint of this node's configuration.</returns>
    public static Carrier? Of(in LaneKey lane) => lane.Endpoint switch
    {
        LaneKey.Broker => Broker,
        ['@', ..] => Writers,
        _ => null,
    };
}
