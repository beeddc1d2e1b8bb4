using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

public sealed class IdleTenantTests
{
    [Fact]
    public async Task The_metrics_of_a_tenant_end_with_its_idle_slot_but_outlive_a_handover()
    {
        var (time, events) = (new ManualTime(), new NodeEvents(new RecordingLog(), new MetricRegistry()));
        var context = new IntakeContext(events, time, new Random(1), new(events, time));
        var intake = new Intake(context, new TenantGates(time), null!, null!, (_, name) => name, slotCount: 1);
        await intake.ApplyAsync(
            DeliveryFixture.Id, DeliveryFixture.Settings(DeliveryFixture.Endpoint(new ScriptedPushClient())));
        var sent = events.Metrics.Counter("sent_total", "", "component_id", "tenant");
        var idle = Open("idle");

        intake.Forget(Open("moved"));
        Assert.Equal(2, sent.Series.Count());
        time.Advance(WriterLimits.IdleMax);
        intake.Forget(idle);

        Assert.Empty(sent.Series);

        Slot Open(string tenant)
        {
            sent.With(DeliveryFixture.Id, tenant).Increment();
            return intake.Open(new SlotKey(DeliveryFixture.Id, "a", tenant, 0))!;
        }
    }
}
