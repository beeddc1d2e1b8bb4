using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Support;
using Writer = Weir.Routing.Tests.Cluster.Offers.HostInventoryTests.Writer;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class StartFailureTests
{
    private const string Code = "fleet.host_cannot_start";

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(HostLifetime.Permanent, true, 1)]
    [InlineData(HostLifetime.Permanent, false, 1)]
    [InlineData(HostLifetime.Ephemeral, true, 0)]
    [InlineData(HostLifetime.Ephemeral, false, 0)]
    [Provokes("fleet.host_cannot_start")]
    internal void It_outlasts_a_restart_of_the_writer_and_expires_only_for_an_ephemeral_host(
        HostLifetime lifetime, bool isInGoodbye, int problemsAfterAnHour)
    {
        var writer = Start(lifetime);

        Stop(writer, isInGoodbye ? "typo" : "");
        if (!isInGoodbye) writer.Inventory.RecordFailedStart("h", "typo\nthe quoted line");
        Assert.Equal(Code, Assert.Single(writer.Problems).Code);
        var restarted = new Writer(_time, writer);
        _time.Advance(TimeSpan.FromMinutes(59));

        Assert.Equal("typo", Assert.Single(restarted.Problems).Fault!["error"]);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(problemsAfterAnHour, restarted.Problems.Count);
    }

    [Theory]
    [InlineData("h", "web-1", 0)]
    [InlineData("successor", "web-1", 0)]
    [InlineData("other", "web-2", 1)]
    public void It_ends_when_the_host_returns(string id, string name, int problems)
    {
        var writer = Start();
        Stop(writer, "typo");

        writer.HearNewRun(id, name);

        Assert.Equal(problems, writer.Problems.Count);
    }

    [Fact]
    public void It_ends_when_the_host_is_forgotten()
    {
        var writer = Start(HostLifetime.Permanent);
        Stop(writer, "typo");

        writer.Inventory.Forget("h");

        Assert.Empty(writer.Problems);
    }

    [Fact]
    public void A_crash_loop_keeps_it_open_with_few_decisions()
    {
        var writer = Start();
        Stop(writer, "typo");
        var decisions = 0;
        writer.Decisions.Changed += _ => decisions++;

        for (var minute = 0; minute < 120; minute++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            writer.Inventory.RecordFailedStart("h", "typo");
        }

        Assert.Equal((Code, 24), (Assert.Single(writer.Problems).Code, decisions));
    }

    [Fact]
    public void A_report_that_arrives_before_a_crash_is_noticed_counts_afterwards()
    {
        var writer = Start();

        writer.Inventory.RecordFailedStart("h", "typo");
        Assert.Empty(writer.Problems);
        writer.Lose();

        Assert.Equal(Code, Assert.Single(writer.Problems).Code);
    }

    [Fact]
    public void A_failed_reload_does_not_count_if_the_host_has_found_its_file_valid()
    {
        var writer = Start();
        writer.Hear(fault: ConfigurationFaults.LoadFailed.Create("config.alloy").With("error", "typo"));

        Stop(writer, "");

        Assert.Empty(writer.Problems);
    }

    [Fact]
    public void A_failure_that_an_older_writer_has_copied_to_a_later_run_does_not_count()
    {
        var writer = Start(HostLifetime.Permanent);
        Stop(writer, "typo");

        var later = writer.Decisions.Find("host/h")!.Clone();
        later.Enrolled.StartedAtMs++;
        writer.Decisions.Decide(later);

        Assert.Empty(writer.Problems);
    }

    private static void Stop(Writer writer, string error)
    {
        writer.HearGoodbye(new Goodbye());
        writer.HearGoodbye(new Goodbye { BacklogBytes = 0, StartError = error });
    }

    private Writer Start(HostLifetime lifetime = HostLifetime.Ephemeral)
    {
        var writer = new Writer(_time);
        writer.Inventory.Enrol(new Caller { Id = "h", Name = "web-1", Lifetime = lifetime });
        writer.Hear();
        return writer;
    }
}
