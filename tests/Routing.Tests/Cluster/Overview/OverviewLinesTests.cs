using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using static Weir.Routing.Tests.Cluster.Overview.ClusterOverviewTests;
using static Weir.Routing.Tests.Cluster.Overview.ReportedFaults;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>What the overview says about the lines in the ledger.</summary>
public sealed class OverviewLinesTests
{
    [Theory]
    [InlineData(0, 0, 0, "All 4,812,204 lines of the last 74 min are delivered.")]
    [InlineData(5, 0, 0, "All 4,812,204 lines of the last 74 min are delivered or in transit.")]
    [InlineData(5, 7, 2,
        "All 4,812,204 lines of the last 74 min are delivered, dropped by your rules, discarded by an operator "
        + "or in transit.")]
    public void Where_all_is_well_the_sentence_says_what_became_of_every_line(
        long waiting, long dropped, long discarded, string expected)
    {
        var node = NodeNamed("a");
        node.Traffic = new TrafficState { ReadLines = 10, ReadBytes = double.NaN };
        if (waiting > 0) node.Lanes.Add(Lane("sending", null, waiting, TimeSpan.FromSeconds(2)));
        const long read = 4_812_204;
        var source = new LedgerBalance
        {
            Key = "loki.source.file.app",
            Read = new LineVolume(read, 0),
            Waiting = new LineVolume(waiting, 0),
            Dropped = dropped > 0 ? [new DroppedLines("drop_stage", dropped)] : [],
            Discarded = new LineVolume(discarded, 0),
            Delivered = new LineVolume(read - waiting - dropped - discarded, 0),
        };
        var samples = new LedgerBalance { Key = "prometheus.scrape.a", Read = new(1, 0), Delivered = new(1, 0) };

        var overview = Of(Lines(source, samples), node);

        Assert.Equal(expected, overview.Sentence);
        Assert.Equal((ProblemLevel.Ok, waiting), (overview.Level, overview.Waiting.Lines));
        Assert.Equal((10, 0), (overview.Rates.ReadLines, overview.Rates.ReadBytes));
        Assert.Empty(overview.Problems);
    }

    [Fact]
    public void One_line_is_not_all_lines() => Assert.Equal(
        "The only line of the last 74 min is delivered.",
        Of(Lines(new LedgerBalance { Key = "a", Read = new(1, 0), Delivered = new(1, 0) }), NodeNamed("a")).Sentence);

    [Fact]
    public void Spans_are_no_lines()
    {
        var source = new LedgerBalance { Key = "otelcol.receiver.otlp.a", Read = new(7, 0), Delivered = new(7, 0) };

        Assert.Equal(
            "All 7 entries of the last 74 min are delivered.", Of(Lines(source), NodeNamed("a")).Sentence);
    }

    /// <summary>The ledger and the lanes are not asked at one moment.</summary>
    [Theory]
    [InlineData(100, 0, 0L)]
    [InlineData(0, 500, null)]
    public void Lines_and_bytes_that_wait_do_not_contradict_each_other(long lines, long bytes, long? expected)
    {
        var node = NodeNamed("a");
        if (bytes > 0) node.Lanes.Add(Lane("sending", null, bytes, TimeSpan.FromSeconds(2)));
        var source = new LedgerBalance { Key = "a", Read = new(100, 0), Waiting = new(lines, 0) };

        var waiting = Of(Lines(source), node).Waiting;

        Assert.Equal((expected, bytes), (waiting.Lines, waiting.Bytes));
    }

    [Fact]
    public void Lines_that_do_not_add_up_stand_before_all_else()
    {
        var node = NodeNamed("a");
        node.Faults.Add(CreateFault("loki.source.file.app", FaultLevel.Error));
        var lossy = new LedgerBalance
        {
            Key = "loki.source.file.b", Node = "a-id", Read = new LineVolume(7, 0), Lost = 7,
        };

        var overview = ClusterOverview.Of(
            "a-id", [new Member("a-id", Now, MemberCondition.Alive, Now, node)], new LanePauses(new ManualTime()), Now,
            Lines(lossy));

        Assert.Equal("7 lines do not add up; 1 more problem.", overview.Sentence);
        Assert.Equal(
            ("a", "components/loki.source.file.b"), (overview.Problems[0].Node, overview.Problems[0].Link));
    }

    [Theory]
    [InlineData("loki.source.syslog.a", "udp_queue_full", "send syslog over TCP")]
    [InlineData("loki.source.gelf.a", "udp_queue_full", "reduce the senders' bursts")]
    [InlineData("loki.source.gelf.a", "malformed", "fix the sender")]
    [InlineData("loki.source.journal.a", "journal_removed", "SystemMaxUse=")]
    [Trait("Kind", "Wording")]
    public void Lines_that_a_source_could_not_keep_are_named_with_reason_and_remedy(
        string source, string reason, string remedy)
    {
        var node = NodeNamed("a");
        node.Spool.Losses.Add(FaultMessages.Write(Losses.CreateFault(source, reason, 12)));

        var overview = Of(node);

        Assert.Equal("12 lines could not be collected, and cannot be read again.", overview.Sentence);
        var problem = Assert.Single(overview.Problems);
        Assert.Contains(reason, problem.Cause, StringComparison.Ordinal);
        Assert.Contains(remedy, problem.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_the_ledger_of_every_node_nothing_is_said_of_lines() =>
        Assert.Equal("No problem is known.", Of(NodeNamed("a")).Sentence);
}
