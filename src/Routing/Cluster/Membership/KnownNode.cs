using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>The entry that <see cref="Members"/> keeps for one node.</summary>
internal sealed class KnownNode(
    string id, long startedAtMs, NodeState state, int bytes, long seenAt, DateTimeOffset lastSeen)
{
    public string Id => id;

    /// <summary>A hash of the id, which is the same on every node.</summary>
    public ulong Hash { get; } = Members.Mix(Crc32C.Of(Encoding.UTF8.GetBytes(id)));

    public long StartedAtMs => startedAtMs;

    public NodeState State { get; private set; } = state;

    /// <summary>The destinations for which the node has endpoints, in ordinal order.</summary>
    public string[] Defined => field ??=
    [
        .. State.Destinations.Where(one => one.Endpoints.Count > 0).Select(one => one.Id)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>The lanes of this RabbitMQ writer whose backlog is so large that agents should stop sending the
    /// tenant's data to the shard; usually none.</summary>
    public LaneState[] HoldingBack => field ??= [.. State.Lanes.Where(lane => lane.HoldsBack)];

    public int Bytes => bytes;

    public bool IsWriter { get; } = state.Roles.Contains(NodeSelf.Writer);

    public long SeenAt { get; private set; } = seenAt;

    public DateTimeOffset LastSeen { get; private set; } = lastSeen;

    /// <summary>Whether the node's link is open. While it is, silence does not mean that the node is down.</summary>
    public bool IsLinked { get; set; }

    public bool HasLeft { get; set; }

    /// <inheritdoc cref="Member.LastGoodbye"/>
    public Goodbye? LastGoodbye { get; set; }

    public bool IsGone { get; set; }

    /// <summary>Whether the node went silent while this node was cut off from it, so that its condition is
    /// unknown.</summary>
    public bool IsUnheard { get; set; }

    /// <summary>The id of the writer through which the node reported, if the link to that writer has broken; otherwise
    /// "".</summary>
    public string LostWriter { get; set; } = "";

    public bool IsBehindLostWriter => IsUnheard && LostWriter.Length > 0;

    public bool IsHere => !HasLeft && !IsGone;

    /// <summary>Marks the link as closed. The node counts as seen until now, and as silent from now on.</summary>
    public void Unlink(TimeProvider time)
    {
        if (!IsLinked) return;
        var age = time.GetElapsedTime(SeenAt);
        State = State.Clone();
        State.UptimeMs += (long)age.TotalMilliseconds;
        State.ClockMs += State.ClockMs > 0 ? (long)age.TotalMilliseconds : 0;
        (IsLinked, SeenAt, LastSeen) = (false, time.GetTimestamp(), LastSeen + age);
    }
}
