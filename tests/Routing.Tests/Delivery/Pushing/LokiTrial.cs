using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>A node in virtual time that delivers to a <see cref="StockLoki"/>.</summary>
public abstract class LokiTrial
{
    protected LokiTrial() => Loki = new StockLoki(Fixture.Time);

    protected DeliveryFixture Fixture { get; } = new();

    private protected StockLoki Loki { get; set; }

    protected LedgerBalance Ledger => LedgerView.Sum(LedgerView.Of(
        Fixture.Spool.ReadLedgerAsync(default, default).AsTask().Result.Rows, LedgerGrouping.Source, ""));

    protected static string[] Apps(int count) => [.. Enumerable.Range(0, count).Select(i => $"app{i}")];

    protected void AssertExact(int stored, int deadLetters = 0)
    {
        Assert.Equal((stored, stored), (Loki.Held.Count, Loki.Distinct));
        Assert.Equal((stored, deadLetters, 0), (Ledger.Delivered.Lines, Ledger.DeadLetters.Lines, Ledger.Unverified));
    }

    protected void Run(EndpointSettings endpoint, Func<Task> story) =>
        Fixture.Run(DeliveryFixture.Settings(endpoint), async () =>
        {
            await story();
            await Fixture.DeliveredAsync();
        });

    protected Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Fixture.Time);

    protected async Task SendAsync(string[] apps, IEnumerable<double> ages, int bytes = 0)
    {
        using var inlet = Fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        var batch = Loki.CreateBatch(Fixture.Labels, apps, ages, bytes);
        batch.Checkpoint = Fixture.Delivery.Positions.Begin(new(new("loki.source.file.all", "log"), 0, ""));
        await inlet.SendAsync(batch, default);
    }
}
