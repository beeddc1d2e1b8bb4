using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Membership;

/// <summary>Publishes this node's state periodically, and at once after a change. A standalone node has no recipients,
/// and refreshes its state when it is queried.</summary>
/// <param name="describe">Builds the state, except for sequence, name, version, roles, uptime, draining and clock,
/// which this class fills in.</param>
public sealed class Presence(NodeLink link, Members members, Func<NodeState> describe, TimeProvider time)
{
    private static readonly TimeSpan GoodbyeWithin = TimeSpan.FromSeconds(1);

    private readonly Signal _changed = new();
    private readonly Lock _gate = new(); // serialises the calls of describe
    private readonly ByteGate _turn = new(bytesMax: 0, countMax: 1); // keeps the published states in order
    private readonly long _startedAt = time.GetTimestamp();
    private long _sequence;
    private long _describedAt; // when the state was last built; 0 for never
    private volatile bool _hasPublished;
    private volatile bool _isDraining;
    private volatile bool _isOutdated; // something has changed since the state was last built

    public bool IsDraining => _isDraining;

    /// <summary>Signals that the node's state has changed and should be published.</summary>
    public void Changed()
    {
        _isOutdated = true;
        _changed.Set();
    }

    /// <summary>Marks this node as draining, so that it gets no more shards, and publishes that at once.</summary>
    public void Drain()
    {
        _isDraining = true;
        Changed();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await PublishAsync(cancel);
            var published = time.GetTimestamp();
            var every = link.IsAlone ? CommonPeriod.Rest(MembershipLimits.PublishAloneEvery, time)
                : HasOthers ? MembershipLimits.PublishEvery : MembershipLimits.PublishUnheardEvery;
            var isChanged = false;
            while (!isChanged)
            {
                var left = every - time.GetElapsedTime(published);
                if (left <= TimeSpan.Zero) break;
                var expiry = link.IsAlone ? left : members.Expire();
                isChanged = await _changed.WaitAsync(expiry < left ? expiry : left, time, cancel);
            }

            var gap = MembershipLimits.PublishGapMin - time.GetElapsedTime(published);
            if (gap > TimeSpan.Zero) await Task.Delay(gap, time, cancel);
        }
    }

    /// <summary>Sends the current state, ahead of any message that the caller sends afterwards.</summary>
    internal async ValueTask PublishAsync(CancellationToken cancel)
    {
        await _turn.EnterAsync(0, cancel);
        try
        {
            _hasPublished = true;
            await link.SendAsync(null, new NodeMessage { State = Describe() }, cancel);
        }
        finally
        {
            _turn.Exit(0);
        }
    }

    /// <summary>Updates this node's own entry in <see cref="Members"/>, unless it is recent enough.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            // In a cluster, the publishing loop refreshes the state often enough.
            var isRecent = HasOthers || time.GetElapsedTime(_describedAt) < MembershipLimits.PublishGapMin;
            if (_describedAt != 0 && (!isRecent || _isOutdated)) ListSelf();
        }
    }

    /// <summary>Puts this node's current state into <see cref="Members"/>, and sends nothing. A node calls it before it
    /// says that it is ready, because its first published state takes a moment to come back.</summary>
    internal void ListSelf()
    {
        lock (_gate)
        {
            var message = link.Sign(new NodeMessage { State = Describe() });
            members.Take(message, message.CalculateSize());
        }
    }

    /// <summary>Like <see cref="Refresh"/>, but rebuilds the state even if it is recent. It sends nothing.</summary>
    internal void RefreshNow()
    {
        lock (_gate)
        {
            _isOutdated = true;
            Refresh();
        }
    }

    /// <summary>Sends a goodbye to all nodes. Best effort.</summary>
    public async ValueTask LeaveAsync()
    {
        using var late = new CancellationTokenSource(GoodbyeWithin, time);
        try
        {
            // Publish a state first if there was none: other nodes ignore the goodbye of an unknown node.
            if (!_hasPublished) await PublishAsync(late.Token);
            await link.SendAsync(null, new NodeMessage { Goodbye = new Goodbye() }, late.Token);
        }
        catch (OperationCanceledException)
        {
            // The other nodes will notice that this one has stopped reporting.
        }
    }

    private bool HasOthers => members.HasOthers || link.HasTwin;

    private NodeState Describe()
    {
        lock (_gate)
        {
            _isOutdated = false;
            var state = describe();
            state.Sequence = ++_sequence;
            state.Name = link.Self.Name;
            state.Version = link.Self.Version;
            state.Roles.Add(link.Self.Roles);
            state.UptimeMs = (long)time.GetElapsedTime(_startedAt).TotalMilliseconds;
            state.IsDraining = _isDraining;
            state.ClockMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            _describedAt = time.GetTimestamp();
            return state;
        }
    }
}
