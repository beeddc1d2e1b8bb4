using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>The writers of one node in a RabbitMQ cluster. Acquires the shards that are assigned to the node, and
/// delivers the fragments in their queues.</summary>
/// <remarks>There is one instance per process. Thread-safe.</remarks>
/// <seealso href="docs/decisions/0016-sharded-writers.md"/>
public sealed class ShardedWriters : IClusterWriters, IShardOwners, IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Shards> _destinations = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _applying = new(1, 1);
    private readonly ShardContext _context;
    private readonly TenantGates _gates;
    private readonly int _shards;
    private readonly IDisposable[] _gauges;
    private Func<string, IReadOnlyList<string>> _writersOf = _ => [];
    private bool _isDraining;

    /// <param name="node">Id of this node.</param>
    /// <param name="shards">Number of shards of each destination; the same on all nodes.</param>
    /// <param name="pauses">The node's paused lanes.</param>
    /// <param name="ledger">Records the outcomes of fragments; null if no ledger is kept.</param>
    public ShardedWriters(
        IBroker broker, ShardNames names, string node, int shards, TenantGates gates, LanePauses pauses,
        NodeEvents events, TimeProvider time, Random random, IHandoverLedger? ledger = null)
    {
        _context = new ShardContext(broker, names, node, events, time, random)
        {
            Pauses = pauses, Ledger = new HandoverNotes(ledger),
        };
        _gates = gates;
        _shards = shards;
        _gauges =
        [
            ShardGauges.Register(events.Metrics, () => Statuses()),
            LaneGauges.Register(events.Metrics, () => Lanes),
        ];
    }

    /// <summary>The parent of the shards in the actor tree.</summary>
    public Supervisor Supervisor => _context.Supervisor;

    /// <inheritdoc/>
    public IReadOnlyList<OwnedShard> Owned => [.. Statuses().Select(status => status.Shard)];

    /// <inheritdoc/>
    public IReadOnlyList<LaneStatus> Lanes => [.. Statuses().SelectMany(status => status.Lanes)];

    /// <summary>Destinations that have endpoints in this node's configuration.</summary>
    public IReadOnlyList<string> Destinations
    {
        get
        {
            lock (_gate) return [.. _destinations.Keys.Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Applies new settings. Returns when nothing uses the old endpoints.</summary>
    public async ValueTask ApplyAsync(string destination, DestinationSettings settings)
    {
        if (settings.Endpoints.Count == 0)
        {
            await RemoveAsync(destination, CancellationToken.None);
            return;
        }

        await _applying.WaitAsync();
        try
        {
            if (Change(destination, settings) is { } changed)
                await Task.WhenAll(changed.Owners.Select(owner => owner.ApplyAsync(settings).AsTask()));
        }
        finally
        {
            _applying.Release();
        }
    }

    /// <summary>Gives the destination's shards back, so that other nodes can take them.</summary>
    public async ValueTask RemoveAsync(string destination, CancellationToken cancel)
    {
        Shards? removed;
        await _applying.WaitAsync(cancel);
        try
        {
            lock (_gate)
            {
                if (!_destinations.Remove(destination, out removed)) return;
            }

            await EndAsync([removed]);
        }
        finally
        {
            _applying.Release();
        }
    }

    /// <summary>Acquires and releases shards according to the list of live writers. Never blocks.</summary>
    /// <param name="writersOf">Ids of the live writers that have endpoints for a destination, including this node. It
    /// is called again for new destinations.</param>
    /// <returns>The number of shards that this node starts to acquire or release.</returns>
    public int Assign(Func<string, IReadOnlyList<string>> writersOf)
    {
        lock (_gate)
        {
            _writersOf = writersOf;
            return Rebalance();
        }
    }

    /// <inheritdoc/>
    public int Rebalance()
    {
        lock (_gate) return _isDraining ? 0 : _destinations.Sum(one => Assign(one.Key, one.Value));
    }

    /// <inheritdoc/>
    public async ValueTask<long> DiscardAsync(string lane, CancellationToken cancel)
    {
        ShardOwner[] owners;
        lock (_gate) owners = [.. _destinations.Values.SelectMany(one => one.Owners)];
        var discarded = await Task.WhenAll(owners.Select(owner => owner.DiscardAsync(lane, cancel).AsTask()));
        return discarded.Sum();
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, int>> CountEmptyAsync(CancellationToken cancel)
    {
        (string Destination, ShardOwner Owner)[] owners;
        lock (_gate) owners = [.. _destinations.SelectMany(one => one.Value.Owners.Select(owner => (one.Key, owner)))];
        var empty = await Task.WhenAll(owners.Select(async one =>
            (one.Destination, IsEmpty: await one.Owner.IsEmptyAsync(cancel))));
        return empty.Where(one => one.IsEmpty).CountBy(one => one.Destination).ToDictionary();
    }

    /// <summary>Reassigns the shards whenever the live writers change, until it is cancelled.</summary>
    public async Task FollowAsync(ILiveWriters live, CancellationToken cancel)
    {
        for (var writers = live.Writers; ; writers = await live.ChangedAsync(writers, cancel))
            Assign(live.WritersOf);
    }

    /// <summary>Stops acquiring shards, finishes running pushes and releases all shards. Takes at most a little longer
    /// than <see cref="ShardLimits.HandoverMax"/>.</summary>
    public async Task DrainAsync()
    {
        Shards[] all;
        lock (_gate)
        {
            _isDraining = true;
            all = [.. _destinations.Values];
        }

        await EndAsync(all);
    }

    public async ValueTask DisposeAsync()
    {
        await DrainAsync();
        _context.Refusals.Dispose();
        foreach (var gauge in _gauges) gauge.Dispose();
        _applying.Dispose();
    }

    private IReadOnlyList<ShardStatus> Statuses()
    {
        ShardOwner[] owners;
        lock (_gate) owners = [.. _destinations.Values.SelectMany(one => one.Owners)];
        return [.. owners.Select(owner => owner.Status).OfType<ShardStatus>()];
    }

    private static Task EndAsync(Shards[] ending)
    {
        foreach (var shards in ending)
            foreach (var owner in shards.Owners) owner.End();
        return Task.WhenAll(ending.SelectMany(shards => shards.Runs));
    }

    /// <returns>The destination's shards if its endpoints have changed; otherwise null.</returns>
    private Shards? Change(string destination, DestinationSettings settings)
    {
        lock (_gate)
        {
            if (_isDraining) return null;
            if (_destinations.TryGetValue(destination, out var known))
            {
                if (known.Settings.Endpoints.SequenceEqual(settings.Endpoints)) return null;
                known.Settings = settings;
                return known;
            }

            ShardOwner[] owners = [.. Enumerable.Range(0, _shards).Select(shard =>
                new ShardOwner(new ShardId(destination, shard), settings, _gates, _context))];
            var added = new Shards(owners, [.. owners.Select(owner => owner.RunAsync())]) { Settings = settings };
            _destinations[destination] = added;
            Assign(destination, added);
            return null;
        }
    }

    /// <summary>Tells each owner of a destination whether its shard is assigned to this node. Call it under the
    /// lock.</summary>
    private int Assign(string destination, Shards shards)
    {
        var owners = ShardAssignment.OwnersOf(destination, shards.Owners.Length, _writersOf(destination));
        var changes = 0;
        for (var shard = 0; shard < shards.Owners.Length; shard++)
        {
            var isOurs = owners.Count > 0 && owners[shard] == _context.Node;
            if (shards.Owners[shard].Want(isOurs)) changes++;
        }

        return changes;
    }

    private sealed record Shards(ShardOwner[] Owners, Task[] Runs)
    {
        public required DestinationSettings Settings { get; set; }
    }
}
