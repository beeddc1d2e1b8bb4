using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class UnlabelledLinesTests
{
    private static readonly SourceKey Source = new("loki.source.file.all", "a.log");

    private readonly DeliveryFixture _fixture = new();
    private readonly ScriptedPushClient _client = new();

    [Fact]
    public void An_entry_without_a_visible_label_gets_its_source_as_job()
    {
        _fixture.Run(Settings(), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            var batch = _fixture.Batch(["one", "two"], new Label("__tenant_id__", "t"));
            batch.Checkpoint = _fixture.Delivery.Positions.Begin(new SourcePosition(Source, 1, ""));
            await inlet.SendAsync(batch, default);
            await _fixture.DeliveredAsync();
        });

        var push = Assert.Single(_client.Pushes);
        Assert.Equal(("t", 2), (push.Tenant, push.Entries.Count));
        Assert.All(push.Entries, entry => Assert.Equal("""{job="loki.source.file.all"}""", entry.Stream));
    }

    [Fact]
    public void An_entry_whose_only_label_is_external_gets_no_job()
    {
        _fixture.Run(Settings() with { ExternalLabels = [new("host", "n1")] }, async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            await inlet.SendAsync(_fixture.Batch(["one"], new Label("__path__", "x")), default);
            await _fixture.DeliveredAsync();
        });

        Assert.Equal("""{host="n1"}""", Assert.Single(_client.Pushes).Entries[0].Stream);
    }

    private DestinationSettings Settings() => DeliveryFixture.Settings(DeliveryFixture.Endpoint(_client));
}
