using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class CountReporterTests : CommandTrial
{
    private readonly ManualTime _time = new();
    private readonly List<CountReport> _sent = [];

    [Fact]
    public async Task A_host_keeps_its_counters_and_unconfirmed_counts_across_restarts_with_their_report_ids()
    {
        var counters = new CounterList { Digest = "1", Specs = { new CounterSpec { Text = "error", WindowMs = 9 } } };

        await RunOnceAsync(new() { Counters = counters }, lines: 1);
        await RunOnceAsync(new(), lines: 2);
        await RunOnceAsync(new() { Confirmed = _sent[0].Id }, lines: 4);

        Assert.Equal([1, 1, 6], _sent.Select(report => (int)report.Series.Single().Lines.Single()));
        Assert.Equal([true, true, false], _sent.Select(report => report.Id == _sent[0].Id));
    }

    private Task<bool> RunOnceAsync(CountOrder order, int lines)
    {
        var counting = new LineCounting(_time);
        var reporter = new CountReporter(counting, new StateFile($"{Folder}/counts", _time), _time, (_, message) =>
        {
            _sent.Add(CountReport.Parser.ParseFrom(message.AlertCounts));
            return ValueTask.FromResult(true);
        });
        reporter.Follow("writer", order);
        using var batch = new LogBatch();
        for (var i = 0; i < lines; i++) batch.Add(0, new LabelSets().Empty, "error"u8, 0);
        counting.Count(batch, "", new int[lines], [""]);
        return reporter.ReportAsync(isLast: true);
    }
}
