namespace Weir.Node.Deliver.Spool;

/// <summary>Where the spool is and how much it may store.</summary>
public sealed record SpoolOptions
{
    /// <summary>The smallest budget. It fits one commit: 4 MiB, plus the largest fragments that builders can have
    /// open.</summary>
    public const long BytesMin = 8L << 20;

    /// <summary>The default budget. On most hosts it is enough for an outage of several days.</summary>
    public const long BytesDefault = 10L << 30;

    /// <summary>The default of <see cref="DiskShareMax"/>.</summary>
    public const double DiskShareDefault = 0.8;

    /// <summary>The size at which a segment file is closed and a new one begins. The last commit can take a file beyond
    /// it. Smaller files can be deleted sooner, while larger ones mean fewer files to create and delete.</summary>
    public const long SegmentBytesMax = 16L << 20;

    /// <summary>The spool's own directory. It is created when it is missing. One process at
    /// a time can use it.</summary>
    public required string Directory { get; init; }

    /// <summary>Budget on disk, dead letters included. Default 10 GiB; at least <see cref="BytesMin"/>.</summary>
    public long BytesMax { get; init; } = BytesDefault;

    /// <summary>
    /// The budget is at most this share of the free disk space and the spool's own size together, but at least
    /// <see cref="BytesMin"/>. It is measured at the start and whenever the budget is used up. Default 0.8: the rest is
    /// for other programs.
    /// </summary>
    public double DiskShareMax { get; init; } = DiskShareDefault;

    /// <summary>The quota of dead letters. Beyond it, they use the spool's free room until fragments need that. Default
    /// 512 MiB, at most a quarter of the budget.</summary>
    public long DeadLetterBytesMax { get; init; } = 512L << 20;
}
