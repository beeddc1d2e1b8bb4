using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>A lane's call to a writer. A lane whose offers follow each other closely reuses the call, because opening
/// and closing a call costs both sides more than a small offer does.</summary>
/// <param name="open">Opens a call to an address.</param>
internal sealed class LaneCall(
    Func<string, ICall<HostMessage, WriterMessage>> open, WriterAddresses addresses, TimeProvider time)
{
    private TimedCall<HostMessage, WriterMessage>? _call;
    private string _address = "";
    private Deadline? _reusable; // null unless the last offer has got its outcome
    private long _failuresAtOpen;

    /// <summary>Whether the last offer got its outcome so recently that the call is worth keeping.</summary>
    public bool IsBusy => _reusable?.Left > TimeSpan.Zero;

    /// <returns>The reused call, or a new one.</returns>
    public TimedCall<HostMessage, WriterMessage> Open(string address, CancellationToken cancel)
    {
        // After any failure, the kept call may be on a dead connection that new calls no longer use.
        var failures = addresses.FailureCount;
        if (!IsBusy || address != _address || failures != _failuresAtOpen) Close();
        _address = address;
        _failuresAtOpen = failures;
        return _call ??= new(open(address), OfferLimits.TurnMax, time, cancel);
    }

    /// <param name="last">The writer's last message of the offer.</param>
    public void Finish(Proposal proposal, WriterMessage last)
    {
        // Use only half of the writer's wait, so that a proposal does not cross the end of the call.
        var writerWait = TimeSpan.FromMilliseconds(last.KeepsCallMs);
        _reusable = last.Outcome is null ? null : new Deadline(time, writerWait / 2);
        if (last.Outcome is null || last.IsRelayed || !proposal.KeepsCall) Close();
    }

    public void Close()
    {
        _call?.Dispose();
        _call = null;
    }
}
