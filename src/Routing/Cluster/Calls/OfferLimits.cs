namespace Weir.Routing.Cluster.Calls;

/// <summary>Times and sizes that hosts and writers agree on.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal static class OfferLimits
{
    /// <summary>A writer serves nodes of this version and of older ones.</summary>
    public const uint Protocol = 1;

    /// <summary>A push begins only so long after the writer sent a heartbeat that the host has answered.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    /// <summary>What a host waits beyond lease and push, for clocks that run at different speeds.</summary>
    public static readonly TimeSpan LeaseMargin = TimeSpan.FromSeconds(2);

    /// <summary>It leaves an answer 3 s.</summary>
    public static readonly TimeSpan HeartbeatEvery = TimeSpan.FromSeconds(2);

    /// <summary>How often a writer says that it has no demand yet.</summary>
    public static readonly TimeSpan WaitsEvery = TimeSpan.FromSeconds(4);

    /// <summary>A call ends when the other side makes no progress for this long.</summary>
    public static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(8);

    /// <summary>A lane whose offers follow each other within this time keeps its call. The writer waits twice as
    /// long.</summary>
    public static readonly TimeSpan KeptCallIdleMax = TurnMax / 2;

    /// <summary>Bytes of lines in an offer, unless it is one fragment: a push of the default size.</summary>
    public const int LineBytesMax = 1024 * 1024;

    /// <summary>The same while the writer says that it has room. The way of an offer costs both sides a third of what
    /// 1 MiB of lines do, and two round trips.</summary>
    public const int RoomyLineBytesMax = 8 * LineBytesMax;

    /// <summary>Fragments in an offer: at 60 bytes each, a proposal is smaller than a chunk.</summary>
    public const int FragmentsMax = 1000;

    /// <summary>Bytes of an offer, compressed or not. The largest fragment is a request of OpenTelemetry that is not
    /// cut; a line has at most 8 MiB.</summary>
    public const int BytesMax = 64 * 1024 * 1024;

    /// <summary>Bytes of an offer in one message of a call. A writer refuses messages of twice that.</summary>
    public const int ChunkBytesMax = 64 * 1024;

    /// <summary>Bytes of the progress in a proposal, so that both fit into a message.</summary>
    public const int ProgressBytesMax = 48 * 1024;

    /// <summary>Offers whose bytes a writer demands of one host at a time.</summary>
    public const int UploadsMax = 4;

    /// <summary>Endpoints of its own that a host names when it calls.</summary>
    public const int OwnEndpointsMax = 256;

    /// <summary>Characters of a tenant, a destination or an endpoint. Loki takes tenants of 150.</summary>
    public const int NameLengthMax = 1024;
}
