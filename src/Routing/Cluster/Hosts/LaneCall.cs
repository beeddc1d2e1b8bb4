using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>A lane's call to a writer. A busy lane reuses the call for successive offers, because opening and closing a
/// call costs both sides more than a small offer does.</summary>
internal sealed class LaneCall(IWriterCalls calls, TimeProvider time)
{
    private TimedCall<HostMessage, WriterMessage>? _call;
    private string _address = "";
    private long? _finishedAt;

    /// <summary>Whether the last offer got its outcome so recently that the call is worth keeping.</summary>
    public bool IsBusy => _finishedAt is { } at && time.GetElapsedTime(at) < OfferLimits.KeptCallIdleMax;

    /// <returns>The reused call, or a new one.</returns>
    public TimedCall<HostMessage, WriterMessage> Open(string address, CancellationToken cancel)
    {
        if (!IsBusy || address != _address) Close();
        _address = address;
        return _call ??= new(calls.Offer(address), OfferLimits.TurnMax, time, cancel);
    }

    /// <param name="last">The writer's last message of the offer.</param>
    public void Finish(Proposal proposal, WriterMessage last)
    {
        _finishedAt = last.Outcome is null ? null : time.GetTimestamp();
        if (last.Outcome is null || last.IsRelayed || !proposal.KeepsCall) Close();
    }

    public void Close()
    {
        _call?.Dispose();
        _call = null;
    }
}
