using Weir.Routing.Delivery.Pushing.Backends.Mimir;
using Weir.Routing.Delivery.Pushing.Backends.Otlp;
using Weir.Routing.Delivery.Pushing.Backends.Prometheus;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

public sealed class MimirTests
{
    [Theory]
    [InlineData("max-active-series", "SeriesLimit")]
    [InlineData("max-series-per-user", "SeriesLimit")]
    [InlineData("max-series-per-metric", "SeriesLimit")]
    [InlineData("tenant-max-ingestion-rate", "RateLimit")]
    [InlineData("tenant-max-request-rate", "RateLimit")]
    [InlineData("distributor-max-ingestion-rate", "RateLimit")]
    [InlineData("distributor-max-inflight-push-requests", "RateLimit")]
    [InlineData("distributor-max-inflight-push-requests-bytes", "RateLimit")]
    [InlineData("ingester-max-ingestion-rate", "RateLimit")]
    [InlineData("ingester-max-inflight-push-requests", "RateLimit")]
    [InlineData("ingester-max-inflight-push-requests-bytes", "RateLimit")]
    [InlineData("distributor-max-write-message-size", "TooLarge")]
    [InlineData("distributor-max-otlp-request-size", "TooLarge")]
    [InlineData("distributor-max-write-request-data-item-size", "TooLarge")]
    [InlineData("too-far-in-past", "InvalidTime")]
    [InlineData("too-far-in-future", "InvalidTime")]
    [InlineData("missing-metric-name", "InvalidSeries")]
    [InlineData("metric-name-invalid", "InvalidSeries")]
    [InlineData("max-label-names-per-series", "InvalidSeries")]
    [InlineData("max-label-names-per-info-series", "InvalidSeries")]
    [InlineData("label-invalid", "InvalidSeries")]
    [InlineData("label-value-invalid", "InvalidSeries")]
    [InlineData("label-name-too-long", "InvalidSeries")]
    [InlineData("label-value-too-long", "InvalidSeries")]
    [InlineData("duplicate-label-names", "InvalidSeries")]
    [InlineData("labels-not-sorted", "InvalidSeries")]
    [InlineData("sample-timestamp-too-old", "InvalidSeries")]
    [InlineData("sample-out-of-order", "InvalidSeries")]
    [InlineData("sample-duplicate-timestamp", "InvalidSeries")]
    [InlineData("max-native-histogram-buckets", "InvalidSeries")]
    [InlineData("not-reducible-native-histogram", "InvalidSeries")]
    [InlineData("invalid-native-histogram-schema", "InvalidSeries")]
    [InlineData("native-histogram-count-mismatch", "InvalidSeries")]
    [InlineData("native-histogram-count-not-big-enough", "InvalidSeries")]
    [InlineData("native-histogram-negative-bucket-count", "InvalidSeries")]
    [InlineData("native-histogram-span-negative-offset", "InvalidSeries")]
    [InlineData("native-histogram-spans-buckets-mismatch", "InvalidSeries")]
    [InlineData("native-histogram-custom-buckets-mismatch", "InvalidSeries")]
    [InlineData("native-histogram-custom-buckets-invalid", "InvalidSeries")]
    [InlineData("native-histogram-custom-buckets-infinite", "InvalidSeries")]
    [InlineData("native-histogram-custom-buckets-not-reducible", "InvalidSeries")]
    [InlineData("exemplar-labels-missing", "InvalidSeries")]
    [InlineData("exemplar-labels-too-long", "InvalidSeries")]
    [InlineData("exemplar-timestamp-invalid", "InvalidSeries")]
    [InlineData("exemplar-series-missing", "InvalidSeries")]
    [InlineData("exemplar-too-far-in-future", "InvalidSeries")]
    [InlineData("exemplar-too-far-in-past", "InvalidSeries")]
    [InlineData("metadata-missing-metric-name", "InvalidMetadata")]
    [InlineData("metric-name-too-long", "InvalidMetadata")]
    [InlineData("help-too-long", "InvalidMetadata")]
    [InlineData("unit-too-long", "InvalidMetadata")]
    [InlineData("tenant-too-many-ha-clusters", "Unknown")]
    [InlineData("ingester-max-series", "Unknown")]
    [InlineData("ingester-max-tenants", "Unknown")]
    [InlineData("max-metadata-per-metric", "Unknown")]
    [InlineData("max-metadata-per-user", "Unknown")]
    public void Each_id_of_the_write_path_has_its_effect(string id, string effect) =>
        Assert.Equal(effect, $"{MimirErrors.GetEffect(400, $"rejected (err-mimir-{id}). To adjust it, ask")}");

    [Theory]
    [InlineData(429, "(err-mimir-max-active-series)", "Tainted", "Refused")]
    [InlineData(400, "(err-mimir-tenant-max-ingestion-rate)", "Throttled", "Throttled")]
    [InlineData(400, "(err-mimir-distributor-max-otlp-request-size)", "TooLarge", "TooLarge")]
    [InlineData(400, "(err-mimir-unit-too-long)", "Accepted", "Accepted")]
    [InlineData(429, "(err-mimir-not-invented-yet)", "Throttled", "Throttled")]
    [InlineData(503, "(err-mimir-max-series-per-user)", "Failed", "Failed")]
    [InlineData(400, "'a{b=\"(err-mimir-unit-too-long)\"}' (err-mimir-label-invalid)", "Tainted", "Refused")]
    [InlineData(400, "(err-mimir-sample-out-of-order). The a{b=\"(err-mimir-unit-too-long)\"}", "Tainted", "Refused")]
    public void An_id_decides_before_a_4xx_status(int status, string text, string remoteWrite, string otlp)
    {
        var answer = ScriptedPushClient.Status(status, text);

        Assert.Equal(remoteWrite, $"{RemoteWriteAnswers.Decide(answer, retryOnRateLimit: true).Verdict}");
        Assert.Equal(otlp, $"{OtlpAnswerTable.Decide(answer).Verdict}");
    }

    [Theory]
    [InlineData(400, "otlp parse error: invalid temporality and type combination for metric \"a\"")]
    [InlineData(400, "received a metric whose attribute value length of 9 exceeds the limit of 8, attribute: 'a'")]
    [InlineData(200, "received a metric whose attribute value length of 9 exceeds the limit of 8, attribute: 'a'")]
    public void Two_errors_over_OTLP_have_no_id_and_keep_the_other_metrics(int status, string text)
    {
        var answer = ScriptedPushClient.Status(status, text) with { IsWarning = status == 200 };

        Assert.Equal("partly_stored", OtlpAnswerTable.Decide(answer).Reason);
    }

    [Theory]
    [InlineData("up{a=\"1\", b=\"2\"}", true)]
    [InlineData("up{a=\"x=\\\"1\\\"\"}", false)]
    [InlineData("build_info{a=\"1\", b=\"2\"}", false)]
    public void A_limit_of_labels_names_every_series_above_it(string series, bool isNamed) => Assert.Equal(
        isNamed, MimirErrors.FindLabelLimit("(actual: 3, limit: 2) (err-mimir-max-label-names-per-series)")!(series));
}
