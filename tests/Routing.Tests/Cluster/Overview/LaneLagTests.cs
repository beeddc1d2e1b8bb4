using Weir.Routing.Delivery.Lanes;
using Weir.Support;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>The problem of a running lane, second by second. A request takes a second, and carries one line.</summary>
[Trait("Kind", "Slow")]
public sealed class LaneLagTests
{
    private readonly DeliveryFixture _fixture = new();
    private int _second;
    private int _requests;
    private int _lastLines; // of the last request

    [Fact]
    public void Steady_rate_limiting_is_one_warning_that_becomes_an_error() => Assert.Equal(
        ["", "Warning endpoint.rate_limited", "Error endpoint.rate_limited"],
        Watch(600, lines: () => 2, status: () => _requests % 2 == 0 ? 429 : 204));

    [Fact]
    public void A_slow_endpoint_is_an_error_also_between_bursts() => Assert.Equal(
        ["", "Error lane.behind"], Watch(900, lines: () => _second % 100 == 0 ? 250 : 0, status: () => 204));

    [Theory]
    [InlineData(204)]
    [InlineData(429)]
    public void A_first_read_that_is_catching_up_stays_healthy(int everyThird) => Assert.Equal(
        [""], Watch(500, lines: () => _second < 10 ? 60 : 0, status: () => _requests % 3 == 0 ? everyThird : 204));

    [Fact]
    public void The_problem_of_an_outage_ends_only_when_the_lane_has_caught_up() => Assert.Equal(
        ["", "Warning endpoint.server_error", "Error endpoint.server_error", "Warning lane.behind", ""],
        Watch(700, lines: () => 1 - _second % 2, status: () => _second < 200 ? 503 : 204));

    [Fact]
    public void A_short_failure_ends_with_its_push() => Assert.Equal(
        ["", "Warning endpoint.server_error", ""],
        Watch(25, lines: () => 1, status: () => _second < 10 ? 503 : 204));

    [Fact]
    public void A_failed_push_stays_a_problem_while_parts_of_it_are_accepted()
    {
        var seen = Watch(
            40, lines: () => _second == 0 ? 64 : 0, batchBytes: 1 << 20,
            status: () => _requests == 1 ? 503 : _requests < 60 && _lastLines > 1 ? 413 : 204);

        Assert.Equal(["", "Warning endpoint.server_error"], seen);
    }

    /// <returns>The level and code of the lane's problem, whenever they change.</returns>
    private List<string> Watch(int seconds, Func<int> lines, Func<int> status, int batchBytes = 100)
    {
        var client = new ScriptedPushClient(async (push, cancel) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _fixture.Time, cancel);
            _requests++;
            _lastLines = push.Entries.Count;
            return ScriptedPushClient.Status(status());
        });
        var endpoint = DeliveryFixture.Endpoint(client) with
        {
            BatchBytes = batchBytes, BackoffMax = TimeSpan.FromSeconds(1),
        };
        List<string> seen = [""];
        _fixture.Run(DeliveryFixture.Settings(endpoint), async () =>
        {
            for (; _second < seconds; _second++)
            {
                for (var line = lines(); line > 0; line--) await _fixture.SendAsync(new string('x', 100));
                await Task.Delay(TimeSpan.FromSeconds(1), _fixture.Time);
                var problem = FindProblem();
                if (problem != seen[^1]) seen.Add(problem);
            }
        });
        return seen;
    }

    private string FindProblem()
    {
        var node = ClusterOverviewTests.NodeNamed("a");
        node.Lanes.AddRange(_fixture.Delivery.Lanes.Select(lane => new Protocol.Cluster.LaneState
        {
            Destination = lane.Lane.Destination, Endpoint = lane.Lane.Endpoint, State = LaneStates.GetName(lane.State),
            BacklogFragments = lane.BacklogFragments, OldestAgeMs = (long)lane.OldestAge.TotalMilliseconds,
            LagTrend = (int)lane.Trend, LastError = lane.LastError,
            Fault = lane.Fault is null ? null : LaneErrors.Write(lane.Fault),
        }));
        return string.Concat(ClusterOverviewTests.Of(node).Problems.Select(one => $"{one.Level} {one.Code}"));
    }
}
