using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Relays the call of a host that cannot reach the slot's owner. The lease is still between the host and the
/// owner.</summary>
internal static class OfferRelay
{
    /// <param name="toOwner">The call to the owner. This method disposes it.</param>
    /// <returns>False if the owner does not answer this writer either, or has moved. Nothing has been sent to the host
    /// then.</returns>
    /// <exception cref="CallException">One of the two calls has ended.</exception>
    public static async Task<bool> TryPassOnAsync(
        TimedCall<WriterMessage, HostMessage> host, Proposal proposal, Caller caller,
        ICall<HostMessage, WriterMessage> toOwner, TimeProvider time, CancellationToken cancel)
    {
        using var owner = new TimedCall<HostMessage, WriterMessage>(toOwner, OfferLimits.TurnMax, time, cancel);
        var passed = proposal.Clone();
        (passed.RelayedFor, passed.WantsRelay, passed.KeepsCall) = (caller, false, false);
        WriterMessage said;
        try
        {
            await owner.SendAsync(new HostMessage { Proposal = passed });
            said = await owner.ReceiveAsync();
        }
        catch (CallException)
        {
            return false;
        }

        if (said.BodyCase == WriterMessage.BodyOneofCase.MovedTo) return false;
        for (; ; said = await owner.ReceiveAsync())
        {
            (said.IsRelayed, said.GivesReceipts) = (true, said.Demands);
            await host.SendAsync(said);
            if (said.Heartbeat) await owner.SendAsync(await host.ReceiveAsync());
            else if (said.Demands)
                await PassBytesAsync(new UploadReader(host, said.Incarnation, time), owner, Offer.BytesOf(proposal));
            else if (!said.Waits) return true;
        }
    }

    private static async Task PassBytesAsync(UploadReader host, TimedCall<HostMessage, WriterMessage> owner, int bytes)
    {
        while (bytes > 0)
        {
            var chunk = await host.ReadAsync();
            await owner.SendAsync(new HostMessage { Chunk = chunk });
            bytes = chunk.IsEmpty ? 0 : bytes - chunk.Length; // stop at an empty chunk, which the owner rejects
        }
    }
}
