using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Reports log storms: adds the largest service to a lane's problem, and creates notes for the other
/// storms.</summary>
internal static class StormAdvice
{
    // Above this lag, suggested commands get --since, because `weir patterns` covers only one hour by default.
    private const int RecentSeconds = 1800;

    /// <returns>A note for each storm that no problem names, largest first.</returns>
    public static IEnumerable<Problem> FindNotes(ClusterFacts facts, List<Problem> problems)
    {
        var troubled = problems.Where(problem => problem.NamesStorm).Select(problem => problem.Link).ToHashSet();
        var estimated = troubled.ToHashSet();
        foreach (var (lane, storm) in List(facts.Lanes))
        {
            var link = $"lanes/{lane.Id}";
            if (troubled.Remove(link) || !storm.IsRise) continue;
            var left = estimated.Add(link) ? EstimateSeconds(facts, lane.Id) : null;
            yield return Problem.Create(
                Create(facts, lane, storm, left), facts.Names.Of(lane.Node), $"log storm in {lane.Destination}", link,
                since: null);
        }
    }

    /// <summary>Names the lane's busiest service in the cause of the lane's problem. The remedies for a log storm are
    /// added only if that service's rate has risen, and not if an outage caused its backlog.</summary>
    public static Problem AddTo(Problem problem, ClusterFacts facts, LaneView[] parts)
    {
        if (!parts.Any(part => part.Storms?.Count > 0))
        {
            var service = parts.MaxBy(part => part.BacklogBytes)!.LargestService;
            if (service is "") return problem;
            return problem with { Cause = $"{problem.Cause} (the busiest service here is {service})" };
        }

        var (lane, storm) = List(facts.Lanes.Where(one => one.Id == parts[0].Id)).First();
        var fault = Create(facts, lane, storm, EstimateSeconds(facts, lane.Id));
        if (storm.IsRise) problem = problem.WithRemedy(problem.RemedyParts!.Append(fault.RemedyParts));
        return problem with { Cause = $"{problem.Cause}; {fault.Cause}", NamesStorm = true };
    }

    /// <returns>The longest catch-up estimate among the nodes whose lane has side lanes. Null if there is no such node,
    /// or one of them is paused or has no estimate.</returns>
    public static long? EstimateSeconds(ClusterFacts facts, string laneId)
    {
        var estimates = facts.Lanes.Where(lane => lane.Id == laneId && lane.Storms?.Count > 0)
            .Select(lane => lane.IsPaused ? null : lane.Storms![0].SecondsLeft).ToList();
        return estimates.Contains(null) ? null : estimates.Max();
    }

    /// <summary>Creates the fault of a storm without the facts for its remedy, such as the suggested
    /// commands.</summary>
    public static Fault Describe(LaneView lane, StormView storm, NodeNames names) =>
        LaneFaults.Storm.Create(lane.Id).With("service", storm.Service).With("node", names.Of(lane.Node))
            .With("bytes", storm.BacklogBytes).With("streams", storm.Streams)
            .WithPositive("left", storm.SecondsLeft ?? 0);

    private static Fault Create(ClusterFacts facts, LaneView lane, StormView storm, long? secondsLeft)
    {
        var node = facts.Names.Of(lane.Node);
        var isPromtail = facts.RunsPromtailFile(lane.Node);
        var fault = Describe(lane, storm with { SecondsLeft = secondsLeft }, facts.Names)
            .With(Fault.Promtail, isPromtail);

        // Add these facts directly, because Fault.With would truncate a long selector.
        List<Fact> commands = [];
        if (IsPrintable(storm.Selector) && IsPrintable(node))
        {
            var selector = $"{ShellWord.Quote(storm.Selector)} --node {ShellWord.Quote(node)}";
            var tenant = IsPrintable(lane.Key.Tenant) ? $" --tenant {ShellWord.Quote(lane.Key.Tenant)}" : "";
            commands.Add(new Fact("selector", selector));
            commands.Add(new Fact("lines", selector + tenant + (lane.LagSeconds > RecentSeconds ? " --since 7d" : "")));
        }

        if (storm.State is { } state && IsPrintable(state.StageSelector) && IsPrintable(state.Sender))
        {
            commands.Add(new Fact(state.IsSenderProcess ? "process" : "sender", state.Sender));
            commands.Add(new Fact("destination", lane.Destination));
            var stage = isPromtail ? CreatePromtailStage(state.StageSelector) : CreateStage(state.StageSelector);
            commands.Add(new Fact("stage", stage));
        }

        return fault with { Facts = [.. fault.Facts, .. commands] };
    }

    private static IEnumerable<LaneStorm> List(IEnumerable<LaneView> lanes) => lanes
        .SelectMany(lane => (lane.Storms ?? []).Select(storm => new LaneStorm(lane, storm)))
        .OrderByDescending(one => one.Storm.BacklogBytes);

    private static string CreateStage(string selector) => $$"""
        `
        stage.match {
          selector = {{LogFilter.Quote(selector)}}
          stage.limit {
            rate  = 100
            burst = 1000
            drop  = true
          }
        }`
        """;

    private static string CreatePromtailStage(string selector) => $$"""
        `
        - match:
            selector: '{{selector.Replace("'", "''", StringComparison.Ordinal)}}'
            stages:
              - limit: {rate: 100, burst: 1000, drop: true}`
        """;

    /// <summary>Whether a text from another node is safe to print inside a command, which a backtick or control
    /// character would end.</summary>
    private static bool IsPrintable(string? text) =>
        text?.Length is > 0 and <= StormSelector.LengthMax && !text.Contains('`') && !text.Any(char.IsControl);

    private sealed record LaneStorm(LaneView Lane, StormView Storm);
}
