using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Limits of the writer nodes of a cluster.</summary>
public static class ShardLimits
{
    /// <summary>A shard with this many unfinished fragments counts as full. It is half of the broker's prefetch
    /// count.</summary>
    public static readonly int FullAt = BrokerLimits.InHandMax(QueueUse.Shard) / 2;

    /// <summary>The most lanes of a node that read their backlog from their own broker queues (see
    /// <see cref="LaneParking"/>) at the same time.</summary>
    public const int DrainsMax = 64;

    /// <summary>The most parked queues of one lane. Once it has more than one, agents stop sending for it, so the
    /// further queues take only fragments that are already on their way: at most the content of the shard's own
    /// queue.</summary>
    public const int ParkedQueuesMax = 8;

    /// <summary>Free parked queues that are kept ready. A new one cannot be used at once, and until then the lane's
    /// fragments would take room from other lanes. Two are enough for a tenant with two endpoints in trouble.</summary>
    public const int SpareQueues = 2;

    /// <summary>The most finished fragments that a lane remembers, so that a redelivered one is not sent
    /// again.</summary>
    public const int HandledMax = 4096;

    /// <summary>The most fragments in one push. Many hosts may each send small ones.</summary>
    public const int PushFragmentsMax = 1024;

    /// <summary>The largest header of a fragment from an agent. The rest of the header's space is for fields that other
    /// nodes add.</summary>
    public const int HeaderBytesMax = 2048;

    /// <summary>Longest tenant name, in bytes, so that the header has room for other names. Loki allows 150.</summary>
    public const int TenantBytesMax = 1024;

    /// <summary>How long a lane waits for more fragments, for example from other hosts, while its fragments fill less
    /// than half a push.</summary>
    public static readonly TimeSpan FillDelayMax = TimeSpan.FromMilliseconds(100);

    /// <summary>How long running pushes may take when a shard is handed over.</summary>
    public static readonly TimeSpan HandoverMax = TimeSpan.FromSeconds(12);

    /// <summary>The delay before a message that the broker rejected is published again.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>While the shard is full (see <see cref="FullAt"/>), a lane without progress for this long is parked:
    /// its fragments move to a separate queue, so that the broker can deliver those of other lanes.</summary>
    public static readonly TimeSpan StuckMax = TimeSpan.FromMilliseconds(750);

    /// <summary>While the shard is full and another of its lanes has nothing to send, a lane whose oldest fragment has
    /// waited this long is parked: its fragments move to a separate queue.</summary>
    public static readonly TimeSpan HoldUpMax = TimeSpan.FromSeconds(1);

    /// <summary>A lane without progress for this long is parked (its fragments move to a separate queue) even if the
    /// shard is not full. If the node died, the outcome of all fragments that it still held would be unknown.</summary>
    public static readonly TimeSpan TroubleMax = TimeSpan.FromSeconds(5);

    /// <summary>The longest time that a message stays unacknowledged. After it, a fragment moves to its lane's parked
    /// queue, or is read again if it came from there, and an index note is republished. It is below
    /// <see cref="BrokerLimits.HoldMax"/>, so that the broker does not consider the consumer dead.</summary>
    public static readonly TimeSpan HeldMax = TimeSpan.FromMinutes(8);

    /// <summary>A session that the broker has not confirmed for this long is abandoned, with its running pushes. The
    /// broker itself closes it after twice <see cref="BrokerLimits.LeaseMax"/> at the earliest.</summary>
    public static readonly TimeSpan LeaseEnd = BrokerLimits.LeaseMax * 2 - TimeSpan.FromSeconds(2);

    /// <summary>A parked queue that no lane has used for this long is deleted, unless it is one of the
    /// <see cref="SpareQueues"/>.</summary>
    public static readonly TimeSpan FreeMax = TimeSpan.FromMinutes(10);

    /// <summary>How often an owner checks its lanes and its lease.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(150);

    /// <summary>How often an owner checks a shard that holds no fragments. A new fragment ends this wait.</summary>
    public static readonly TimeSpan LookAtIdleEvery = TimeSpan.FromMinutes(1);

    /// <summary>How often an owner looks for idle lanes to end.</summary>
    public static readonly TimeSpan ExpireEvery = TimeSpan.FromMinutes(1);

    /// <summary>How often an owner asks for the length of its queues, for the status.</summary>
    public static readonly TimeSpan CountEvery = TimeSpan.FromSeconds(2);

    /// <summary>How often an owner asks for the number of dead letters while its shard holds no fragments.</summary>
    public static readonly TimeSpan CountLettersEvery = TimeSpan.FromSeconds(20);
}
