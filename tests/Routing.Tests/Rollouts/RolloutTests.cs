using Weir.Protocol.Collectors;
using Weir.Routing.Rollouts;

namespace Weir.Routing.Tests.Rollouts;

/// <summary>Nodes a, b and c run version 1 of one file, and there is a version 2.</summary>
public sealed class RolloutTests
{
    private const string File = "default.alloy";

    private static readonly TimeSpan Settles = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, string> _runs = new(StringComparer.Ordinal);
    private Rollout _rollout = new(new FleetState([], []), Settles, together: 1);
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;

    public RolloutTests()
    {
        _rollout.Offer(File, "1");
        foreach (var node in (string[])["a", "b", "c"])
        {
            _rollout.Register(new CollectorRegistration(node, "", new Dictionary<string, string>()), _now);
            Ask(node);
            Ask(node);
        }

        Wait();
        AskAll();
        _rollout.Offer(File, "2");
    }

    private string Runs => string.Concat(_runs.Values);

    private string Proven => _rollout.State.Files.Single().Proven;

    [Fact]
    public void Where_nothing_runs_nothing_is_on_trial()
    {
        Assert.Equal("111", Runs);
        Assert.Equal("1", Proven);
    }

    [Fact]
    public void The_next_node_gets_a_version_when_the_one_before_has_run_it_for_a_while()
    {
        var seen = new List<string>();
        for (var round = 0; round < 4; round++)
        {
            AskAll();
            AskAll();
            seen.Add(Runs);
            Wait();
        }

        Assert.Equal(["211", "221", "222", "222"], seen);
        Assert.Equal("2", Proven);
    }

    [Fact]
    public void A_node_that_refuses_a_version_keeps_it_from_the_others_until_there_is_another()
    {
        Ask("a");
        Ask("a", ConfigurationOutcome.Failed, error: "line 3\nmore");
        Wait();
        Ask("b");
        var complaint = _rollout.ComplaintOf(File);
        _rollout.Offer(File, "3");
        Ask("b");

        Assert.Equal("a rejected it: line 3", complaint);
        Assert.Equal("231", string.Concat(_runs.Values));
    }

    [Fact]
    public void A_node_that_turns_unhealthy_stops_the_rollout_until_it_is_well_again()
    {
        Ask("a", trouble: "was so before");
        Ask("a", trouble: "was so before");
        Wait();
        Ask("a", trouble: "was so before");
        Ask("b");
        Ask("b", trouble: "disk");
        Wait();
        Ask("c");
        var (stopped, complaint) = (Runs, _rollout.ComplaintOf(File));
        Ask("b");
        Ask("c");

        Assert.Equal("221", stopped);
        Assert.Equal("b became unhealthy after loading it: disk", complaint);
        Assert.Equal("222", Runs);
    }

    [Fact]
    public void A_version_that_ran_well_everywhere_goes_to_all_at_once_when_a_change_is_taken_back()
    {
        Ask("a");
        Ask("a");
        Wait();
        Ask("a");
        Ask("b");
        Assert.Equal("221", Runs);

        _rollout.Offer(File, "1");
        AskAll();

        Assert.Equal("111", Runs);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_node_that_goes_with_a_new_version_keeps_it_from_the_others(int requests)
    {
        for (var request = 0; request < requests; request++) Ask("a");
        _now += TimeSpan.FromDays(30);
        _rollout.Register(new CollectorRegistration("b", "", new Dictionary<string, string>()), _now);

        Ask("b");
        var before = Runs;
        _rollout.Forget("a");
        Ask("b");

        Assert.Equal("211", before);
        Assert.Equal("221", Runs);
    }

    [Fact]
    public void A_server_that_starts_again_goes_on_where_it_was_and_knows_what_others_gave()
    {
        Ask("a");
        _rollout = new Rollout(_rollout.State, Settles, together: 1);
        Ask("b");
        var resumed = Runs;

        _rollout = new Rollout(new FleetState([], []), Settles, together: 1); // all is lost
        _rollout.Offer(File, "3");
        AskAll();

        Assert.Equal("211", resumed);
        Assert.Equal("311", Runs);
    }

    private void AskAll()
    {
        foreach (var node in _runs.Keys.ToList()) Ask(node);
    }

    private void Ask(
        string node, ConfigurationOutcome outcome = ConfigurationOutcome.Applied, string error = "",
        string trouble = "")
    {
        var request = new CollectorRequest(
            node, _runs.GetValueOrDefault(node, ""), new Dictionary<string, string>())
            {
                Outcome = outcome, Error = error, Trouble = trouble,
            };
        _runs[node] = _rollout.Choose(request, File, _now);
    }

    private void Wait() => _now += Settles;
}
