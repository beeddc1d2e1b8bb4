namespace Weir.Routing.Delivery.Lanes;

/// <summary>The reasons why entries were not delivered, as they appear in metrics and dead letters. The first five are
/// the same as Alloy's.</summary>
public static class DropReason
{
    /// <summary>The endpoint rejected the entries. In metrics, it also stands for
    /// <see cref="RetriesExhausted"/>.</summary>
    public const string IngesterError = "ingester_error";

    /// <summary>The endpoint returned 429, and retries after 429 are disabled.</summary>
    public const string RateLimited = "rate_limited";

    /// <summary>More streams in a fragment than <c>max_streams</c> allows.</summary>
    public const string StreamLimited = "stream_limited";

    /// <summary>The line is longer than the most that Weir sends to any endpoint.</summary>
    public const string LineTooLong = "line_too_long";

    /// <summary>The queue was full, and <c>block_on_overflow</c> is disabled.</summary>
    public const string QueueIsFull = "queue_is_full";

    /// <summary>The stream had no visible label. This reason occurs only in stored ledgers.</summary>
    public const string NoLabels = "no_labels";

    /// <summary>The endpoint has blocked ingestion for this tenant (status 260).</summary>
    public const string IngestionBlocked = "ingestion_blocked";

    /// <summary>The fragment's bytes in the spool are corrupt.</summary>
    public const string Damaged = "damaged";

    /// <summary>The tenant id is too long for any endpoint, and for the messages between nodes.</summary>
    public const string TenantTooLong = "tenant_too_long";

    /// <summary>The tenant id cannot be sent, or is invalid for the endpoint.</summary>
    internal const string TenantRefused = "tenant_refused";

    /// <summary>The destination already had as many active tenants as <c>max_tenants</c> allows.</summary>
    internal const string TooManyTenants = "too_many_tenants";

    /// <summary>The writers have parked (stored for a later retry) as much of the lane's data as they may.</summary>
    public const string ParkedFull = "parked_full";

    /// <summary>A dead letter was resent, and its endpoint is no longer configured. Or a destination has no endpoint,
    /// and the source has another destination that works.</summary>
    public const string NoEndpoint = "no_endpoint";

    /// <summary>A rule of <c>write_relabel_config</c> dropped the series. Prometheus uses the same reason.</summary>
    public const string DroppedSeries = "dropped_series";

    /// <summary>The sample is a native histogram, and <c>send_native_histograms</c> is not set.</summary>
    public const string NativeHistogram = "native_histogram";

    /// <summary>The samples were older than <c>sample_age_limit</c> on arrival or before a push.</summary>
    public const string TooOld = "too_old";

    /// <summary>An operator discarded the entries from a backlog.</summary>
    public const string Discarded = "discarded";

    /// <summary>The endpoint stored some of these entries and rejected the others, and neither its response nor a query
    /// shows which.</summary>
    public const string PartlyStored = "partly_stored";

    /// <summary>It cannot be determined whether the endpoint has stored these entries.</summary>
    public const string Unconfirmed = "unconfirmed";

    /// <summary>The tenant has reached the endpoint's stream limit, and these entries belong to new streams.</summary>
    public const string StreamLimitReached = "stream_limit_reached";

    /// <summary>The endpoint repeatedly returns 500 for these entries, while it accepts other entries of their
    /// stream.</summary>
    public const string ServerError = "server_error";

    /// <summary>The endpoint failed for as many attempts as the configuration allows.</summary>
    internal const string RetriesExhausted = "retries_exhausted";

    /// <summary>The fragment exceeds the broker's maximum message size.</summary>
    public const string MessageTooLarge = "message_too_large";

    /// <summary>The backlog was full, and <c>when_full</c> is <c>drop_oldest</c>.</summary>
    internal const string BacklogFull = "backlog_full";

    /// <summary>The series is new, and <c>series_guard</c> has reached <c>max_series</c>.</summary>
    internal const string SeriesLimit = "series_limit";

    /// <summary>Whether an endpoint's answer can give this reason.</summary>
    internal static bool IsRejection(string reason) => reason is IngesterError or RateLimited or IngestionBlocked
        or TenantRefused or PartlyStored or Unconfirmed or StreamLimitReached or ServerError or RetriesExhausted;

    /// <summary>Whether the metrics count a drop with this reason as intentional, and not as a failure. The
    /// configuration asks for these drops.</summary>
    public static bool IsOnPurpose(string reason) =>
        reason is DroppedSeries or NativeHistogram or TooOld or QueueIsFull or StreamLimited or BacklogFull
            or SeriesLimit;
}
