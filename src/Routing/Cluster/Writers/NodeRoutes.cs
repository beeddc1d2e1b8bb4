using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;

namespace Weir.Routing.Cluster.Writers;

/// <summary>An open link to a host or another writer.</summary>
internal sealed class Link(Caller peer, long outboxBytesMax)
{
    public Caller Peer => peer;

    public Outbox Outbox { get; } = new(outboxBytesMax);

    /// <summary>The endpoints in a host's own configuration. See <see cref="Directories.For"/>.</summary>
    public IReadOnlyList<string> OwnEndpoints { get; set; } = [];

    /// <summary>When a host last sent a state or repeated its hello on this link, for throttling. Null if it has not,
    /// and always on a link to a writer.</summary>
    public long? ReportedAt { get; set; }

    public bool TryPost(string to, ByteString message) =>
        Outbox.TryPost(new LinkMessage { Envelope = new Envelope { To = to, Message = message } });
}

/// <summary>The routing table: the link through which each node is reached, and its last state. Not
/// thread-safe.</summary>
internal sealed class NodeRoutes(TimeProvider time)
{
    private readonly Dictionary<string, Route> _routes = new(StringComparer.Ordinal);
    private readonly HashSet<string> _sharers = new(StringComparer.Ordinal); // nodes with clustered components

    public enum Arrival : byte
    {
        /// <summary>A newer state has already arrived by another route.</summary>
        Stale,

        Known,

        /// <summary>A run of the node that was replaced is still reporting, so two processes have the same
        /// id.</summary>
        Twin,
    }

    public Link? LinkOf(string node) => _routes.GetValueOrDefault(node)?.Link;

    /// <summary>Whether the node's current run has replaced one that did not say goodbye, and may still be running.
    /// </summary>
    public bool MayHaveTwin(string node) => _routes.GetValueOrDefault(node)?.ReplacedRun is not null;

    public Arrival Take(Link link, NodeMessage message)
    {
        var former = _routes.GetValueOrDefault(message.From);
        var isSameRun = former?.Run.HasSent(message) == true;
        if (isSameRun && message.State.Sequence < former!.Last.State.Sequence) return Arrival.Stale;
        var isTwin = !isSameRun && former?.ReplacedRun?.HasSent(message) == true;
        // Ask the node's former process to report. One that has ended does not answer, but a copied host does.
        if (former is { Link.Peer.IsWriter: false } && !isSameRun && !isTwin)
            former.Link.Outbox.TryPost(new LinkMessage { Prompt = true });
        _routes[message.From] = new Route(
            link, message, time.GetTimestamp(), isSameRun ? former!.ReplacedRun : former?.Run);
        if (!message.State.Clustered.Equals(former?.Last.State.Clustered) || former.Link != link
            || former.Last.State.IsDraining != message.State.IsDraining) ShareWork(link, message);
        return isTwin ? Arrival.Twin : Arrival.Known;
    }

    /// <returns>False if the node is now reached through another link, or has restarted.</returns>
    public bool TryRemove(Link link, NodeMessage goodbye)
    {
        if (LinkOf(goodbye.From) != link || !_routes[goodbye.From].Run.HasSent(goodbye)) return false;
        _routes.Remove(goodbye.From);
        if (_sharers.Remove(goodbye.From))
            foreach (var other in OwnSharers()) other.Link.TryPost("", goodbye.ToByteString());
        return true;
    }

    /// <returns>For each node that was reached through the closed link, a goodbye on its behalf that marks it as
    /// lost.</returns>
    public IReadOnlyList<NodeMessage> LossesOf(Link link)
    {
        var behind = link.Peer.IsWriter ? _routes.Values
            : _routes.TryGetValue(link.Peer.Id, out var one) ? [one] : Enumerable.Empty<Route>();
        var writer = link.Peer.IsWriter ? link.Peer.Id : "";
        return
        [
            .. behind.Where(route => route.Link == link)
                .Select(route => Members.LossOf(route.Last.From, route.Last.StartedAtMs, writer)),
        ];
    }

    /// <summary>The states of the hosts that report to this writer, with their clocks as they are now.</summary>
    public IEnumerable<NodeMessage> OwnHosts() => _routes.Values.Where(route => !route.Link.Peer.IsWriter)
        .Select(route =>
        {
            var (aged, age) = (route.Last.Clone(), (long)time.GetElapsedTime(route.At).TotalMilliseconds);
            aged.State.UptimeMs += age;
            aged.State.ClockMs += age;
            return aged;
        });

    /// <summary>Exchanges reduced states between the hosts that share the work of a clustered component. They learn
    /// nothing else about each other.</summary>
    private void ShareWork(Link link, NodeMessage message)
    {
        if (message.State.Roles.Contains(NodeSelf.Writer)) return;
        if (!_sharers.Remove(message.From) && message.State.Clustered.Count == 0) return;
        foreach (var other in OwnSharers()) other.Link.TryPost("", Slim(message));
        if (!link.Peer.IsWriter)
            foreach (var other in _sharers) link.TryPost("", Slim(_routes[other].Last));
        _sharers.Add(message.From);
    }

    private IEnumerable<Route> OwnSharers() =>
        _sharers.Select(id => _routes[id]).Where(route => !route.Link.Peer.IsWriter);

    private static ByteString Slim(NodeMessage whole) => new NodeMessage
    {
        From = whole.From, StartedAtMs = whole.StartedAtMs,
        State = new NodeState
        {
            Sequence = whole.State.Sequence, Name = whole.State.Name, Roles = { NodeSelf.Agent },
            IsDraining = whole.State.IsDraining, Clustered = { whole.State.Clustered },
        },
    }.ToByteString();

    private sealed record Route(Link Link, NodeMessage Last, long At, Run? ReplacedRun)
    {
        public Run Run => new(Last.StartedAtMs, Last.RunId);
    }

    /// <summary>One process of a node.</summary>
    private readonly record struct Run(long StartedAtMs, ulong Id)
    {
        /// <summary>Whether this run sent the message. A missing run id matches, because the report of a broken link
        /// has none.</summary>
        public bool HasSent(NodeMessage message) =>
            message.StartedAtMs == StartedAtMs && (message.RunId == Id || message.RunId == 0);
    }
}
