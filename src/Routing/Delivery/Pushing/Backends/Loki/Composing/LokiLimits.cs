namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Loki's default limits, with the margins that Weir keeps from them.</summary>
/// <seealso href="docs/decisions/0087-when-a-204-is-proof.md"/>
internal static class LokiLimits
{
    /// <summary>Bytes per second, a little below Loki's default <c>per_stream_rate_limit</c> of 3 MiB.</summary>
    public const double StreamRate = 3_000_000;

    /// <summary>Bytes, a little below Loki's default <c>per_stream_rate_limit_burst</c> of 15 MiB.</summary>
    public const double StreamBurst = 15_000_000;

    /// <summary>The distributor shards a stream when its bytes per second plus the request exceed 1.5 MiB. So a stream
    /// that was quiet can send this much at once.</summary>
    public const int UnshardedBurst = 1_300_000;

    /// <summary>The rate in bytes per second at which a stream stays unsharded, if it is sent in requests of
    /// <see cref="PieceBytes"/>.</summary>
    public const double UnshardedRate = 900_000;

    public const int PieceBytes = 256 * 1024;

    /// <summary>Entries older than this count as late. An ingester accepts entries up to an hour behind the newest of
    /// their stream.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(30);

    /// <summary>The default of <c>reject_old_samples_max_age</c>.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromDays(7);

    /// <summary>Half of <c>max_chunk_age</c>: how far an entry may be behind the newest of its stream.</summary>
    public static readonly TimeSpan OutOfOrderWindow = TimeSpan.FromHours(1);

    public static long ToNanoseconds(TimeSpan span) => span.Ticks * TimeSpan.NanosecondsPerTick;
}
