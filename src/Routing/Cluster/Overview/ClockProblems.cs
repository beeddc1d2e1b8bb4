using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Finds clocks that were set back or differ from those of other nodes. They give lines wrong timestamps,
/// which endpoints may reject.</summary>
internal sealed class ClockProblems : IProblemKind
{
    /// <summary>The tolerated difference. It allows for messages that take several seconds to arrive.</summary>
    private static readonly TimeSpan DifferenceMax = TimeSpan.FromSeconds(30);

    public IEnumerable<Problem> Find(ClusterFacts facts)
    {
        var different = FindDifferent(facts).ToList();
        var named = different.Select(problem => problem.Node).ToHashSet(StringComparer.Ordinal);
        // A writer warns a host if their clocks differ, even if it is the writer's clock that is wrong. So omit these
        // warnings if a writer's clock differs from the median, or if the host is already reported for that.
        var isWriterWrong = facts.Members.Any(member => member.IsWriter && named.Contains(facts.Names.Of(member.Id)));
        return facts.Faults.Where(one => one.IsOfClock)
            .Where(one => one.Component == "clock" || !(isWriterWrong || named.Contains(facts.Names.Of(one.Node))))
            .Select(one => Create(facts, one.Node, one.Fault))
            .Concat(different);
    }

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found) =>
        $"the clock of {Amount.Of(found.Select(one => one.Node).Distinct().Count(), "node")} is wrong";

    /// <summary>Finds the nodes whose clock differs from the median, which is assumed to be right.</summary>
    private static IEnumerable<Problem> FindDifferent(ClusterFacts facts)
    {
        var ahead = facts.Members.Where(member => member.IsLive && member.State.ClockMs > 0)
            .Select(member => (Member: member, By: AheadOf(member))).OrderBy(one => one.By).ToList();
        if (ahead.Count < 2) yield break;
        // Two nodes have no majority. The writer's clock is then the reference, as it is for the link of a host.
        var isPair = ahead.Count == 2;
        var (middle, truth) = isPair && ahead[0].Member.IsWriter && !ahead[1].Member.IsWriter
            ? ahead[0] : ahead[ahead.Count / 2];
        foreach (var (member, by) in ahead)
        {
            var difference = by - truth;
            if (difference.Duration() < DifferenceMax) continue;
            yield return Create(facts, member.Id, NodeFaults.ClockDiffers.Create(facts.Names.Of(middle.Id))
                .With(difference > TimeSpan.Zero ? "ahead" : "behind", difference.Duration()).With("is_pair", isPair));
        }
    }

    private static TimeSpan AheadOf(Member member) =>
        TimeSpan.FromMilliseconds(member.State.ClockMs - member.LastSeen.ToUnixTimeMilliseconds());

    private static Problem Create(ClusterFacts facts, string node, Fault fault) =>
        Problem.Create(fault, facts.Names.Of(node), "clock", $"nodes/{node}", fault.Since);
}
