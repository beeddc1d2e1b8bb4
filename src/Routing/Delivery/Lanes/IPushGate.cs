using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Whether a push may begin.</summary>
/// <param name="Wait">Zero if the push may begin; it must then be followed by <see cref="IPushGate.Leave"/>. Otherwise
/// the time after which to ask again.</param>
/// <param name="State">The state to show for the lane while it waits.</param>
/// <param name="Reason">Why the lane waits; null if that is not worth showing.</param>
internal readonly record struct PushTurn(TimeSpan Wait, LaneState State = LaneState.Sending, Fault? Reason = null);

/// <summary>Decides before each push of a lane whether it may begin. Thread-safe, and never blocks.</summary>
internal interface IPushGate
{
    /// <summary>What the lanes of this endpoint and tenant have learned from their pushes.</summary>
    SharedState Shared { get; }

    PushTurn Enter(int lineBytes);

    /// <summary>Whether a push that has entered may still leave this node.</summary>
    bool IsOpen { get; }

    /// <summary>Call it when a push has ended, whatever its outcome.</summary>
    void Leave(int lineBytes);

    /// <summary>The time since the endpoint accepted a push of any lane that shares this gate; null if it is
    /// unknown.</summary>
    TimeSpan? SinceAccepted => null;

    void NoteAccepted()
    {
    }
}
