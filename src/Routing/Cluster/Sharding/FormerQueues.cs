namespace Weir.Routing.Cluster.Sharding;

/// <summary>The queues of a shard that nodes of version 0.1 use. What those nodes still put there is moved.</summary>
internal sealed class FormerQueues(ShardId shard, ShardContext context)
{
    /// <summary>Runs until it is cancelled.</summary>
    public async Task MoveAsync(CancellationToken cancel)
    {
        var names = context.Names;
        List<string> queues =
            [names.ParkedIndex(shard.Destination, shard.Shard), names.Shard(shard.Destination, shard.Shard)];
        // This one belongs to the destination: one of its owners moves it.
        if (shard.Shard == 0) queues.Add(names.DeadLetters(shard.Destination));
        while (true)
        {
            var seen = context.FormerNodes.Changed.Version;
            var isAny = context.FormerNodes.AreThere; // it makes its queue with its first fragment
            foreach (var queue in queues) isAny |= await context.InheritAsync(queue, cancel);
            // Asking for a queue that does not exist costs a channel: the shards do not ask at the same time.
            var pause = isAny ? ShardLimits.InheritEvery
                : ShardLimits.FindFormerWithin * (1 + context.Random.NextDouble()) / 2;
            await PauseAsync(pause, seen, cancel);
        }
    }

    /// <summary>It ends when such a node comes or goes: one that goes is upgraded, and its new lines must not overtake
    /// the former ones.</summary>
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
