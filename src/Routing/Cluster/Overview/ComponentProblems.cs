using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>The faults that nodes report for their components and for themselves.</summary>
internal sealed class ComponentProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.Faults
        .Where(one => one.Fault.Level > FaultLevel.Note && !one.IsOfClock).Select(one => Create(facts, one));

    public static IEnumerable<Problem> FindNotes(ClusterFacts facts) =>
        facts.Faults.Where(one => one.Fault.Level == FaultLevel.Note).Select(one => Create(facts, one));

    /// <summary>Faults share a headline if the catalogue gives them the same summary.</summary>
    public IEnumerable<List<Problem>> Group(IEnumerable<Problem> found) =>
        found.GroupBy(problem => problem.Fault!.Kind.Summary).OrderBy(alike => alike.Key is null)
            .Select(alike => alike.ToList());

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        if (found[0].Fault!.Kind is { Summary: { } summary } kind)
            return FaultText.Render(summary, kind.Create().With("count", found.Sum(one => one.Fault!.More + 1L)));
        var level = found.Max(one => one.Level);
        var count = found.Where(one => one.Level == level).DistinctBy(one => $"{one.Node} {one.Subject}").Count();
        return $"{Amount.Of(count, "component is", "components are")} "
            + (level == ProblemLevel.Error ? "unhealthy" : "degraded");
    }

    private static Problem Create(ClusterFacts facts, ComponentFault one)
    {
        var (subject, link) = one.Component switch
        {
            "configuration" => ("configuration", "configuration"),
            "cluster.broker" => ("broker", $"nodes/{one.Node}"),
            var id => (id, $"components/{id}"),
        };
        return Problem.Create(one.Fault, facts.Names.Of(one.Node), subject, link, one.Fault.Since);
    }
}
