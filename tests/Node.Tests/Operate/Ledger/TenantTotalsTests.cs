using Google.Protobuf;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Requests;
using Weir.Node.Tests.Fleet.Cluster.Writers;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary>The totals by tenant of departed hosts, from the goodbye to the ledger.</summary>
public sealed class TenantTotalsTests
{
    private const long LinesPerHour = 1_000_000;
    private const int Month = 30 * 24;

    private readonly ManualTime _time = new();

    private DateTimeOffset Hour => SinceParameter.HourOf(_time.GetUtcNow());

    // The clock says 03:04, so 27 and 699 hours ago are midnights.
    [Theory]
    [InlineData(4, Month, Month + 1, false)]
    [InlineData(40, 24, 25, false)]
    [InlineData(40, 699, 700, false)]
    [InlineData(40, 690, 700, true)]
    public void Many_tenants_are_kept_by_the_day_and_an_inexact_start_is_named(
        int tenants, int hoursAgo, int countedHours, bool hasGap)
    {
        var writer = Stop(new SimulatedWriter(_time, []), "h", Encode(tenants));

        var sum = Sum(writer, Hour.AddHours(-hoursAgo));

        Assert.Equal(tenants, sum.Rows.Count);
        Assert.All(sum.Rows, row => Assert.Equal(countedHours * LinesPerHour, row.Delivered.Lines));
        Assert.All(sum.Rows, row => Assert.Equal(0, row.Difference));
        Assert.Equal(hasGap, sum.Gaps.Count > 0);
    }

    [Fact]
    public void Days_that_do_not_fit_are_left_out_and_named()
    {
        var writer = Stop(new SimulatedWriter(_time, []), "h", Encode(tenants: 80));

        var sum = Sum(writer, Hour.AddHours(-699));

        Assert.InRange(sum.Rows[0].Delivered.Lines / LinesPerHour, 28, 699);
        Assert.Contains("n-h", Assert.Single(sum.Gaps));
    }

    [Fact]
    public void The_totals_outlast_a_revocation_and_a_restart_and_go_after_a_month()
    {
        var writer = Stop(new SimulatedWriter(_time, []), "h", Encode(tenants: 1));
        var since = Hour;
        writer.Inventory.Revoke("h", "n-h");
        var restarted = new SimulatedWriter(_time, writer.Journal);

        _time.Advance(TimeSpan.FromDays(30));
        restarted.RunUpkeep();
        Assert.Equal("t0", Assert.Single(Sum(restarted, since).Rows).Key);

        _time.Advance(TimeSpan.FromDays(2));
        restarted.RunUpkeep();
        Assert.Empty(restarted.Inventory.ReadLedgers(default));
        Assert.Empty(Sum(restarted, Hour.AddDays(-30)).Gaps);
    }

    [Fact]
    public void Totals_that_a_writer_of_0_10_0_has_copied_into_the_record_of_a_later_run_do_not_count()
    {
        var writer = Stop(new SimulatedWriter(_time, []), "h", Encode(tenants: 1));
        var copied = writer.Decisions.Find("host/h")!.Clone();
        copied.Enrolled.StartedAtMs++;

        writer.Decisions.Decide(copied);

        Assert.Empty(Sum(writer, Hour).Rows);
        Assert.Single(Sum(writer, Hour).Gaps);
    }

    [Fact]
    public void Beyond_the_limit_the_earliest_departures_lose_their_totals_and_are_named()
    {
        var (writer, totals) = (new SimulatedWriter(_time, []), Encode(tenants: 1, padding: 60_000));
        var fitting = StoredLedgers.TenantBytesMax / totals.Length;

        for (var i = 0; i <= fitting; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Stop(writer, $"{i}", totals);
        }

        Assert.Equal(fitting, Sum(writer, Hour).Names.Count);
        Assert.Contains("(n-0)", Assert.Single(Sum(writer, Hour).Gaps));
        Assert.All(Decisions.Paginate(writer.Decisions.All), page =>
            Assert.InRange(new ClusterDecisions { Decisions = { page } }.CalculateSize(), 1, 128 << 10));
    }

    [Fact]
    public void A_host_that_died_unseen_is_named_for_the_period_of_its_death_only()
    {
        var writer = new SimulatedWriter(_time, []);
        writer.Connect("h", HostLifetime.Ephemeral);
        _time.Advance(TimeSpan.FromDays(90));
        var restarted = new SimulatedWriter(_time, writer.Journal);
        _time.Advance(TimeSpan.FromMinutes(5));

        restarted.RunUpkeep();
        Assert.Contains("n-h", Assert.Single(Sum(restarted, Hour).Gaps));

        _time.Advance(TimeSpan.FromDays(1));
        restarted.RunUpkeep();
        Assert.Empty(Sum(restarted, Hour).Gaps);
    }

    [Fact]
    public void Totals_without_the_hour_of_each_count_are_ignored()
    {
        var outcome = new OutcomeTotals { Outcome = LedgerOutcome.Read, Lines = { 1 }, Bytes = { 1 } };

        Assert.Null(LedgerSummary.DecodeByTenant(new LedgerTotals { Outcomes = { outcome } }.ToByteString()));
    }

    private static SimulatedWriter Stop(SimulatedWriter writer, string id, ByteString totals)
    {
        writer.Connect(id, HostLifetime.Ephemeral);
        writer.HearGoodbye(id, new Goodbye { BacklogBytes = 0, TenantLedger = totals });
        return writer;
    }

    private static DepartedLines Sum(SimulatedWriter writer, DateTimeOffset since) => DepartedLines.Sum(
        writer.Inventory.ReadLedgers(since), [], since, LedgerGrouping.Tenant, writer.Inventory.ListDeparted(since));

    private ByteString Encode(int tenants, int padding = 0)
    {
        var rows =
            from tenant in Enumerable.Range(0, tenants).Select(i => $"t{i}".PadRight(padding / 2))
            from age in Enumerable.Range(0, padding > 0 ? 1 : Month + 1)
            from outcome in (string[])[LedgerOutcome.Read, LedgerOutcome.Delivered]
            select new LedgerRow(
                Hour.AddHours(-age), new("app", "loki.write.a", tenant, outcome, LinesPerHour, 200 * LinesPerHour));
        var ledger = new LedgerRows(Hour.AddHours(-Month), [.. rows]);
        return LedgerSummary.EncodeByTenant(ledger, Hour.AddYears(-1), _time.GetUtcNow());
    }
}
