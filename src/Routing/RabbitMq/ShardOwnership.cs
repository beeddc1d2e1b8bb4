using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

// Not split: its parts share one lock, one broker session and one lifetime.
/// <summary>The ownership of a shard during one session. It takes fragments from the queue, gives them to the lanes,
/// and acknowledges those that all lanes have finished.</summary>
internal sealed partial class ShardOwnership : IDisposable
{
    private static readonly TimeSpan EndPoll = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly ShardId _shard;
    private readonly DestinationSettings _settings;
    private readonly IBrokerSession _session;
    private readonly ShardContext _context;
    private readonly string _queue;
    private readonly string _index;
    private readonly ShardGate _lease;
    private readonly ShardPublisher _publisher;
    private readonly DeadLetterBox _letters;
    private readonly ParkedQueues _parked;
    private readonly OrphanedLanes _orphans;
    private readonly LaneParking.Owner _parkingOwner;
    private readonly ShardBacklog _backlog;
    private readonly Holdings _holdings = new();
    private readonly ShardLanes _lanes;
    private readonly Signal _toWatch = new(); // set when a message arrives
    private readonly Signal _toCount = new(); // set when a message arrives
    private readonly List<Task> _background = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly CancellationTokenSource _kill = new();
    private BrokerSessionLostException? _lost;
    private long _lastMessage;
    private long _readAt;
    private long _read;
    private long _ownedSinceTicks; // 0 while the shard is not owned

    /// <param name="memory">Finished fragments from all sessions of this owner.</param>
    /// <param name="supervisor">The shard's place in the actor tree: the parent of its lanes.</param>
    public ShardOwnership(
        ShardId shard, DestinationSettings settings, IBrokerSession session, ShardMemory memory, TenantGates gates,
        Supervisor supervisor, ShardContext context)
    {
        (_shard, _settings, _session, _context) = (shard, settings, session, context);
        _queue = context.Names.Shard(shard.Destination, shard.Shard);
        _index = context.Names.ParkedIndex(shard.Destination, shard.Shard);
        _lease = new ShardGate(session, context.Time);
        _publisher = new ShardPublisher(shard, _lease, context);
        _letters = new DeadLetterBox(context, shard.Destination);
        _lanes = new ShardLanes(shard, memory, gates, _lease, AddDeadLetter, supervisor, context);
        _backlog = new ShardBacklog(shard, session, context);
        _parked = new ParkedQueues(shard, session, _publisher, work => Track(WorkAsync(work)), context);
        _orphans = new OrphanedLanes(shard, settings, _parked, context);
        _parkingOwner = new LaneParking.Owner(() => Interlocked.Increment(ref _lastMessage), AddDeadLetter, WorkAsync);
    }

    /// <summary>The shard's state; null until it is certain that no other node owns the shard.</summary>
    public ShardStatus? Status
    {
        get
        {
            var since = Volatile.Read(ref _ownedSinceTicks);
            if (since == 0) return null;
            var lanes = _lanes.All;
            var oldest = TimeSpan.Zero;
            foreach (var lane in lanes)
                if (lane.Lane.Backlog().OldestAge is var age && age > oldest) oldest = age;
            var parked = lanes.Count(lane => lane.Lane.Route != LaneRoute.Direct);
            return new ShardStatus(
                new OwnedShard(
                    _shard.Destination, _shard.Shard, _backlog.Unread, _holdings.Count, oldest,
                    new DateTimeOffset(since, TimeSpan.Zero), parked)
                {
                    DeadLetters = _backlog.DeadLetters,
                },
                _holdings.Bytes, [.. lanes.Select(lane => lane.Status), .. _orphans.Statuses]);
        }
    }

    /// <inheritdoc cref="OrphanedLanes.DiscardAsync"/>
    public ValueTask<long> DiscardAsync(string id, CancellationToken cancel) => _orphans.DiscardAsync(id, cancel);

    /// <summary>Whether this node owns the shard and the broker holds nothing for it.</summary>
    /// <exception cref="BrokerSessionLostException">The session with the broker was lost.</exception>
    public async ValueTask<bool> IsEmptyAsync(CancellationToken cancel) =>
        IsIdle && await _session.InspectAsync(_queue, cancel) is { Unread: 0, IsOwn: true }
        && _session.MessagesRead == Volatile.Read(ref _read) && IsIdle;

    /// <summary>Runs until it is stopped or loses the shard.</summary>
    /// <param name="stop">Requests a graceful stop: running pushes finish, and no new ones start.</param>
    /// <exception cref="BrokerSessionLostException">The session with the broker was lost.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await using var stopping = stop.UnsafeRegister(
            static state => ((CancellationTokenSource)state!).Cancel(), _ending);
        try
        {
            await Task.WhenAll(
                GuardAsync(ReadAsync), GuardAsync(TakeAsync), GuardAsync(WatchAsync), GuardAsync(CountAsync));
        }
        finally
        {
            await EndAsync();
        }

        if (_lost is not null) throw _lost;
    }

    private bool IsIdle => Volatile.Read(ref _ownedSinceTicks) != 0 && _holdings.Count == 0
        && _parked.Found().Count == 0 && _lanes.All.All(lane => lane.Lane.Route == LaneRoute.Direct);

    /// <summary>Whether the shard needs no checks until a message arrives. Its queue is empty, so the broker delivers
    /// any new message at once.</summary>
    private bool IsAtRest => IsIdle && _backlog.Unread == 0 && _orphans.Statuses.Count == 0;

    /// <summary>Whether no message has arrived within <see cref="ShardLimits.LookEvery"/>.</summary>
    private bool IsQuiet => _context.Time.GetElapsedTime(Volatile.Read(ref _readAt)) > ShardLimits.LookEvery;

    /// <summary>Whether unfinished fragments are keeping the broker from delivering more, or are about to.</summary>
    private bool IsFull => _holdings.Count >= ShardLimits.FullAt || (IsQuiet && _backlog.Unread > 0);

    /// <summary>Call only after <see cref="RunAsync"/> has returned.</summary>
    public void Dispose()
    {
        _ending.Dispose();
        _kill.Dispose();
    }

    /// <summary>Runs one of the ownership's loops. When it ends, the other loops are cancelled.</summary>
    private async Task GuardAsync(Func<CancellationToken, Task> loop)
    {
        try
        {
            await loop(_ending.Token);
        }
        catch (BrokerSessionLostException lost)
        {
            _lost ??= lost;
        }
        catch (OperationCanceledException) when (_ending.IsCancellationRequested)
        {
            // It was cancelled as intended.
        }
        finally
        {
            _ending.Cancel();
        }
    }

    private async Task ReadAsync(CancellationToken cancel)
    {
        await _session.ConsumeAsync(_index, QueueUse.ParkedIndex, cancel);
        while (true)
        {
            var message = await _session.ReadAsync(cancel);
            Volatile.Write(ref _readAt, _context.Time.GetTimestamp());
            if (message.Queue == _queue) Route(message);
            else _parked.Hold(message);
            Interlocked.Increment(ref _read);
            _toWatch.Set();
            _toCount.Set();
        }
    }

    /// <summary>Gives a fragment to its lanes.</summary>
    private void Route(BrokerMessage message)
    {
        if (!FragmentMessage.TryRead(message.Body, out var fragment, out var fault))
        {
            AddDeadLetter(_session, message, fault.ToString());
            return;
        }

        if (fragment.Header.HeaderLength > ShardLimits.HeaderBytesMax)
        {
            AddDeadLetter(_session, message, "its node, destination and tenant are too long");
            return;
        }

        var taken = new ShardMessage(
            Interlocked.Increment(ref _lastMessage), message, fragment, _session, _holdings, _context.Ledger,
            _context.Time.GetTimestamp());
        var only = fragment.Fields.Endpoint;
        EndpointSettings[] owed = [.. _settings.Endpoints.Where(endpoint =>
            only.Length == 0 || only == endpoint.Name || endpoint.FormerNames.Contains(only))];
        taken.OweTo(owed.Length);
        foreach (var endpoint in owed) _lanes.Add(endpoint, taken);
        if (owed.Length == 0) AddDeadLetter(taken);
        taken.Release();
    }

    /// <summary>Acquires the shard, takes over the messages in its queues without a version in their name, and starts
    /// consuming its queue.</summary>
    private async Task TakeAsync(CancellationToken cancel)
    {
        await _context.InheritAsync(_index, cancel);
        await OwnAsync(cancel);
        await _context.InheritAsync(_queue, cancel);
        await _session.ConsumeAsync(_queue, QueueUse.Shard, cancel);
        // The dead-letter queue belongs to the whole destination, so only the owner of shard 0 moves it.
        if (_shard.Shard == 0) await _context.InheritAsync(_context.Names.DeadLetters(_shard.Destination), cancel);
        await Task.Delay(Timeout.InfiniteTimeSpan, _context.Time, cancel); // the ownership ends with any of its loops
    }

    private async Task WatchAsync(CancellationToken cancel)
    {
        var atRest = ShardLimits.LookAtIdleEvery;
        for (var expiredAt = _context.Time.GetTimestamp(); ; await PauseAsync(_toWatch, atRest, cancel))
        {
            if (_lease.Unproved > ShardLimits.LeaseEnd)
                throw new BrokerSessionLostException("timed out waiting for the broker");
            LookAtLanes();
            ResumeParked();
            _parked.Tend();
            if (_context.Time.GetElapsedTime(expiredAt) < ShardLimits.ExpireEvery) continue;
            await _lanes.ExpireAsync(NodeDelivery.IdleMax);
            expiredAt = _context.Time.GetTimestamp();
        }
    }

    /// <summary>Waits until the next check of the shard.</summary>
    /// <param name="fragment">A signal that is set when a message arrives, which ends an idle wait.</param>
    /// <param name="atRest">The wait while the shard is idle, aligned so that all shards wake together.</param>
    private async ValueTask PauseAsync(Signal fragment, TimeSpan atRest, CancellationToken cancel)
    {
        if (IsAtRest) await fragment.WaitAsync(CommonPeriod.Rest(atRest, _context.Time), _context.Time, cancel);
        else await Task.Delay(ShardLimits.LookEvery, _context.Time, cancel);
    }

    /// <summary>Polls the length of the shard's queue: periodically for the status, and more often when messages stop
    /// arriving while some are unfinished, because those may have used up the prefetch limit. While the shard is idle,
    /// polls only the dead-letter queue, because other shards add to it too.</summary>
    private async Task CountAsync(CancellationToken cancel)
    {
        var atRest = _backlog.HasLetters ? ShardLimits.CountLettersEvery : Timeout.InfiniteTimeSpan;
        for (var countedAt = 0L; ; await PauseAsync(_toCount, atRest, cancel))
        {
            if (countedAt != 0 && !(IsQuiet && _holdings.Count > 0)
                && _context.Time.GetElapsedTime(countedAt) < ShardLimits.CountEvery) continue;
            countedAt = _context.Time.GetTimestamp();
            if (!IsAtRest)
            {
                await _backlog.CountAsync(cancel);
                await _orphans.CountAsync(cancel);
            }

            await _backlog.CountLettersAsync(cancel);
        }
    }

    /// <summary>Waits until this session is the active consumer of the shard's index queue, which lists the parked
    /// lanes, and has read all its messages. That proves that no other node owns the shard. Then starts the
    /// ownership.</summary>
    private async ValueTask OwnAsync(CancellationToken cancel)
    {
        while (await _session.InspectAsync(_index, cancel) is not { Unread: 0, IsOwn: true }
            || _session.MessagesRead != Volatile.Read(ref _read))
            await Task.Delay(ShardLimits.LookEvery, _context.Time, cancel);
        Volatile.Write(ref _ownedSinceTicks, _context.Time.GetUtcNow().UtcTicks);
        _context.ShardEvents.ShardTaken(_shard);
        _parked.Own();
        ResumeParked(); // must precede the first message from the shard's queue
    }

    private async Task EndAsync()
    {
        var lanes = _lanes.All;
        foreach (var lane in lanes) lane.Lane.Close();
        if (_lost is not null) _lease.Close();
        var began = _context.Time.GetTimestamp();
        while (_lost is null
            ? lanes.Any(lane => lane.IsFinishing) && _context.Time.GetElapsedTime(began) < ShardLimits.HandoverMax
            : _lease.IsPushing && _lease.Unproved < BrokerLimits.LeaseMax)
            await Task.Delay(EndPoll, _context.Time);
        // Stop the writers first, because they use memory that belongs to the sessions.
        foreach (var lane in lanes) await lane.DisposeAsync();
        _kill.Cancel();
        foreach (var lane in lanes) await lane.Parking;
        foreach (var task in _background.ToArray()) await task;
        if (_ownedSinceTicks != 0) _context.ShardEvents.ShardLeft(_shard, _lost?.Message);
        Volatile.Write(ref _ownedSinceTicks, 0);
    }

    /// <summary>Stores dead letters and then calls back. It never waits.</summary>
    private void AddDeadLetter(IReadOnlyList<DeadLetter> letters, Action kept) => Track(WorkAsync(async cancel =>
    {
        foreach (var letter in letters) await _letters.KeepAsync(letter, cancel);
        kept();
    }));

    /// <summary>Stores an unreadable or invalid message as a dead letter, and then acknowledges it.</summary>
    /// <param name="from">The message's session.</param>
    private void AddDeadLetter(IBrokerSession from, BrokerMessage message, string fault)
    {
        _context.ShardEvents.ShardMessageDamaged(_shard, fault, message.Body.Length);
        Track(WorkAsync(async cancel =>
        {
            await _letters.KeepDamagedAsync(message.Body, fault, cancel);
            from.Acknowledge(message);
        }));
    }

    /// <summary>Makes a resent letter a dead letter again, because its endpoint is no longer configured.</summary>
    private void AddDeadLetter(ShardMessage message)
    {
        message.Retain();
        var fields = message.Content.Fields;
        var lane = new LaneKey(_shard.Destination, fields.Endpoint, fields.Tenant, _shard.Shard);
        var letter = new DeadLetter(
            lane, message.Facts, message.Body.ToArray(), DropReason.NoEndpoint, 0,
            "no endpoint has this name", _context.Time.GetUtcNow())
        {
            CameWith = fields,
        };
        AddDeadLetter([letter], () =>
        {
            _context.Ledger.Refused(message);
            message.Release();
        });
    }

    private void Track(Task task)
    {
        lock (_gate)
        {
            _background.RemoveAll(one => one.IsCompletedSuccessfully);
            _background.Add(task);
        }
    }
}
