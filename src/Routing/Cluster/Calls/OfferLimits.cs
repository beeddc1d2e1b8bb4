namespace Weir.Routing.Cluster.Calls;

/// <summary>Times and sizes that hosts and writers agree on.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal static class OfferLimits
{
    /// <summary>The protocol version. A writer serves nodes of this version and of older ones.</summary>
    public const uint Protocol = 1;

    /// <summary>A writer may begin a push only within this time of sending a heartbeat that the host has
    /// answered.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    /// <summary>The extra time that a host waits for a lost writer's lease and push timeout to end, to allow for clock
    /// drift.</summary>
    public static readonly TimeSpan LeaseMargin = TimeSpan.FromSeconds(2);

    /// <summary>The heartbeat interval. It leaves 3 s of the lease for the answer.</summary>
    public static readonly TimeSpan HeartbeatEvery = TimeSpan.FromSeconds(2);

    /// <summary>How often a writer tells a waiting host that it is not ready for the offer's bytes yet.</summary>
    public static readonly TimeSpan WaitsEvery = TimeSpan.FromSeconds(4);

    /// <summary>A call ends when the other side makes no progress for this long.</summary>
    public static readonly TimeSpan TurnMax = TimeSpan.FromSeconds(8);

    /// <summary>Up to this size of its lines, an offer costs a writer hardly more than an empty one.</summary>
    public const int SmallLineBytesMax = 64 * 1024;

    /// <summary>The longest that a lane waits between two small offers at a busy writer's request.</summary>
    public static readonly TimeSpan GapMax = TimeSpan.FromSeconds(3);

    /// <summary>How long a writer keeps a call open for a lane's next offer. A host reuses the call for half as long,
    /// which covers a lane that offers every 15 s.</summary>
    public static readonly TimeSpan KeptCallIdleMax = TimeSpan.FromSeconds(32);

    /// <summary>The maximum bytes of lines in an offer, unless it is a single fragment. This is the default size of a
    /// push.</summary>
    public const int LineBytesMax = 1024 * 1024;

    /// <summary>Replaces <see cref="LineBytesMax"/> while the writer reports spare capacity. Larger offers spread the
    /// fixed cost of an offer: two round trips, and a third of the CPU time that 1 MiB of lines takes.</summary>
    public const int RoomyLineBytesMax = 8 * LineBytesMax;

    /// <summary>The maximum number of fragments in an offer. The proposal that announces the offer needs about 60 bytes
    /// for each fragment, so it stays below <see cref="ChunkBytesMax"/>.</summary>
    public const int FragmentsMax = 1000;

    /// <summary>The maximum size of an offer, compressed or not. It must hold the largest fragment, which is an
    /// OpenTelemetry request that is not split. A fragment with one log line is smaller, because a line has at most 8
    /// MiB.</summary>
    public const int BytesMax = 64 * 1024 * 1024;

    /// <summary>The maximum bytes of an offer in one message of a call. A writer rejects messages above twice this
    /// size.</summary>
    public const int ChunkBytesMax = 64 * 1024;

    /// <summary>The maximum size of a proposal's progress record, which says how far earlier pushes of the offered
    /// fragments got. The limit ensures that the whole proposal fits into one message.</summary>
    public const int ProgressBytesMax = 48 * 1024;

    /// <summary>The maximum number of offers that a writer lets one host upload at a time. The host's side lanes have a
    /// separate limit.</summary>
    public const int UploadsMax = 4;

    /// <summary>The maximum number of its own endpoints that a host names when it opens a link.</summary>
    public const int OwnEndpointsMax = 256;

    /// <summary>The maximum length of a tenant, destination or endpoint name. Loki accepts tenants of 150
    /// characters.</summary>
    public const int NameLengthMax = 1024;
}
