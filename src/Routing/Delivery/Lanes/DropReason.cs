namespace Weir.Routing.Delivery.Lanes;

/// <summary>Why entries were not delivered: the words of metrics and dead letters. The first five are
/// Alloy's.</summary>
public static class DropReason
{
    /// <summary>The endpoint refused them, or stayed out of reach for as many attempts as the configuration
    /// allows.</summary>
    public const string IngesterError = "ingester_error";

    /// <summary>429, where the configuration says not to wait.</summary>
    public const string RateLimited = "rate_limited";

    /// <summary>More streams in a fragment than <c>max_streams</c> allows.</summary>
    public const string StreamLimited = "stream_limited";

    /// <summary>Longer than any endpoint is sent.</summary>
    public const string LineTooLong = "line_too_long";

    /// <summary>No room, where the configuration says not to wait.</summary>
    public const string QueueIsFull = "queue_is_full";

    /// <summary>No label that leaves the node: Loki takes no such stream.</summary>
    public const string NoLabels = "no_labels";

    /// <summary>The endpoint takes nothing for this tenant (status 260).</summary>
    public const string IngestionBlocked = "ingestion_blocked";

    /// <summary>The fragment's bytes in the spool are not those that were sealed.</summary>
    public const string Damaged = "damaged";

    /// <summary>No endpoint takes such a tenant, and no message between nodes holds its name.</summary>
    public const string TenantTooLong = "tenant_too_long";

    /// <summary>The tenant id cannot be sent, is invalid for the endpoint, or exceeds the limit of tenants.</summary>
    internal const string TenantRefused = "tenant_refused";

    /// <summary>The lane's parked queues are full.</summary>
    public const string ParkedFull = "parked_full";

    /// <summary>A dead letter was sent again, and its endpoint is not configured any more. Or a destination has no
    /// endpoint, and the source has another one that works.</summary>
    public const string NoEndpoint = "no_endpoint";

    /// <summary>A rule of <c>write_relabel_config</c> drops the series. The word is Prometheus' own.</summary>
    public const string DroppedSeries = "dropped_series";

    /// <summary>Where <c>send_native_histograms</c> is not set.</summary>
    public const string NativeHistogram = "native_histogram";

    /// <summary>Older than <c>sample_age_limit</c> when their turn came.</summary>
    public const string TooOld = "too_old";

    /// <summary>An operator discarded what waited for an endpoint that is not configured.</summary>
    public const string Discarded = "discarded";

    /// <summary>The endpoint stored a part of these entries and refused the others, and tells neither in its answer nor
    /// on being asked which ones.</summary>
    public const string PartlyStored = "partly_stored";

    /// <summary>The endpoint may have these entries or not, and nothing can tell.</summary>
    public const string Unconfirmed = "unconfirmed";

    /// <summary>The tenant has as many streams as the endpoint allows, and these entries are of new ones.</summary>
    public const string StreamLimitReached = "stream_limit_reached";

    /// <summary>The endpoint answers 500 to these entries again and again, while it accepts their stream.</summary>
    public const string ServerError = "server_error";

    /// <summary>The fragment is larger than the broker lets a message be.</summary>
    public const string MessageTooLarge = "message_too_large";

    /// <summary>The backlog was full, and <c>when_full</c> is <c>drop_oldest</c>.</summary>
    internal const string BacklogFull = "backlog_full";

    /// <summary>The series has no place under <c>max_series</c> of <c>series_guard</c>.</summary>
    internal const string SeriesLimit = "series_limit";

    /// <summary>Whether an endpoint's answer can give this reason.</summary>
    internal static bool IsRejection(string reason) => reason is IngesterError or RateLimited or IngestionBlocked
        or TenantRefused or PartlyStored or Unconfirmed or StreamLimitReached or ServerError;

    /// <summary>Whether the configuration wants it so; else it is a failure.</summary>
    public static bool IsOnPurpose(string reason) =>
        reason is DroppedSeries or NativeHistogram or TooOld or QueueIsFull or StreamLimited or NoLabels or BacklogFull
            or SeriesLimit;
}
