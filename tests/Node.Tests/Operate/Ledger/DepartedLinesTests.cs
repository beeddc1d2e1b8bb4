using Google.Protobuf;
using Weir.Node.Operate.Ledger;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Operate.Ledger;

public sealed class DepartedLinesTests
{
    private const long LinesPerHour = 1_000_000;

    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddHours(480_000);
    private static readonly DateTimeOffset Created = Now.AddDays(-9);

    [Theory]
    [InlineData(0, 1, false)]
    [InlineData(24, 25, false)]
    [InlineData(48, 25, true)]
    public void Only_the_requested_hours_count_and_hours_that_were_not_kept_are_reported(
        int hoursAgo, int counted, bool hasGap)
    {
        var sum = DepartedLines.Sum([Depart("a", "web")], [], Now.AddHours(-hoursAgo), LedgerGrouping.Source);

        Assert.Equal([LedgerKind.Lines, LedgerKind.Samples], sum.Rows.Select(row => row.Kind));
        Assert.All(sum.Rows, row => Assert.Equal(
            (DepartedLines.Key, counted * LinesPerHour, 0), (row.Key, row.Delivered.Lines, row.Difference)));
        Assert.Equal(hasGap, sum.Gaps.Count > 0);
    }

    [Fact]
    public void A_spool_counts_once_when_its_host_returns_or_enrols_again()
    {
        DepartedLedger[] departed =
            [Depart("back", "a"), Depart("b1", "b"), Depart("c2", "c"), Depart("c1", "c"), Depart("wiped", "d")];
        CountedNode[] running = [new("back", "renamed", Created), new("b2", "b", Created), new("d2", "d", Now)];

        var sum = DepartedLines.Sum(departed, running, Now, LedgerGrouping.Node);

        Assert.Equal(["c2", "wiped"], sum.Rows.Select(row => row.Key).Distinct());
    }

    [Fact]
    public void Many_drop_reasons_shorten_the_summary_instead_of_enlarging_it()
    {
        var encoded = Encode([.. Enumerable.Range(0, 8).Select(reason => $"{LedgerOutcome.DroppedPrefix}{reason}")]);

        Assert.InRange(encoded.Length, 1, LedgerSummary.BytesMax);
        Assert.InRange(LedgerSummary.Decode(encoded)!.Since, Now.AddHours(-12), Now);
    }

    [Fact]
    public void Malformed_totals_are_ignored()
    {
        LedgerTotals[] malformed =
        [
            new() { LastHour = int.MaxValue },
            new() { Outcomes = { new OutcomeTotals { Outcome = "x", Lines = { 1 }, Bytes = { 1 } } } },
            new() { Outcomes = { new OutcomeTotals { Outcome = "read", Lines = { 1 } } } },
            new() { Outcomes = { new OutcomeTotals { Outcome = "read", Lines = { long.MaxValue }, Bytes = { 1 } } } },
        ];

        Assert.All(malformed, totals => Assert.Null(LedgerSummary.Decode(totals.ToByteString())));
        Assert.Null(LedgerSummary.Decode(ByteString.CopyFrom(0xff)));
    }

    private static DepartedLedger Depart(string id, string name) => new(
        new InventoryHost(id, name, HostStatus.Stopped, Now, 0),
        LedgerSummary.Decode(Encode(LedgerOutcome.Read, LedgerOutcome.Delivered))!);

    private static ByteString Encode(params string[] outcomes) => LedgerSummary.Encode(new LedgerRows(Created,
    [
        .. from age in Enumerable.Range(0, 72)
           from destination in (string[])["loki.write.a", "prometheus.remote_write.a"]
           from outcome in outcomes
           select new LedgerRow(
               Now.AddHours(-age), new LedgerNote("app", destination, "", outcome, LinesPerHour, 200 * LinesPerHour)),
    ]), Created);
}
