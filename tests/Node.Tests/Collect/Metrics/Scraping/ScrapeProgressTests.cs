using System.Threading.Channels;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

/// <summary>Scrapes that are stuck in an exporter, or stuck or lost in the pipeline.</summary>
public sealed class ScrapeProgressTests
{
    private readonly Gate _gate = new();

    [Fact]
    [Provokes("scrape.hung")]
    public async Task An_exporter_that_ignores_the_timeout_is_reported_until_it_returns()
    {
        await using var rig = await ScrapeRig.StartAsync(
            "", options => options with { Targets = [ExporterPages.TargetOf("x", "x")] });
        using var page = rig.Exporters.Add("x", _gate);
        await rig.TurnAsync();
        var call = await _gate.TakeAsync();
        var early = rig.Progress.Faults;

        rig.Time.Advance(TimeSpan.FromMinutes(1));
        var late = rig.Progress.Faults;
        page.Dispose();
        call.SetResult();
        await rig.IdleAsync();

        Assert.Empty(early);
        Assert.Equal("scrape.hung", Assert.Single(late).Code);
        Assert.Empty(rig.Progress.Faults);
    }

    [Fact]
    [Provokes("scrape.exporter_failed")]
    public async Task An_exporter_that_throws_fails_only_its_own_scrape_until_it_works_again()
    {
        await using var rig = await ScrapeRig.StartAsync("", options => options with
        {
            Targets = [ExporterPages.TargetOf("broken", "broken"), ExporterPages.TargetOf("sound", "sound")],
        });
        var broken = new OneGauge { Throws = true };
        using var first = rig.Exporters.Add("broken", broken);
        using var second = rig.Exporters.Add("sound", new OneGauge());

        await rig.ScrapeAsync(targets: 2);
        var during = rig.Status.Targets.ToDictionary(target => target.Job, target => (target.Health, target.Samples));
        await rig.Host.UntilCodesAsync("scrape.exporter_failed");
        broken.Throws = false;
        await rig.ScrapeAsync(targets: 2);

        Assert.Equal(("down", 0), during["broken"]);
        Assert.Equal(("up", 1), during["sound"]);
        Assert.All(rig.Status.Targets, target => Assert.Equal("up", target.Health));
        await rig.Host.UntilCodesAsync();
    }

    [Fact]
    public async Task A_pipeline_that_stays_slower_than_the_interval_is_reported_between_sends_too()
    {
        await using var rig = await ScrapeRig.StartAsync("a 1\n", options => options with { ForwardTo = [_gate] });
        List<string> afterSends = [];

        foreach (var isLate in new[] { true, true, false })
        {
            await rig.TurnAsync();
            var call = await _gate.TakeAsync();
            if (isLate)
            {
                await rig.TurnAsync();
                await rig.Host.UntilCodesAsync("scrape.blocked");
            }

            call.SetResult();
            await rig.IdleAsync();
            afterSends.Add(string.Concat(rig.Host.Codes));
        }

        Assert.Equal(["", "scrape.blocked", ""], afterSends);
    }

    [Fact]
    [Provokes("loss.not_collected")]
    public async Task Samples_that_are_given_up_on_their_way_are_counted()
    {
        var losing = new LosingReceiver();
        await using var rig = await ScrapeRig.StartAsync(
            "a 1\nb 2\n", options => options with { ForwardTo = [losing] });

        await rig.TurnAsync();
        var lost = await losing.Lost.Task;

        Assert.InRange(lost, 2, int.MaxValue);
        Assert.Equal(lost, rig.Host.Metrics.Sum("weir_scrape_samples_given_up_total"));
        List<LedgerNote> notes = [];
        rig.Host.Events.Ledger.TakeTo(notes);
        var reason = Assert.Single(notes.Select(note => Losses.FindReason("", note.Outcome)).OfType<string>());
        Assert.Equal("loss.not_collected", Losses.CreateFault("", reason, lost).Code);
    }

    [Fact]
    public async Task A_stop_lets_a_fetched_page_reach_its_destination_for_a_few_seconds()
    {
        var gate = new Gate();
        await using var rig = await ScrapeRig.StartAsync("a 1\n", options => options with { ForwardTo = [gate] });
        await rig.TurnAsync();
        var send = await gate.TakeAsync();

        await rig.BeginStopAsync();
        var isCancelledAtOnce = gate.SendToken.IsCancellationRequested;
        rig.Time.Advance(TimeSpan.FromSeconds(5));
        var isCancelledLater = gate.SendToken.IsCancellationRequested;
        send.SetResult();

        Assert.Equal((false, true), (isCancelledAtOnce, isCancelledLater));
    }

    private sealed class LosingReceiver : ISamplesReceiver, ISamplesInlet
    {
        public TaskCompletionSource<int> Lost { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ISamplesInlet Open() => this;

        public ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            batch.Losses!.GiveUp(batch.Count);
            Lost.TrySetResult(batch.Count);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
        }
    }

    private sealed class OneGauge : IMetricsExporter
    {
        public bool Throws { get; set; }

        public ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
        {
            page.Sample("load", 2);
            return Throws ? throw new InvalidOperationException("a bug") : ValueTask.CompletedTask;
        }
    }

    /// <summary>Holds each call until the test completes it.</summary>
    private sealed class Gate : IMetricsExporter, ISamplesReceiver
    {
        private readonly Channel<TaskCompletionSource> _calls = Channel.CreateBounded<TaskCompletionSource>(1);

        public CancellationToken SendToken { get; private set; }

        public Task<TaskCompletionSource> TakeAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(Signals.Patience);

        public ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel) => WaitAsync();

        public ISamplesInlet Open() => new Inlet(this);

        private async ValueTask WaitAsync()
        {
            var call = new TaskCompletionSource();
            await _calls.Writer.WriteAsync(call);
            await call.Task.WaitAsync(Signals.Patience);
        }

        private sealed class Inlet(Gate gate) : ISamplesInlet
        {
            public ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
            {
                batch.Dispose();
                gate.SendToken = cancel;
                return gate.WaitAsync();
            }

            public void Dispose()
            {
            }
        }
    }
}
