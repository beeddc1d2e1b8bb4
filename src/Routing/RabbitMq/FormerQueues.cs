using Weir.Routing.Cluster.Sharding;

namespace Weir.Routing.RabbitMq;

/// <summary>The queues of a shard that nodes of version 0.1 use. What those nodes still put there is moved.</summary>
internal sealed class FormerQueues(ShardId shard, ShardContext context)
{
    /// <summary>Runs until it is cancelled.</summary>
    public async Task MoveAsync(CancellationToken cancel)
    {
        var (names, nodes) = (context.Names, context.FormerNodes);
        var own = names.Shard(shard.Destination, shard.Shard);
        List<string> queues = [names.ParkedIndex(shard.Destination, shard.Shard), own];
        // This one belongs to the destination: one of its owners moves it.
        if (shard.Shard == 0) queues.Add(names.DeadLetters(shard.Destination));
        while (true)
        {
            // Asking for a queue that does not exist costs a channel: it is rare, and shards do not ask at one time.
            var (seen, began) = (nodes.Changed.Version, context.Time.GetTimestamp());
            var round = ShardLimits.FindFormerWithin * (1 + context.Random.NextDouble()) / 2;
            List<string> watched = [];
            foreach (var queue in queues)
            {
                // An agent makes its queue with its first fragment.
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
