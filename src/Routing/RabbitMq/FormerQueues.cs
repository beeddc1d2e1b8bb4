using Weir.Routing.Cluster.Sharding;

namespace Weir.Routing.RabbitMq;

/// <summary>Moves the messages that nodes of Weir 0.1 still put into a shard's old queues to the current
/// queues.</summary>
internal sealed class FormerQueues(ShardId shard, ShardContext context)
{
    /// <summary>Runs until it is cancelled.</summary>
    public async Task MoveAsync(CancellationToken cancel)
    {
        var (names, nodes) = (context.Names, context.FormerNodes);
        var own = names.Shard(shard.Destination, shard.Shard);
        List<string> queues = [names.ParkedIndex(shard.Destination, shard.Shard), own];
        // The dead-letter queue belongs to the whole destination, so only the owner of shard 0 moves it.
        if (shard.Shard == 0) queues.Add(names.DeadLetters(shard.Destination));
        while (true)
        {
            // A request for a queue that does not exist closes the channel. So these checks are rare, and are spread
            // randomly so that the shards do not all check at once.
            var (seen, began) = (nodes.Changed.Version, context.Time.GetTimestamp());
            var round = ShardLimits.FindFormerWithin * (1 + context.Random.NextDouble()) / 2;
            List<string> watched = [];
            foreach (var queue in queues)
            {
                // An old agent creates its queue only with its first fragment, so keep watching while such agents
                // exist.
                if (await context.InheritAsync(queue, cancel) || (queue == own && nodes.AreThere)) watched.Add(queue);
            }

            do
            {
                await PauseAsync(watched.Count > 0 ? ShardLimits.InheritEvery : round, seen, cancel);
                foreach (var queue in watched) await context.InheritAsync(queue, cancel);
            }
            while (nodes.Changed.Version == seen && context.Time.GetElapsedTime(began) < round);
        }
    }

    /// <summary>Waits for the pause, or until a Weir 0.1 node joins or leaves. A node that leaves is being upgraded,
    /// and its new lines must not overtake its old ones.</summary>
    private async Task PauseAsync(TimeSpan pause, long seen, CancellationToken cancel)
    {
        using var over = new CancellationTokenSource(pause, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, over.Token);
        try
        {
            await context.FormerNodes.Changed.WaitAsync(seen, either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The pause is over.
        }
    }
}
