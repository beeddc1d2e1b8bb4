namespace Weir.Routing.Delivery.Lanes;

/// <summary>The gate of one lane, or of one slot on a writer: the limits of its tenant, and its
/// <see cref="PushPriority"/>. Thread-safe.</summary>
internal sealed class LaneGate(TenantGate tenant, bool isSide) : IPushGate
{
    private static readonly PushTurn Yield = new(TimeSpan.FromMilliseconds(50), LaneState.Throttled);

    public bool IsSide => isSide;

    public SharedState Shared => tenant.Shared;

    public bool IsOpen => tenant.IsOpen;

    public TimeSpan? SinceAccepted => tenant.SinceAccepted;

    public PushTurn Enter(int lineBytes)
    {
        if (isSide && !tenant.Priority.TryTakeTurn(this))
        {
            // Reserve a turn only if the tenant has limits. Otherwise side lanes would keep queuing behind each other
            // after the throttling has ended.
            if (tenant.HasLimits) tenant.Priority.AddClaim(this, Yield.Wait);
            return Yield;
        }

        var turn = tenant.Enter(lineBytes, isSide);
        if (turn.Wait <= TimeSpan.Zero) tenant.Priority.RemoveClaim(this);
        else if (turn.State == LaneState.Throttled) tenant.Priority.AddClaim(this, turn.Wait);
        return turn;
    }

    public void Leave(int lineBytes)
    {
        tenant.Leave(lineBytes);
        tenant.Priority.AddClaim(this, TimeSpan.Zero); // keep priority unless the push is accepted
    }

    public void NoteAccepted()
    {
        tenant.NoteAccepted();
        tenant.Priority.RemoveClaim(this);
    }
}
