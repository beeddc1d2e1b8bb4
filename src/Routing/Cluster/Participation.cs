using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Tailing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster;

/// <summary>The dependencies of <see cref="Participation"/>.</summary>
/// <param name="Wire">The transport between nodes. Null on a standalone node.</param>
/// <param name="Describe">Builds the node's state. See <see cref="Presence"/>.</param>
/// <param name="Service">Answers the requests of other nodes.</param>
public sealed record ParticipationParts(
    NodeSelf Self, INodeMessages? Wire, Func<NodeState> Describe, INodeService Service, LanePauses Pauses,
    LineTaps Taps)
{
    /// <inheritdoc cref="Members.AreLinked"/>
    internal bool IsLinked { get; init; }
}

/// <summary>Runs a node's presence reports, requests and live tails over one message transport. A standalone node
/// participates in a cluster of one.</summary>
public sealed class Participation
{
    private readonly ParticipationParts _parts;
    private readonly MembershipEvents _membershipEvents;
    private readonly TimeProvider _time;
    private readonly NodeLink _link;
    private readonly Members _members;

    public Participation(ParticipationParts parts, NodeEvents events, TimeProvider time, Random random)
    {
        _parts = parts;
        Supervisor = new Supervisor("cluster", "cluster", events, time);
        _membershipEvents = new MembershipEvents(events);
        _time = time;
        _link = new NodeLink(parts.Self, parts.Wire, events, time);
        _members = new Members(parts.Self, events, time) { AreLinked = parts.IsLinked };
        Presence = new Presence(_link, _members, Describe, time);
        Requests = new NodeRequests(_link, parts.Service, _members, events, time, random)
        {
            Presence = parts.IsLinked ? Presence : null,
        };
        Tails = new TailFeeds(_link, events, time, random);
    }

    /// <summary>The parent of presence, requests and tails.</summary>
    public Supervisor Supervisor { get; }

    public NodeSelf Self => _parts.Self;

    /// <summary>Whether another node has this node's id.</summary>
    public bool HasTwin => _link.HasTwin;

    public Members Members
    {
        get
        {
            Presence.Refresh();
            return _members;
        }
    }

    public Presence Presence { get; }

    public NodeRequests Requests { get; }

    public TailFeeds Tails { get; }

    public LanePauses Pauses => _parts.Pauses;

    /// <summary>Receives the alerting messages. Must not block.</summary>
    internal Action<NodeMessage>? ReceiveAlerts { get; set; }

    internal Func<AlertingState>? DescribeAlerts { get; set; }

    /// <summary>Connects to this node's alert receivers, for <c>weir cluster check</c>.</summary>
    internal Func<CancellationToken, Task<PathResult[]>> TestReceivers { get; set; } =
        _ => Task.FromResult<PathResult[]>([]);

    /// <returns>False if the message will certainly not arrive.</returns>
    internal ValueTask<bool> SendAsync(string node, NodeMessage message) => _link.SendAsync(node, message, default);

    /// <summary>Runs all loops until it is cancelled, and then sends a goodbye.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        Task[] work =
        [
            SuperviseAsync("own messages", stop => _link.ReceiveOwnAsync(Handle, stop), cancel),
            SuperviseAsync("node messages", stop => _link.ReceiveAsync(Handle, stop), cancel),
            SuperviseAsync("presence", Presence.RunAsync, cancel),
            SuperviseAsync("node requests", Requests.RunAsync, cancel),
            SuperviseAsync("tails", stop => _parts.Taps.RunAsync(SendTailLinesAsync, stop), cancel),
        ];
        foreach (var task in work)
        {
            // Stay on the caller's scheduler, which SuppressThrowing alone would not do.
            await task.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await Presence.LeaveAsync();
    }

    /// <summary>Pauses or resumes a lane on all nodes, at an operator's request.</summary>
    /// <returns>False if too many lanes are paused.</returns>
    public bool TryPause(string lane, bool isPaused)
    {
        if (!Pauses.TrySet(lane, isPaused)) return false;
        Presence.Changed();
        return true;
    }

    private Task SuperviseAsync(string name, Func<CancellationToken, Task> run, CancellationToken cancel) =>
        Supervisor.CreateChild(name, "loop").RunAsync(run, RestartPolicy.Forever, cancel);

    private NodeState Describe()
    {
        var state = _parts.Describe();
        state.Alerting = DescribeAlerts?.Invoke();
        foreach (var pause in Pauses.All)
        {
            state.Pauses.Add(new Protocol.Cluster.LanePause
            {
                Lane = pause.Lane,
                IsPaused = pause.IsPaused,
                ChangedAtMs = pause.ChangedAt.ToUnixTimeMilliseconds(),
            });
        }

        return state;
    }

    private void Handle(NodeMessage message, int bytes)
    {
        switch (message.BodyCase)
        {
            case NodeMessage.BodyOneofCase.Request or NodeMessage.BodyOneofCase.TailOrder when !MayAsk(message.From):
                _membershipEvents.NodeMessageSkipped("not_an_operator", $"from the host {message.From}");
                break;
            case NodeMessage.BodyOneofCase.State:
                TakeState(message, bytes);
                break;
            case NodeMessage.BodyOneofCase.Goodbye:
                _members.Leave(message);
                break;
            case NodeMessage.BodyOneofCase.Request:
                Requests.Take(message.From, message.Request);
                break;
            case NodeMessage.BodyOneofCase.Answer:
                Requests.Complete(message.From, message.Answer);
                break;
            case NodeMessage.BodyOneofCase.TailOrder:
                _parts.Taps.Take(message.From, message.TailOrder);
                break;
            case NodeMessage.BodyOneofCase.TailEnd:
                _parts.Taps.Close(message.From, message.TailEnd.Id);
                break;
            case NodeMessage.BodyOneofCase.TailLines:
                Tails.Take(message.From, message.TailLines, bytes);
                break;
            case NodeMessage.BodyOneofCase.AlertCounts or NodeMessage.BodyOneofCase.AlertControl:
            case NodeMessage.BodyOneofCase.AlertRelay:
                if (message.HasAlertCounts || MayAsk(message.From)) ReceiveAlerts?.Invoke(message);
                break;
            default:
                _membershipEvents.NodeMessageSkipped("unknown", $"from {message.From}, which may run a newer version");
                break;
        }
    }

    /// <summary>Whether a node may send requests to this one. In a fleet whose hosts connect directly to writers,
    /// without RabbitMQ, only writers may. A host also accepts senders that it does not know, because its writer
    /// forwards only the requests of writers.</summary>
    private bool MayAsk(string node) =>
        !_parts.IsLinked || node == Self.Id || (_members.Find(node)?.IsWriter ?? !Self.Roles.Contains(NodeSelf.Writer));

    private void TakeState(NodeMessage message, int bytes)
    {
        // Publish at once: a new node knows neither this node nor the paused lanes.
        if (_members.Take(message, bytes) && message.From != Self.Id) Presence.Changed();
        foreach (var pause in message.State.Pauses)
        {
            // Skip a malformed pause, or one dated over a day ahead, which no later change could undo.
            var latest = _time.GetUtcNow().AddDays(1).ToUnixTimeMilliseconds();
            if (pause.Lane.Length > LanePauses.IdLength || pause.ChangedAtMs < 0 || pause.ChangedAtMs > latest)
            {
                _membershipEvents.NodeMessageSkipped("malformed", $"a paused lane that {message.From} names");
                continue;
            }

            Pauses.Merge(new Delivery.Lanes.LanePause(
                pause.Lane, pause.IsPaused, DateTimeOffset.FromUnixTimeMilliseconds(pause.ChangedAtMs)));
        }
    }

    private ValueTask<bool> SendTailLinesAsync(string asker, TailLines lines, CancellationToken cancel) =>
        _link.SendAsync(asker, new NodeMessage { TailLines = lines }, cancel);
}
