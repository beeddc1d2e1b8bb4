using System.Text;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.RabbitMq;

/// <summary>Hands the fragments of a lane to the broker, in order. The spool keeps each one until the
/// broker has confirmed it.</summary>
/// <remarks>Publishes one fragment at a time, because a full queue can reject one message and accept the next, which
/// would change their order.</remarks>
internal sealed class LaneForwarder : LaneRunner
{
    private static readonly TimeSpan HeldBackPoll = TimeSpan.FromSeconds(1);
    private static readonly Backoff Pause = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));

    private readonly ILaneQueue _lane;
    private readonly ClusterRoute _route;
    private readonly PushingContext _context;
    private readonly Random _random;
    private readonly ForwarderMetrics _metrics;
    private readonly int _shard;
    private readonly string _queue;
    private bool _isDeclared;
    private long _handedOver; // the id of the last fragment that the broker has confirmed

    public LaneForwarder(ILaneQueue lane, ClusterRoute route, PushingContext context, Random random)
        : base("forwarder", lane, endpoint: null, lineBytesMax: 0, context)
    {
        _lane = lane;
        _route = route;
        _context = context;
        _random = random;
        _metrics = ForwarderMetrics.Of(context.Events.Metrics, lane.Key.Destination);
        _shard = ShardHash.ShardOf(route.Node, lane.Key.Tenant, lane.Key.Partition, route.Shards);
        _queue = route.Names.Shard(lane.Key.Destination, _shard);
    }

    public override LaneStatus Status => _lane.Refusals.AddTo(base.Status);

    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        while (InFlight.Count > 0)
        {
            Progress.Sending(InFlight.Count);
            var fragment = InFlight[0];
            var letters = Refuse(fragment);
            if (letters.Count == 0 && !await TryHandOverAsync(fragment, cancel))
            {
                letters = Refuse(fragment, DropReason.MessageTooLarge,
                    $"the broker rejects a message of {fragment.Body.Length} bytes: raise its max_message_size");
            }

            _lane.Acknowledge([fragment], letters);
            InFlight.RemoveAt(0);
        }
    }

    /// <summary>Publishes a fragment, and retries until the broker has confirmed it.</summary>
    /// <returns>False if the fragment is too large for the broker.</returns>
    private async ValueTask<bool> TryHandOverAsync(Fragment fragment, CancellationToken cancel)
    {
        var isResent = IsInDoubt;
        var message = Message(fragment, isResent);
        for (var failures = 1; ; failures++)
        {
            await ResumedAsync(cancel);
            await AdmittedAsync(cancel);
            var outcome = await PublishAsync(message, cancel);
            if (outcome == PublishOutcome.Confirmed) break;
            if (outcome == PublishOutcome.TooLarge) return false;
            var delay = Pause.Delay(failures, _random);
            Progress.Troubled(LaneState.Retrying, Classify(outcome), delay);
            if (outcome == PublishOutcome.Unknown && !isResent)
                message = Message(fragment, isResent = true);
            await DelayAsync(delay, cancel);
            _metrics.Retries.Increment();
        }

        _handedOver = fragment.Id;
        Progress.Settled(fragment.Body.Length);
        _metrics.Fragments.Increment();
        _metrics.Entries.Add((long)fragment.Facts.Entries);
        _metrics.Bytes.Add((long)fragment.Body.Length);
        return true;
    }

    /// <summary>Waits while a writer asks agents to stop sending, because too much of this tenant's data is queued for
    /// a failing endpoint.</summary>
    private async ValueTask AdmittedAsync(CancellationToken cancel)
    {
        while (_route.HeldBackBy(_lane.Key.Destination, _lane.Key.Tenant, _shard) is { Length: > 0 } endpoint)
        {
            Progress.Troubled(
                LaneState.Throttled,
                LaneFaults.ParkedFull.Create().With("endpoint", DisplayUrl.ShowEndpoint(endpoint)), HeldBackPoll);
            await DelayAsync(HeldBackPoll, cancel);
        }
    }

    /// <summary>Publishes a message without waiting for a connection, so that a disconnected lane shows its fault and
    /// does not delay a stop.</summary>
    private async ValueTask<PublishOutcome> PublishAsync(byte[] message, CancellationToken cancel)
    {
        if (_route.Broker.Status is not { IsConnected: true, Refusal: "" }) return PublishOutcome.NotSent;
        if (!_isDeclared)
        {
            await _route.Broker.DeclareAsync(_queue, QueueUse.Shard, cancel);
            _isDeclared = true;
        }

        return await _route.Broker.PublishAsync(_queue, message, cancel);
    }

    private byte[] Message(Fragment fragment, bool isResent)
    {
        var fields = new FragmentFields
        {
            Node = _route.Node,
            Destination = fragment.Key.Destination,
            Tenant = fragment.Key.Tenant,
            Partition = fragment.Key.Partition,
            Sequence = fragment.Id,
            Epoch = _route.Epochs.Of(fragment.Id),
            After = _handedOver,
            Source = fragment.Source,
            Hour = fragment.Hour,
            IsResent = isResent,
        };
        return FragmentMessage.Write(fragment.Facts.ToHeader(fragment.Key.Destination), fields, fragment.Body.Span);
    }

    /// <returns>One dead letter if no writer could accept the fragment; otherwise an empty list.</returns>
    private List<DeadLetter> Refuse(Fragment fragment)
    {
        if (!PushBody.IsWhole(fragment))
            return Refuse(fragment, DropReason.Damaged, $"fragment {fragment.Id} is damaged");
        if (Encoding.UTF8.GetByteCount(fragment.Key.Tenant) <= ShardLimits.TenantBytesMax) return [];
        return Refuse(
            fragment, DropReason.TenantTooLong, $"the tenant's name has more than {ShardLimits.TenantBytesMax} bytes");
    }

    private List<DeadLetter> Refuse(Fragment fragment, string reason, string detail)
    {
        var facts = fragment.Facts;
        _context.LaneEvents.EntriesDropped(
            _lane.Key.Destination, LaneKey.Broker, _lane.Key.Tenant, reason, facts.Entries, facts.LineBytes);
        _lane.Refusals.Add(facts.Entries, reason, 0, detail);
        _context.Refusals.Add(_lane.Key, reason, 0, detail, facts.Entries);
        return
        [
            new DeadLetter(
                _lane.Key, facts, fragment.Body.ToArray(), reason, 0, detail, _context.Time.GetUtcNow())
            {
                Account = fragment.Account,
            },
        ];
    }

    private Fault Classify(PublishOutcome outcome) => (outcome, _route.Broker.Status) switch
    {
        (PublishOutcome.Refused, _) => LaneFaults.QueueRejects.Create().With("shard", _shard),
        (_, { ShardFault: { } fault }) => fault,
        (_, { IsConnected: true, BlockedBy: "" }) =>
            BrokerFaults.Unreachable.Create().With("error", "the connection was lost before the broker confirmed"),
        var (_, status) => status.CreateOutageFault(),
    };
}
