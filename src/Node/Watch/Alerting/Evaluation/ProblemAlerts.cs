using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Turns the problems of <c>weir status</c> into alerts: one for each code, subject and node, named after
/// the code.</summary>
internal static class ProblemAlerts
{
    /// <summary>The limit on distinct problem codes, because hosts can report codes that this release does not know.
    /// Further codes are ignored.</summary>
    private const int CodesMax = 100;

    /// <param name="startedAt">When this node began to evaluate. After a restart, faults take time to show again.
    /// </param>
    public static void Update(
        AlertMemory memory, AlertTracker tracker, EvaluationRound round, IEnumerable<Problem> problems, long startedAt)
    {
        var options = round.Settings.Options;
        var least = options.Problems == AlertedProblems.Error ? ProblemLevel.Error : ProblemLevel.Warning;
        var firesAt = DateTimeOffset.FromUnixTimeMilliseconds(round.Now) + options.ProblemsFor;
        var byCode = problems.Where(problem => problem.Level >= least && problem.QuietUntil <= firesAt)
            .ToLookup(problem => problem.Code);
        var codes = byCode.Select(same => same.Key).OrderBy(code => FaultCatalogue.Find(code) is null).Take(CodesMax)
            .Union(memory.Snapshot.Active.Values
                .Where(alert => alert.Tenant.Length == 0 && !HostCheckKind.IsFinding(alert))
                .Select(alert => alert.Rule));
        var isStarting = round.Now - startedAt < options.ProblemsFor.TotalMilliseconds;
        // When only the cause of an outage changes, the old alert lasts until the new one has fired.
        var pending = memory.Snapshot.Active.Values.Where(alert => alert is { Tenant: "", FiredAt: 0 })
            .Select(GetPlace).ToHashSet();
        foreach (var code in codes.ToList())
        {
            var policy = new AlertPolicy(code, code, "", options.ProblemsFor, options.ProblemsFor / 2, ["severity"])
            {
                FiresTogether = true,
                IsHeld = alert => alert.FiredAt > 0 && (isStarting || pending.Contains(GetPlace(alert))),
            };
            tracker.Update(policy,
                from problem in byCode[code]
                from node in problem.Nodes ?? [problem.Node]
                select new Condition($"{node}/{problem.Subject}", alert => Describe(alert, problem, node)));
        }
    }

    private static string GetPlace(AlertRecord alert) =>
        $"{alert.Labels.GetValueOrDefault("node")}/{alert.Labels.GetValueOrDefault("subject")}";

    private static void Describe(AlertRecord alert, Problem problem, string node)
    {
        alert.Labels["severity"] = problem.Level == ProblemLevel.Error ? "critical" : "warning";
        (alert.Labels["node"], alert.Labels["subject"]) = (node, FaultText.Cut(problem.Subject, Fault.FactLengthMax));
        var summary = problem.Impact.Length > 0 ? $"{problem.Impact} Cause: {problem.Cause}" : problem.Cause;
        alert.Annotations["summary"] = FaultText.Cut(summary, AlertLimits.TextLengthMax);
        var placed = RemedyCommands.Complete(problem with { Node = node, MoreNodes = 0 }, self: "");
        alert.Annotations["remedy"] = FaultText.Cut(placed.Remedy, AlertLimits.TextLengthMax);
        alert.Commands.Add(placed.Commands ?? []);
    }
}
