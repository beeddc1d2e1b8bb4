using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

public sealed class HostExpiryTests
{
    private static readonly TimeSpan FourteenMonths = TimeSpan.FromDays(425);

    /// <summary>A host in the same group as "h".</summary>
    private static readonly string Neighbour = Enumerable.Range(0, 1000).Select(i => $"h{i}")
        .First(id => HostExpiry.GetGroup(id) == HostExpiry.GetGroup("h"));

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(HostLifetime.Ephemeral, "stops", false, false)]
    [InlineData(HostLifetime.Ephemeral, "dies unseen", false, false)]
    [InlineData(HostLifetime.Ephemeral, "never reports", false, false)]
    [InlineData(HostLifetime.Ephemeral, "runs", true, true)]
    [InlineData(HostLifetime.Ephemeral, "leaves a backlog", true, true)]
    [InlineData(HostLifetime.Ephemeral, "leaves dead letters", true, true)]
    [InlineData(HostLifetime.Ephemeral, "is revoked", true, true)]
    [InlineData(HostLifetime.Unspecified, "stops", false, false)]
    [InlineData(HostLifetime.Unspecified, "leaves a backlog", true, true)]
    [InlineData(HostLifetime.Permanent, "stops", true, true)]
    [InlineData(HostLifetime.Permanent, "dies unseen", true, true)]
    [InlineData(HostLifetime.Permanent, "is forgotten", false, true)]
    [InlineData(HostLifetime.Permanent, "joins again as ephemeral", false, true)]
    internal void Only_hosts_that_retired_expire(HostLifetime lifetime, string fate, bool isListed, bool isStored)
    {
        var writer = new SimulatedWriter(_time, []);
        writer.Inventory.Enrol(new Caller { Id = "h", Lifetime = lifetime });
        if (fate == "joins again as ephemeral")
            writer.Inventory.Enrol(new Caller { Id = "h", Lifetime = HostLifetime.Ephemeral });
        if (fate != "never reports") writer.Connect("h", lifetime);
        if (fate is not ("runs" or "dies unseen" or "never reports"))
        {
            writer.HearGoodbye("h", new Goodbye
            {
                BacklogBytes = fate == "leaves a backlog" ? 9 : 0,
                Remainder = new() { DeadLetters = fate == "leaves dead letters" ? 1 : 0 },
            });
        }

        if (fate == "is forgotten") writer.Inventory.Forget("h");
        if (fate == "is revoked") writer.Inventory.Revoke("h", "h");
        if (fate == "dies unseen") writer = new SimulatedWriter(_time, writer.Journal);
        _time.Advance(TimeSpan.FromDays(1));
        Retire(writer, Neighbour);

        _time.Advance(FourteenMonths);
        writer.RunUpkeep();

        Assert.Equal(isListed ? 1 : 0, writer.Inventory.Records.Count());
        Assert.Equal(isStored, writer.Decisions.Find("host/h") is not null);
        Assert.Equal(isStored, new SimulatedWriter(_time, writer.Journal).Decisions.Find("host/h") is not null);
        Assert.Null(writer.Decisions.Find($"host/{Neighbour}"));
    }

    [Fact]
    public void A_writer_that_was_down_for_a_year_removes_no_host_of_that_year()
    {
        var (absent, running) = (new SimulatedWriter(_time, []), new SimulatedWriter(_time, []));
        Retire(absent, Neighbour);
        _time.Advance(TimeSpan.FromDays(1));
        running.Connect("h", HostLifetime.Ephemeral);
        running.HearGoodbye("h", new Goodbye { BacklogBytes = 9 });

        _time.Advance(FourteenMonths);
        absent.RunUpkeep();
        running.HearGossip(absent);

        Assert.True(Assert.Single(running.Inventory.Current).IsProblem);
    }

    [Fact]
    public void A_host_is_listed_again_after_a_clock_that_was_ahead_has_removed_its_record()
    {
        var writer = new SimulatedWriter(_time, []);
        _time.SetClock(FourteenMonths);
        Retire(writer, "h");
        _time.SetClock(FourteenMonths);
        writer.RunUpkeep();
        Assert.Null(writer.Decisions.Find("host/h"));

        _time.SetClock(-2 * FourteenMonths);
        writer.Connect("h", HostLifetime.Ephemeral);

        Assert.Equal(HostStatus.Alive, Assert.Single(writer.Inventory.Current).Status);
    }

    [Fact]
    public void A_journal_into_which_0_10_0_has_written_an_older_record_again_keeps_the_host_retired()
    {
        var former = new SimulatedWriter(_time, []);
        former.Connect("h", HostLifetime.Ephemeral);
        former.HearGoodbye("h", new Goodbye { BacklogBytes = 9 });
        var stopped = former.Journal[^1];
        former.HearGoodbye("h", new Goodbye { BacklogBytes = 0 });
        _time.Advance(FourteenMonths);

        var upgraded = new SimulatedWriter(_time, [.. former.Journal, stopped]);
        upgraded.RunUpkeep();
        upgraded.Decisions.Merge(stopped);

        Assert.Empty(upgraded.Inventory.Records);
    }

    [Fact]
    public void An_enrolment_that_arrives_after_the_goodbye_does_not_make_the_host_unknown()
    {
        var (slow, linked) = (new SimulatedWriter(_time, []), new SimulatedWriter(_time, []));
        var ledger = new LedgerTotals { LastHour = 1 }.ToByteString();
        linked.Connect("h", HostLifetime.Ephemeral);
        linked.HearGoodbye("h", new Goodbye { BacklogBytes = 0, TenantLedger = ledger });
        _time.Advance(TimeSpan.FromSeconds(5));
        slow.Inventory.Enrol(new Caller { Id = "h", Lifetime = HostLifetime.Ephemeral });

        linked.HearGossip(slow);
        slow.HearGossip(linked);

        var departed = Assert.Single(slow.Inventory.ReadLedgers(default));
        Assert.Equal((HostStatus.Retired, true), (departed.Host.Status, departed.Summary.IsByTenant));
    }

    private static void Retire(SimulatedWriter writer, string id)
    {
        writer.Connect(id, HostLifetime.Ephemeral);
        writer.HearGoodbye(id, new Goodbye { BacklogBytes = 0 });
    }
}
