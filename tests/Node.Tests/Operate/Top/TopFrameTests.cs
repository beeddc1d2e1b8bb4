using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Top;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Tests.Operate.Top;

public sealed class TopFrameTests
{
    private readonly TopState _state = new();

    [Fact]
    public void Lanes_are_filtered_sorted_and_shown_in_detail()
    {
        Press("2");
        Assert.Equal(["acme", "beta", "gamma"], TenantsShown());

        Press("ss");
        Assert.Equal(["acme", "beta", "gamma"], TenantsShown()); // by node: all the same
        Press("ss");
        Assert.Equal(["gamma", "beta", "acme"], TenantsShown()); // by what waits

        Press("/bet\r");
        Assert.Equal(["beta"], TenantsShown());

        Press("\r");
        var detail = Render();
        Assert.Contains(detail, line => line.StartsWith("lane          id-beta", StringComparison.Ordinal));
        Assert.Contains(detail, line => line.StartsWith("last error    status 503", StringComparison.Ordinal));
    }

    [Fact]
    public void Keys_that_are_typed_into_the_filter_are_no_commands()
    {
        Press("/q?");

        Assert.Equal("/q?_", Render()[^1]);
        Assert.False(_state.IsOver);
        Press("\u001b");
        Assert.Equal("", _state.Filter);
        Press("q");
        Assert.True(_state.IsOver);
    }

    [Fact]
    public void Problems_without_room_are_reached_with_the_keys()
    {
        var first = Render(80);
        Press(new string('j', 19));
        var last = Render(80);
        Press("\r");
        var detail = Render(80);
        Press("\r/lane 7\r");
        var found = Render(80);

        Assert.Contains("› a: lane 0", first);
        Assert.Contains("  1 to 5 of 20: scroll with j and k", first);
        Assert.Equal(["› a: lane 19", "    it answers a long text of many words", "    → mend it"], last.SkipWhile(
            line => !line.StartsWith('›')).Take(3));
        Assert.Contains("remedy        mend it", detail);
        Assert.Contains("› a: lane 7", found);
        Assert.DoesNotContain(found, line => line.Contains("lane 8", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(80, 24)]
    [InlineData(40, 10)]
    [InlineData(200, 60)]
    public void Every_view_fits_the_terminal(int width, int height)
    {
        foreach (var keys in new[] { "1", "2", "3", "4", "?" })
        {
            Press(keys);
            var lines = Render(width, height);
            Assert.Equal(height, lines.Count);
            Assert.All(lines, line => Assert.InRange(line.Length, 0, width));
        }
    }

    [Fact]
    public void A_node_that_does_not_answer_leaves_the_last_picture()
    {
        Press("2");

        var lines = new TopFrame(_state, (80, 24), hasColour: false).Render(Data(), "update failed: refused");

        Assert.Contains("update failed: refused", lines);
        Assert.Contains(lines, line => line.Contains("gamma", StringComparison.Ordinal));
        Assert.Contains(
            "waiting for the node to respond", new TopFrame(_state, (80, 24), hasColour: false).Render(null, ""));
    }

    [Fact]
    public void Each_signal_has_its_own_rates_and_a_problem_is_found_by_its_code()
    {
        var overview = Data().Overview;
        overview = overview with
        {
            Signals = [new("lines", 5, 0, 70), new("samples", 104, 104, 0)],
            Problems = [.. overview.Problems, overview.Problems[0] with { Code = "lane.paused" }],
        };
        var frame = new TopFrame(_state, (80, 24), hasColour: false);

        Press("/lane.paused\r");
        var lines = frame.Render(Data() with { Overview = overview }, "");
        Press("\r");

        Assert.Contains("read 5 lines/s  delivered 0 lines/s  backlog 70 lines", lines);
        Assert.Contains("read 104 samples/s  delivered 104 samples/s", lines);
        Assert.Contains(lines, line => line.Contains("[lane.paused]", StringComparison.Ordinal));
        Assert.Contains("code          lane.paused", frame.Render(Data() with { Overview = overview }, ""));
    }

    private void Press(string keys)
    {
        foreach (var key in keys)
        {
            _state.Press(new ConsoleKeyInfo(key, key switch
            {
                '\r' => ConsoleKey.Enter,
                '\u001b' => ConsoleKey.Escape,
                'j' => ConsoleKey.J,
                _ => ConsoleKey.None,
            }, shift: false, alt: false, control: false));
        }
    }

    private IReadOnlyList<string> Render(int width = 120, int height = 24) =>
        new TopFrame(_state, (width, height), hasColour: false).Render(Data(), "");

    private IEnumerable<string> TenantsShown() => Render().SelectMany(line => line.Split(' '))
        .Where(word => word is "acme" or "beta" or "gamma");

    private static TopData Data()
    {
        LaneView[] lanes = [Lane("acme", 1), Lane("beta", 2000), Lane("gamma", 3_000_000)];
        return new TopData(
            new ClusterOverview(
                "a", DateTimeOffset.UnixEpoch, ProblemLevel.Warning, "1 lane has 3 MiB waiting.",
                [
                    .. Enumerable.Range(0, 20).Select(i => new Problem(
                        ProblemLevel.Warning, "a", $"lane {i}", "", "it answers a long text of many words", "mend it",
                        null) { RemedySteps = ["mend it"] }),
                ], new TrafficRates(1, 2, 3, 4), new WaitingAmount(null, 5, 6))
            {
                Signals = [new("lines", 1, 3, null)],
            },
            new ClusterAnswer("a", [], [], lanes, null, new DeadLettersView(0, 0)), [], null);
    }

    private static LaneView Lane(string tenant, long waiting) => new(
        $"id-{tenant}", "a", "loki.write.default", "loki", tenant, 0, "retrying", false, 1, waiting, 5, 0, 0,
        "status 503: not now", null);
}
