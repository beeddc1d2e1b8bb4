using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Delivers to an endpoint that says what it has.</summary>
public abstract class ReconciliationRig
{
    private protected const string Lookups = "weir_reconcile_lookups_total";

    private protected DeliveryFixture Fixture { get; } = new();

    private protected void AssertDelivered(string outcome, int found, int missing)
    {
        Assert.Empty(Fixture.Spool.Fragments);
        Assert.Empty(Fixture.Spool.DeadLetters);
        Assert.Equal(1, Fixture.Metric(Lookups, outcome));
        Assert.Equal(1, Fixture.Metric(Lookups));
        Assert.Equal(found, Fixture.Metric("weir_reconcile_entries_total", "found"));
        Assert.Equal(missing, Fixture.Metric("weir_reconcile_entries_total", "missing"));
        Assert.True(Fixture.Metric("weir_reconcile_queries_total") > 0);
        Assert.True(Fixture.Metric("weir_reconcile_answer_bytes_total") > 0);
    }

    private protected void Deliver(StoringEndpoint endpoint, params string[] lines) =>
        Run(endpoint, () => Fixture.SendAsync(lines));

    /// <param name="proves">False lets new streams share a request.</param>
    private protected void Run(StoringEndpoint endpoint, Func<Task> send, bool proves = true)
    {
        var settings = endpoint.SettingsAt(Fixture.Time) with { ProvesPushes = proves };
        Fixture.Run(DeliveryFixture.Settings(settings), async () =>
        {
            await send();
            await Fixture.DeliveredAsync();
        });
    }

    private protected async Task SendAsync(LogBatch batch)
    {
        using var inlet = Fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        await inlet.SendAsync(batch, default);
    }

    private protected void Add(LogBatch batch, long timestamp, int line, params (string Name, string Value)[] labels) =>
        batch.Add(timestamp, Labels(labels), Encoding.UTF8.GetBytes(line.ToString(CultureInfo.InvariantCulture)), 0);

    private protected LabelSet Labels(params (string Name, string Value)[] labels) =>
        Fixture.Labels.Of([.. labels.Select(label => new Label(label.Name, label.Value))]);
}
