using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>What an operator wants to know first: one sentence of judgement, and what to mend.</summary>
/// <param name="Problems">Worst first.</param>
public sealed record ClusterOverview(
    string Node, DateTimeOffset Time, ProblemLevel Level, string Sentence, IReadOnlyList<Problem> Problems,
    TrafficRates Rates, WaitingAmount Waiting)
{
    /// <summary>Further ones are counted in the sentence alone.</summary>
    public const int ProblemsMax = 200;

    /// <summary>What the sentence speaks of; null where not all nodes have told.</summary>
    public CountedLines? Lines { get; init; }

    /// <summary>Things that a wildcard or a default found, and that Weir cannot read. They do not affect the level.
    /// </summary>
    public IReadOnlyList<Problem> Notes { get; init; } = [];

    /// <summary>Rates and backlog by signal.</summary>
    public IReadOnlyList<SignalTraffic>? Signals { get; init; }

    /// <summary>The writer has just started, and has not heard from all nodes that it last knew as alive. Problems
    /// may be missing.</summary>
    public bool IsSettling { get; init; }

    /// <summary>Before identical problems are merged and the list is cut.</summary>
    internal IReadOnlyList<Problem> AllProblems { get; init; } = [];

    // Of two problems of one level, the kind that stands first is shown first.
    private static readonly IProblemKind[] Kinds =
    [
        new LedgerProblems(), new LossProblems(), new SpoolProblems(), new LaneProblems(), new ShardProblems(),
        new FormerWriterProblems(), new NodeProblems(), new HostProblems(), new ComponentProblems(),
        new ClockProblems(), new LookupProblems(), new DeadLetterProblems(), new WatcherProblems(),
    ];

    // Notes that cast doubt on lines which count as delivered.
    private static readonly string?[] DoubtCodes =
    [
        LossFaults.Unverified.Code, LossFaults.TracesUnverified.Code, LossFaults.NotFound.Code,
        EndpointFaults.AcceptsAnything.Code,
    ];

    /// <param name="self">Id of the node that answers.</param>
    /// <param name="members">Of <see cref="Members.All"/>.</param>
    /// <param name="lines">Null where not all nodes have told.</param>
    public static ClusterOverview Of(
        string self, IReadOnlyList<Member> members, LanePauses pauses, DateTimeOffset now, RecentLines? lines) =>
        Of(self, new ClusterFacts(members, pauses, now) { Ledger = lines });

    internal static ClusterOverview Of(string self, ClusterFacts facts)
    {
        var (now, lines) = (facts.Now, facts.Lines);
        var found = Kinds.SelectMany(kind => kind.Group(kind.Find(facts)).Select(its => (Kind: kind, Problems: its)))
            .Where(one => one.Problems.Count > 0)
            .OrderByDescending(one => one.Problems.Max(problem => problem.Level)).ToList();
        var bytes = facts.Destinations.Sum(one => one.WaitingBytes);
        var waiting = new WaitingAmount(
            // What the broker holds has no count of lines.
            facts.HasBroker ? null : CountWaiting(lines, bytes), bytes,
            facts.Destinations.Select(one => one.LagSeconds).DefaultIfEmpty(0).Max());
        var problems = found.SelectMany(one => one.Problems).OrderByDescending(one => one.Level).ToList();
        var name = facts.Names.Of(self);
        List<Problem> notes =
        [
            .. StormAdvice.FindNotes(facts, problems), .. ComponentProblems.FindNotes(facts),
            .. LossProblems.FindNotes(facts),
        ];
        var sentence = found is [var (worst, its), ..]
            ? Judge(worst.Describe(facts, its), problems.Count - its.Count) : Praise(facts, waiting, notes);
        if (facts.IsSettling) sentence += " This writer has just started, and may not know of absent nodes yet.";
        return new ClusterOverview(
            name, now, problems.Count > 0 ? problems[0].Level : ProblemLevel.Ok, sentence,
            Present(problems), RatesOf(facts), waiting)
        {
            Lines = lines is null ? null
                : new CountedLines(lines.Since, lines.Until, lines.AddUp()) { Signals = lines.Signals },
            Signals = SignalTraffic.Sum(facts, waiting),
            AllProblems = problems,
            IsSettling = facts.IsSettling,
            Notes = Present(notes),
        };

        List<Problem> Present(List<Problem> all) =>
            [.. Joined(all).Take(ProblemsMax).Select(problem => RemedyCommands.Complete(problem, name))];
    }

    /// <summary>The ledger was read some seconds before or after the bytes were counted.</summary>
    private static long? CountWaiting(RecentLines? lines, long bytes) =>
        bytes == 0 ? 0 : lines?.Sources.Sum(one => one.Waiting.Lines) is { } count and > 0 ? count : null;

    private static string Judge(string text, int others) =>
        char.ToUpperInvariant(text[0]) + text[1..]
        + (others > 0 ? $"; {Amount.Of(others, "more problem")}." : ".");

    /// <summary>Where nothing is wrong.</summary>
    private static string Praise(ClusterFacts facts, WaitingAmount waiting, List<Problem> notes)
    {
        var isAllSent = waiting.Bytes == 0 && facts.Shards.All(one => one.Ready + one.Unacknowledged == 0);
        var hasUnverified = notes.Exists(note => DoubtCodes.Contains(note.Code));
        return facts.Lines?.Describe(isAllSent, hasUnverified) ?? "No problem is known.";
    }

    /// <summary>Merges identical problems. One node can have several of them, and counts once.</summary>
    private static IEnumerable<Problem> Joined(List<Problem> problems) => problems
        .GroupBy(one => (one.Level, one.Code, one.Subject, one.Cause, one.Remedy))
        .Select(alike => alike.First() with
        {
            MoreNodes = alike.SelectMany(one => one.Nodes ?? [one.Node]).Distinct().Count() - 1,
            Since = alike.Min(one => one.Since),
        });

    private static TrafficRates RatesOf(ClusterFacts facts)
    {
        List<TrafficState> all = [.. facts.Shown.Select(member => member.State.Traffic).OfType<TrafficState>()];
        return new TrafficRates(
            Sum(one => one.ReadLines), Sum(one => one.ReadBytes),
            Sum(one => one.DeliveredLines), Sum(one => one.DeliveredBytes));

        // No number of another node is trusted to be one.
        double Sum(Func<TrafficState, double> rate) =>
            Math.Round(all.Select(rate).Where(one => double.IsFinite(one) && one > 0).Sum(), 1);
    }
}

/// <summary>What became of the lines of a time, on all nodes.</summary>
public sealed record CountedLines(DateTimeOffset Since, DateTimeOffset Until, LedgerBalance Total)
{
    public IReadOnlyList<SignalBalance>? Signals { get; init; }
}

/// <summary>Of the whole cluster, a second. Lines include samples and spans.</summary>
/// <param name="ReadBytes">As sources read them.</param>
/// <param name="DeliveredBytes">Compressed.</param>
public sealed record TrafficRates(double ReadLines, double ReadBytes, double DeliveredLines, double DeliveredBytes);

/// <summary>What is stored and not delivered yet.</summary>
/// <param name="Lines">Or samples; null where they are not known: the broker counts none.</param>
/// <param name="Bytes">Compressed.</param>
public sealed record WaitingAmount(long? Lines, long Bytes, double OldestSeconds);
