using System.Text.RegularExpressions;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Mimir;

/// <summary>What Mimir has done with a request, according to the error id in its response.</summary>
internal enum MimirEffect : byte
{
    /// <summary>The response has no known error id, or is not a 4xx.</summary>
    Unknown,

    /// <summary>Mimir has rejected new series and kept the known ones. Waiting does not help, even after a
    /// 429.</summary>
    SeriesLimit,

    /// <summary>Mimir has rejected the whole request, and a later retry can succeed.</summary>
    RateLimit,

    TooLarge,

    /// <summary>Mimir has rejected a series or some of its samples, and kept the other series.</summary>
    InvalidSeries,

    /// <summary>Mimir has rejected a timestamp outside its grace periods, together with valid samples of the same
    /// series. It has kept the other series.</summary>
    InvalidTime,

    /// <summary>Mimir has rejected metadata and kept all samples. It reports metadata errors only if no series has an
    /// error.</summary>
    InvalidMetadata,
}

/// <summary>Reads the <c>err-mimir-*</c> ids of Mimir and Grafana Cloud, on remote write and on OTLP.</summary>
/// <seealso href="docs/grafana-cloud.md"/>
internal static partial class MimirErrors
{
    // The texts of two OTLP errors that have no id. With the first, Mimir has stored the metrics that it could
    // translate. The second takes the place of label-value-too-long.
    private static readonly string[] OtlpWords =
        ["otlp parse error: ", "received a metric whose attribute value length"];

    public static MimirEffect GetEffect(int status, string text) =>
        status / 100 == 4 ? GetEffect(text) : MimirEffect.Unknown;

    public static MimirEffect GetEffect(string text) => FindId(text) switch
    {
        _ when AnswerText.HasAny(Rejections.LabelValue().Replace(text, ""), OtlpWords) => MimirEffect.InvalidSeries,
        "max-active-series" or "max-series-per-user" or "max-series-per-metric" => MimirEffect.SeriesLimit,
        "tenant-max-ingestion-rate" or "tenant-max-request-rate" or "distributor-max-ingestion-rate"
            or "distributor-max-inflight-push-requests" or "distributor-max-inflight-push-requests-bytes"
            or "ingester-max-ingestion-rate" or "ingester-max-inflight-push-requests"
            or "ingester-max-inflight-push-requests-bytes" => MimirEffect.RateLimit,
        "distributor-max-write-message-size" or "distributor-max-otlp-request-size"
            or "distributor-max-write-request-data-item-size" => MimirEffect.TooLarge,
        "too-far-in-past" or "too-far-in-future" => MimirEffect.InvalidTime,
        "missing-metric-name" or "metric-name-invalid" or "max-label-names-per-series"
            or "max-label-names-per-info-series" or "label-invalid" or "label-value-invalid" or "label-name-too-long"
            or "label-value-too-long" or "duplicate-label-names" or "labels-not-sorted" or "sample-timestamp-too-old"
            or "sample-out-of-order" or "sample-duplicate-timestamp" => MimirEffect.InvalidSeries,
        "metadata-missing-metric-name" or "metric-name-too-long" or "help-too-long"
            or "unit-too-long" => MimirEffect.InvalidMetadata,
        var id when id.Contains("native-histogram", StringComparison.Ordinal)
            || id.StartsWith("exemplar-", StringComparison.Ordinal) => MimirEffect.InvalidSeries,
        _ => MimirEffect.Unknown,
    };

    /// <param name="partial">The protocol's decision for a request that was partly stored.</param>
    /// <returns>Null if the status has to decide.</returns>
    public static Decision? Decide(in PushAnswer answer, Decision partial, bool retryOnRateLimit) =>
        GetEffect(answer.Status, answer.Detail) switch
        {
            MimirEffect.Unknown => null,
            MimirEffect.RateLimit =>
                new Decision(retryOnRateLimit ? Verdict.Throttled : Verdict.Refused, DropReason.RateLimited),
            MimirEffect.TooLarge => new Decision(Verdict.TooLarge, DropReason.IngesterError),
            MimirEffect.InvalidMetadata => new Decision(Verdict.Accepted),
            _ => partial,
        };

    /// <summary>Returns the last error id in a text, because in validation errors Mimir quotes labels before the id. In
    /// ingester errors a series follows the id, and is skipped.</summary>
    public static string FindId(string text)
    {
        var end = text.IndexOf("). The ", StringComparison.Ordinal);
        var ids = Id().Matches(end < 0 ? text : text[..(end + 1)]);
        return ids.Count == 0 ? "" : ids[^1].Groups[1].Value;
    }

    /// <summary>Returns a predicate for the series that exceed the label limit stated in an error. The error itself
    /// names only the first such series, truncated to 200 characters.</summary>
    /// <returns>Null if the text is not a label limit error.</returns>
    public static Func<string, bool>? FindLabelLimit(string text)
    {
        var id = FindId(text);
        if (!id.StartsWith("max-label-names-per-", StringComparison.Ordinal)) return null;
        if (!int.TryParse(AnswerText.Between(text, "limit: ", ")"), out var limit)) return null;

        // Mimir has a separate label limit for _info metrics. The metric name counts as one label.
        var isInfo = id == "max-label-names-per-info-series";
        return series => Rejections.LabelValue().Count(series) + 1 > limit
            && series.Split('{')[0].EndsWith("_info", StringComparison.Ordinal) == isInfo;
    }

    /// <summary>The timestamp in milliseconds that a text of <see cref="MimirEffect.InvalidTime"/> names.</summary>
    public static long? FindTimestamp(string text) =>
        long.TryParse(AnswerText.Between(text, "timestamp: ", " "), out var timestamp) ? timestamp : null;

    [GeneratedRegex(@"\(err-mimir-([a-z-]+)\)")]
    private static partial Regex Id();
}
