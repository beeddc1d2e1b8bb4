using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>What the shard owners of a process share.</summary>
/// <param name="Node">Id of this node.</param>
internal sealed record ShardContext(
    IBroker Broker, ShardNames Names, string Node, NodeEvents Events, TimeProvider Time, Random Random)
    : PushingContext(new Supervisor("shards", "shards", Events, Time), Events, Time)
{
    // A dead letter's number is the time in milliseconds, shifted left by this many bits. That orders letters by age,
    // and allows 4,096 per millisecond.
    private const int LettersInMillisecond = 12;

    private long _lastLetter;

    /// <summary>Records the outcomes of fragments that came through the broker.</summary>
    public HandoverNotes Ledger { get; init; } = new(null);

    public ShardEvents ShardEvents { get; } = new(Events);

    /// <summary>Limits how many lanes read their backlog from their own broker queues (see <see cref="LaneParking"/>)
    /// at the same time.</summary>
    public ByteGate Drains { get; } = new(long.MaxValue, ShardLimits.DrainsMax);

    /// <summary>Moves the messages from the corresponding queue without a version in its name to the given
    /// queue.</summary>
    /// <returns>Whether the old queue exists.</returns>
    public ValueTask<bool> InheritAsync(string queue, CancellationToken cancel) =>
        Broker.MoveAsync(Names.FormerOf(queue), queue, cancel);

    /// <summary>A number for a dead letter, higher than all before it.</summary>
    public long NextLetter()
    {
        var now = Time.GetUtcNow().ToUnixTimeMilliseconds() << LettersInMillisecond;
        while (true)
        {
            var last = Volatile.Read(ref _lastLetter);
            var next = Math.Max(last + 1, now);
            if (Interlocked.CompareExchange(ref _lastLetter, next, last) == last) return next;
        }
    }
}

/// <summary>A shard of one destination.</summary>
internal readonly record struct ShardId(string Destination, int Shard);
