using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Explains the consequences of a lane's backlog, and how to get rid of one that has no endpoint.</summary>
internal static class BacklogAdvice
{
    private const int SourcesMax = 5;

    /// <param name="parts">Of one lane, on all nodes.</param>
    public static (ProblemLevel Level, string Cause, string Remedy) AddConsequences(
        ClusterFacts facts, LaneView[] parts, ProblemLevel level, string cause, string remedy)
    {
        if (parts.SelectMany(part => part.BlockedSources).Distinct().ToList() is [_, ..] sources)
        {
            var more = sources.Count > SourcesMax ? " and other sources" : "";
            var discard = $"`weir lanes discard {parts[0].Id} --force`";
            if (CanDrop(facts, parts[0]))
                remedy += "; to keep other endpoints current, give this one backlog { when_full = \"drop_oldest\" }";
            return (ProblemLevel.Error,
                $"{cause}; its backlog is full and blocks {string.Join(", ", sources.Take(SourcesMax))}{more}",
                remedy.Contains(discard, StringComparison.Ordinal) || parts[0].Endpoint == LaneKey.Broker
                    ? remedy : $"{remedy}; to discard the backlog instead: {discard}");
        }

        if (parts.Sum(part => part.DroppedEntries) is > 0 and var dropped)
            cause += $"; drop_oldest has dropped {Counted.Of(dropped, [parts[0].Destination])} from its backlog";
        else if (parts[0].State != "orphaned" && parts.Min(part => part.SpoolFullInSeconds) is { } seconds)
        {
            var left = TimeSpan.FromSeconds(Math.Min(seconds, int.MaxValue));
            cause += $"; at this rate the spool is full in about {Amount.Time(left)}";
        }

        return (level, cause, remedy);
    }

    public static string GetOrphanRemedy(ClusterFacts facts, LaneView lane)
    {
        var endpoints = GetEndpoints(facts, lane);
        var move = facts.HasBroker || endpoints.Count == 0 ? ""
            : endpoints is [var only] ? $"send the backlog to {only} with `weir lanes move {lane.Id}`, "
            : $"send the backlog to {string.Join(" or ", endpoints)} with `weir lanes move {lane.Id} ENDPOINT`, ";
        return $"configure the endpoint again, {move}or delete the backlog with `weir lanes discard {lane.Id}`";
    }

    private static bool CanDrop(ClusterFacts facts, LaneView lane) =>
        lane is { State: "retrying", IsPaused: false, DroppedEntries: 0, Endpoint: not ['@', ..] } && !facts.HasBroker
        && GetEndpoints(facts, lane).Count > 1;

    private static IReadOnlyList<string> GetEndpoints(ClusterFacts facts, LaneView lane) =>
        facts.Destinations.FirstOrDefault(one => one.Id == lane.Destination)?.Endpoints ?? [];
}
