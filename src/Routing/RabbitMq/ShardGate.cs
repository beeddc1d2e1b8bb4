using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Allows pushes only while the broker certainly considers the session of the shard's owner alive. Once that
/// is uncertain, another node may own the shard and push the same fragments.</summary>
internal sealed class ShardGate(IBrokerSession session, TimeProvider time)
{
    /// <summary>How often a blocked push checks the gate again.</summary>
    public static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(100);

    private int _pushes;
    private volatile bool _isClosed;

    /// <summary>The time since the broker last confirmed that the session is alive.</summary>
    public TimeSpan Unproved => time.GetElapsedTime(session.ProvedAliveAt);

    public bool IsHeld => !_isClosed && !session.HasEnded && Unproved < BrokerLimits.LeaseMax;

    /// <summary>A push is running.</summary>
    public bool IsPushing => Volatile.Read(ref _pushes) > 0;

    /// <summary>Allows no new pushes.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Creates the gate of one lane, which checks this gate and then <paramref name="next"/>.</summary>
    public ShardLaneGate Before(IPushGate next) => new(this, next, time);

    public void Begin() => Interlocked.Increment(ref _pushes);

    public void End() => Interlocked.Decrement(ref _pushes);
}

/// <summary>The gate of one lane of a shard.</summary>
internal sealed class ShardLaneGate(ShardGate shard, IPushGate next, TimeProvider time) : IPushGate
{
    private IBrokerSession? _drain;
    private int _pushes;
    private volatile bool _isShut;

    public bool IsPushing => Volatile.Read(ref _pushes) > 0;

    /// <summary>Whether this node certainly still owns the shard.</summary>
    public bool IsShardHeld => shard.IsHeld;

    public SharedState Shared => next.Shared;

    public bool IsOpen => !_isShut && shard.IsHeld && next.IsOpen && (Volatile.Read(ref _drain) is not { } drain
        || (!drain.HasEnded && time.GetElapsedTime(drain.ProvedAliveAt) < BrokerLimits.LeaseMax));

    /// <param name="drain">The session that reads the parked queue, which must be alive too; null if there is
    /// none.</param>
    public void Open(IBrokerSession? drain)
    {
        Volatile.Write(ref _drain, drain);
        _isShut = false;
    }

    /// <summary>Allows no new pushes: another node may read the parked queue.</summary>
    public void Shut() => _isShut = true;

    public PushTurn Enter(int lineBytes)
    {
        if (!IsOpen) return new PushTurn(ShardGate.AskAgainAfter);
        var turn = next.Enter(lineBytes);
        if (turn.Wait > TimeSpan.Zero) return turn;
        shard.Begin();
        Interlocked.Increment(ref _pushes);
        return turn;
    }

    public void Leave(int lineBytes)
    {
        shard.End();
        Interlocked.Decrement(ref _pushes);
        next.Leave(lineBytes);
    }
}
