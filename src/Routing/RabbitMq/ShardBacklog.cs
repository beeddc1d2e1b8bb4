using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>What the broker holds for a shard, at the last count.</summary>
internal sealed class ShardBacklog(ShardId shard, IBrokerSession session, ShardContext context)
{
    private readonly string _queue = context.Names.Shard(shard.Destination, shard.Shard);
    private readonly string _letters = context.Names.DeadLetters(shard.Destination);
    private long _unread;
    private long _deadLetters = -1; // not counted yet

    /// <summary>The messages that have not been delivered to any consumer.</summary>
    public long Unread => Volatile.Read(ref _unread);

    /// <summary>The number of the destination's dead letters; null if it is not known yet, or another owner reports
    /// it.</summary>
    public long? DeadLetters => Volatile.Read(ref _deadLetters) is >= 0 and var letters ? letters : null;

    /// <summary>Whether this shard counts the dead letters. They belong to the whole destination, so only shard 0
    /// does.</summary>
    public bool HasLetters => shard.Shard == 0;

    public async ValueTask CountAsync(CancellationToken cancel) =>
        Volatile.Write(ref _unread, await session.CountAsync(_queue, cancel));

    public async ValueTask CountLettersAsync(CancellationToken cancel)
    {
        if (HasLetters) Volatile.Write(ref _deadLetters, await session.CountAsync(_letters, cancel));
    }
}
