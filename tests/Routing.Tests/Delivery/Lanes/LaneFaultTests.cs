using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>Each response gives its lane one code, from this release and from the text of an older one.</summary>
public sealed class LaneFaultTests
{
    private readonly DeliveryFixture _fixture = new();

    [Theory]
    [InlineData(401, "no", "endpoint.unauthorized")]
    [InlineData(404, "", "endpoint.wrong_url")]
    [InlineData(404, "remote write receiver needs to be enabled with --web.enable-remote-write-receiver",
        "endpoint.receiver_disabled")]
    [InlineData(404, "otlp write receiver needs to be enabled with --web.enable-otlp-receiver",
        "endpoint.receiver_disabled")]
    [InlineData(200, "<!DOCTYPE html><p>hi", "endpoint.wrong_url")]
    [InlineData(400, "tenant ID is too long", "endpoint.invalid_tenant")]
    [InlineData(407, "", "endpoint.proxy_failed")]
    [InlineData(415, "status 401", "endpoint.unexpected_status")]
    [InlineData(429, "slow down", "endpoint.rate_limited")]
    [InlineData(503, "no org id", "endpoint.unauthorized")]
    [InlineData(500, "gRPC Unknown: no org id", "endpoint.unauthorized")]
    [InlineData(503, "failed for {msg=\"no org id\"}", "endpoint.server_error")]
    [InlineData(503, "upstream: Connection refused, bad certificate", "endpoint.server_error")]
    [Provokes("endpoint.unauthorized", "endpoint.wrong_url")]
    [Provokes("endpoint.invalid_tenant", "endpoint.unexpected_status", "endpoint.rate_limited")]
    [Provokes("endpoint.server_error", "endpoint.receiver_disabled")]
    public void A_failed_push_is_classified_by_its_status(int status, string text, string code) =>
        AssertCode(code, Push(status, text));

    [Theory]
    [InlineData("no org id", "", true)]
    [InlineData("no org id", "acme", false)]
    [InlineData("invalid credentials", "", false)]
    [Trait("Kind", "Wording")]
    public void The_remedy_names_the_tenant_only_if_the_endpoint_misses_one(string text, string tenant, bool isNamed)
    {
        var fault = Push(401, text, tenant).Fault!;

        Assert.Equal(("endpoint.unauthorized", isNamed), (fault.Code, fault.Message.Contains("tenant_id")));
        Assert.Equal(!isNamed, fault.Message.Contains("password"));
    }

    [Theory]
    [InlineData(260, "blocked", "rejected.ingestion_blocked")]
    [InlineData(400, "entry at 12:00:00.260 has 2600 bytes, status 260", "rejected.entries")]
    [InlineData(400, "bad stream {msg=\"timestamp too old\"}", "rejected.entries")]
    [InlineData(400, "has timestamp too new: 2027-01-01T00:00:00.260Z", "rejected.too_new")]
    [InlineData(400, "has timestamp too old", "rejected.too_old")]
    [InlineData(400, "entry too far behind", "rejected.too_far_behind")]
    [InlineData(400, "per-user series limit of 2600 exceeded", "rejected.series_limit")]
    [InlineData(429, "Maximum active stream limit exceeded", "rejected.stream_limit")]
    [InlineData(400, "tenant ID is too long", "rejected.invalid_tenant")]
    [InlineData(400, "out of bounds", "rejected.late_samples")]
    [InlineData(400, "out of order sample", "rejected.late_samples")]
    [InlineData(400, "out of bounds: timestamp is too far in the future", "rejected.too_new")]
    [Provokes("rejected.ingestion_blocked", "rejected.entries", "rejected.too_new")]
    [Provokes("rejected.too_old", "rejected.too_far_behind", "rejected.series_limit")]
    [Provokes("rejected.stream_limit", "rejected.invalid_tenant", "rejected.late_samples")]
    public void A_rejection_is_not_classified_by_numbers_or_labels_in_its_text(int status, string text, string code) =>
        AssertCode(code, Push(status, text, tenant: "acme"));

    [Theory]
    [InlineData(502, "<html>\r\n<head><title>Bad Gateway</title></head><hr>nginx", "a web page titled \"Bad Gateway\"")]
    [InlineData(403, "\uFEFF<!-- proxy --><HTML><body><h1 id=a> Denied </h1>", "a web page titled \"Denied\"")]
    [InlineData(400, "<!DOCTYPE html><script>", "a web page)")]
    [InlineData(503, "<nil> is not a store\n", "<nil> is not a store")]
    [InlineData(400, "bad line <html>", "bad line <html>)")]
    public void Only_the_title_of_a_web_page_is_shown(int status, string text, string expected) =>
        Assert.EndsWith($"status {status}: {expected}", Push(status, text).LastError);

    [Fact]
    [Trait("Kind", "Wording")]
    public void A_code_of_a_later_release_keeps_the_last_error_as_its_cause()
    {
        var fault = LaneErrors.Read(new FaultState { Code = "endpoint.new", Level = 2 }, "status 599");

        Assert.Equal(("endpoint.new", "status 599"), (fault.Code, fault.Cause));
    }

    private static void AssertCode(string code, LaneStatus lane)
    {
        Assert.Equal(code, lane.Fault?.Code);
        Assert.Equal(lane.Fault!.Message, LaneErrors.Read(LaneErrors.Write(lane.Fault), lane.LastError).Message);
    }

    private LaneStatus Push(int status, string text, string tenant = "")
    {
        LaneStatus? lane = null;
        var client = new ScriptedPushClient((_, _) => new(ScriptedPushClient.Status(status, text)));
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            await inlet.SendAsync(_fixture.Batch(["line"], new("job", "a"), new("__tenant_id__", tenant)), default);
            await Task.Delay(TimeSpan.FromMinutes(2), _fixture.Time);
            lane = Assert.Single(_fixture.Delivery.Lanes);
        });
        return lane!;
    }
}
