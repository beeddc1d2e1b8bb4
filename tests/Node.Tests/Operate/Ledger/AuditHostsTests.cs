using Google.Protobuf;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Operate.Rosters;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

public sealed class AuditHostsTests
{
    private static readonly DateTimeOffset Midnight = new(2026, 1, 31, 0, 0, 0, TimeSpan.Zero);
    private static readonly HourPeriod Night = new(Midnight, Midnight.AddHours(6));

    // Times are hours from the start of the night.
    [Theory]
    [InlineData(HostStatus.Stopped, -48, -1, 0, 0, true)]
    [InlineData(HostStatus.Stopped, -48, 3, 0, 0, true)]
    [InlineData(HostStatus.Stopped, -48, 7, 0, 0, false)] // it ran all night
    [InlineData(HostStatus.Stopped, 7, 8, 0, 0, false)] // it joined later
    [InlineData(HostStatus.Retired, -48, -1, 0, 0, false)]
    [InlineData(HostStatus.Alive, -48, 9, -1, 7, true)] // it was down all night
    [InlineData(HostStatus.Alive, -48, 9, 2, 4, false)] // a restart
    [InlineData(HostStatus.Alive, -48, 9, -9, -3, false)]
    [InlineData(HostStatus.Alive, -48, 9, 7, 9, false)]
    internal void A_host_is_named_if_it_should_have_collected_and_did_not(
        HostStatus status, int joined, int lastSeen, int absentFrom, int absentUntil, bool isNamed)
    {
        var host = new InventoryHost("id", "web", status, Midnight.AddHours(lastSeen), 0)
        {
            JoinedAt = Midnight.AddHours(joined), AbsentFrom = Midnight.AddHours(absentFrom),
            AbsentUntil = Midnight.AddHours(absentUntil),
        };

        Assert.Equal(isNamed, AuditGaps.ListIdleHosts([host], Night, hasLines: _ => false).Count > 0);
        if (status == HostStatus.Alive) Assert.Empty(AuditGaps.ListIdleHosts([host], Night, hasLines: _ => true));
    }

    [Fact]
    public void The_former_record_of_a_reinstalled_host_is_not_named()
    {
        var former = new InventoryHost("old", "web", HostStatus.Stopped, Midnight.AddDays(-1), 0);
        var current = former with { Id = "new", Status = HostStatus.Alive };

        Assert.Empty(AuditGaps.ListIdleHosts([former, current], Night, hasLines: _ => false));
    }

    [Theory]
    [InlineData(59, false)]
    [InlineData(60, true)]
    public void Writers_store_an_absence_of_an_hour_or_more(int minutes, bool isStored)
    {
        var time = new ManualTime(Midnight);
        var decisions = new Decisions(time);
        var inventory = new HostInventory(decisions, time);
        inventory.Enrol(new Caller { Id = "h", Name = "web", Lifetime = HostLifetime.Permanent });
        inventory.Record(new Member("h", Midnight.AddDays(-1), MemberCondition.Left, Midnight, new NodeState()));
        var back = Midnight.AddMinutes(minutes);
        inventory.Record(new Member("h", back, MemberCondition.Alive, back, new NodeState()));

        var stored = ClusterDecision.Parser.ParseFrom(decisions.Find("host/h")!.ToByteString());
        var host = new HostInventory(new Decisions(time), time).Describe(stored);

        Assert.Equal(isStored, host.AbsentFrom == Midnight && host.AbsentUntil == back);
    }

    [Fact]
    public async Task The_audit_and_the_ledger_have_a_row_for_each_expected_host()
    {
        await using var fleet = await RosterFleet.StartAsync();
        var client = new AdminClient(fleet.Api.Client, Screen.Of(TextWriter.Null), TextWriter.Null);

        var audit = await client.GetAsync<AuditAnswer>(AuditRoutes.Path, default);
        var ledger = await client.GetAsync<LedgerAnswer>($"{LedgerRoutes.Path}?by=node", default);
        var before = await client.GetAsync<AuditAnswer>($"{AuditRoutes.Path}?since=9h&until=3h", default);

        var results = audit.Hosts.ToDictionary(host => host.Id, host => (host.Status, host.Result));
        Assert.Equal(("stopped", HostResult.NotCollected), results["stopped"]);
        Assert.Equal(("missing", HostResult.NotCompared), results["missing"]);
        Assert.Equal(("alive", HostResult.NoLines), results["alive"]);
        Assert.DoesNotContain("retired", results.Keys);
        Assert.Equal(ExitCodes.Undecided, audit.GetExitCode());
        Assert.Equal(results.Keys.Order(), ledger.Rows.Select(row => row.Key!).Order());
        Assert.DoesNotMatch("n-(stopped|missing)", string.Join(' ', before.Problems)); // they joined later
        Assert.Empty(before.Hosts);
    }
}
