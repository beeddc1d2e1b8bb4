using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Backends.Otlp;
using Weir.Routing.Delivery.Pushing.Backends.Prometheus;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>The rules that all wires share: wrong paths, ring outages and invalid tenant ids.</summary>
public sealed class CommonAnswerTests
{
    private const string BadTenant = "tenant ID 'a b' contains unsupported character ' '";

    private readonly DeliveryFixture _fixture = new();

    [Theory]
    [InlineData(400, "remoteAddr: \"[::1]:4\"; requestURI: /x; unsupported path requested: \"/x\"", "Misconfigured")]
    [InlineData(500, "at least 2 live replicas required, could only find 1", "Failed")]
    [InlineData(401, BadTenant, "Refused")]
    [InlineData(401, "no org id", "Misconfigured")]
    [InlineData(503, "no org id", "Misconfigured")]
    public void The_text_decides_on_every_wire(int status, string text, string verdict)
    {
        var answer = ScriptedPushClient.Status(status, text);

        Assert.All(
            [LokiAnswers.Decide(answer, true), RemoteWriteAnswers.Decide(answer, true), OtlpAnswerTable.Decide(answer)],
            decision => Assert.Equal(verdict, decision.Verdict.ToString()));
    }

    [Fact]
    public void A_quoted_label_value_is_not_mistaken_for_a_wrong_path()
    {
        var answer = ScriptedPushClient.Status(400, "stream '{error=\"unsupported path requested\"}' is too old");

        Assert.Equal(Verdict.Invalid, LokiAnswers.Decide(answer, true).Verdict);
    }

    [Theory]
    [InlineData("büro", 0, TenantIds.NotSendable)]
    [InlineData("a\nb", 0, TenantIds.NotSendable)]
    [InlineData("a b", 1, BadTenant)]
    public void Lines_of_an_invalid_tenant_become_a_dead_letter_at_once(string tenant, int requests, string cause)
    {
        var loki = CreateLoki(rejections: int.MaxValue);

        _fixture.Run(DeliveryFixture.Settings(loki.SettingsAt(_fixture.Time)), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            await inlet.SendAsync(
                _fixture.Batch(["1", "2"], new Label("__tenant_id__", tenant), new Label("job", "a")), default);
            await _fixture.DeliveredAsync();
        });

        var letter = Assert.Single(_fixture.Spool.DeadLetters).Letter;
        Assert.Equal(("tenant_refused", cause, 2), (letter.Reason, letter.Detail, letter.Facts.Entries));
        Assert.Equal(requests, loki.Client.Pushes.Count);
    }

    [Fact]
    public void An_invalid_tenant_id_of_the_endpoint_is_a_misconfiguration_and_keeps_the_backlog()
    {
        var loki = CreateLoki(rejections: 3);

        _fixture.Run(DeliveryFixture.Settings(loki.SettingsAt(_fixture.Time) with { TenantId = "a b" }), async () =>
        {
            await _fixture.SendAsync("1");
            await _fixture.DeliveredAsync();
        });

        Assert.Equal("1", loki.Lines);
    }

    private RuledLoki CreateLoki(int rejections) => new(new LokiRules(_fixture.Time))
    {
        Gateway = (forward, _) =>
            Task.FromResult(rejections-- > 0 ? ScriptedPushClient.Status(400, BadTenant) : forward()),
    };
}
