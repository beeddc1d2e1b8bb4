using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>What <see cref="Members"/> keeps of one node.</summary>
internal sealed class KnownNode(
    string id, long startedAtMs, NodeState state, int bytes, long seenAt, DateTimeOffset lastSeen)
{
    public string Id => id;

    /// <summary>Of the id: the same on every node.</summary>
    public ulong Hash { get; } = Members.Mix(Crc32C.Of(Encoding.UTF8.GetBytes(id)));

    public long StartedAtMs => startedAtMs;

    public NodeState State { get; private set; } = state;

    /// <summary>Destinations that it gives endpoints to, in ordinal order.</summary>
    public string[] Defined { get; } =
    [
        .. state.Destinations.Where(one => one.Endpoints.Count > 0).Select(one => one.Id)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Lanes that agents should send nothing for; usually none.</summary>
    public LaneState[] HoldingBack { get; } = [.. state.Lanes.Where(lane => lane.HoldsBack)];

    public int Bytes => bytes;

    public bool IsWriter { get; } = state.Roles.Contains(NodeSelf.Writer);

    public long SeenAt { get; private set; } = seenAt;

    public DateTimeOffset LastSeen { get; private set; } = lastSeen;

    /// <summary>Its link stands, so its silence means nothing.</summary>
    public bool IsLinked { get; set; }

    public bool HasLeft { get; set; }

    /// <inheritdoc cref="Member.LastGoodbye"/>
    public Goodbye? LastGoodbye { get; set; }

    public bool IsGone { get; set; }

    /// <summary>It went silent when this node heard nobody.</summary>
    public bool IsUnheard { get; set; }

    /// <summary>The writer through which it was heard, if the link to that one has broken; otherwise "".</summary>
    public string LostWriter { get; set; } = "";

    public bool IsBehindLostWriter => IsUnheard && LostWriter.Length > 0;

    public bool IsHere => !HasLeft && !IsGone;

    /// <summary>Its silence begins now.</summary>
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
