using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operations.Requests;

/// <summary>Fills in the fields that an older node omits. They deserialize as null even if their types are not
/// nullable.</summary>
internal static class OlderAnswers
{
    /// <returns>The answer, with defaults such as empty lists and strings for the missing fields.</returns>
    public static object Complete(object answer) => answer switch
    {
        ClusterAnswer cluster => cluster with
        {
            Missing = cluster.Missing ?? [],
            Members = [.. cluster.Members.Select(Complete)],
            Broker = cluster.Broker is { } broker ? broker with { Troubles = broker.Troubles ?? [] } : null,
            DeadLetters = cluster.DeadLetters
                ?? new DeadLettersView(cluster.Members.Sum(member => member.Spool?.DeadLetters ?? 0), 0),
        },
        List<MemberView> members => members.ConvertAll(Complete),
        ClusterOverview overview => overview with
        {
            Problems = [.. overview.Problems.Select(problem => problem with { Code = problem.Code ?? "" })],
            Notes = overview.Notes ?? [],
            Signals = overview.Signals ?? [CountAsLines(overview)],
        },
        _ => answer,
    };

    /// <summary>Presents the totals of a node of 0.3.0 as lines, because that release does not separate the
    /// signals.</summary>
    private static SignalTraffic CountAsLines(ClusterOverview overview) =>
        new("lines", overview.Rates.ReadLines, overview.Rates.DeliveredLines, overview.Waiting.Lines);

    private static MemberView Complete(MemberView member) => member with
    {
        Degraded = member.Degraded ?? [],
        Spool = member.Spool is { } spool ? spool with { Trouble = spool.Trouble ?? "" } : null,
        Broker = member.Broker is { } broker ? broker with { Refusal = broker.Refusal ?? "" } : null,
    };
}
