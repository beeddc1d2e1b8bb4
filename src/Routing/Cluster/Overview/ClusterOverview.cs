using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>The summary that an operator sees first: a one-sentence verdict, and the problems to fix.</summary>
/// <param name="Problems">Worst first.</param>
public sealed record ClusterOverview(
    string Node, DateTimeOffset Time, ProblemLevel Level, string Sentence, IReadOnlyList<Problem> Problems,
    TrafficRates Rates, WaitingAmount Waiting)
{
    /// <summary>The maximum number of listed problems. Further ones are only counted in the sentence.</summary>
    public const int ProblemsMax = 200;

    /// <summary>The ledger totals behind the sentence; null unless all nodes have answered.</summary>
    public CountedLines? Lines { get; init; }

    /// <summary>Problems of the lowest level, such as unreadable files that a wildcard or a default found. They do not
    /// affect the level.</summary>
    public IReadOnlyList<Problem> Notes { get; init; } = [];

    /// <summary>Rates and backlog by signal.</summary>
    public IReadOnlyList<SignalTraffic>? Signals { get; init; }

    /// <summary>The writer has just started, and has not heard from all nodes that it last knew as alive. Problems
    /// may be missing.</summary>
    public bool IsSettling { get; init; }

    /// <summary>All problems, before identical ones are merged and the list is truncated.</summary>
    internal IReadOnlyList<Problem> AllProblems { get; init; } = [];

    // Problems of the same level are shown in the order of their kinds in this list.
    private static readonly IProblemKind[] Kinds =
    [
        new LedgerProblems(), new LossProblems(), new SpoolProblems(), new LaneProblems(), new ShardProblems(),
        new NodeProblems(), new HostProblems(), new ComponentProblems(), new ClockProblems(), new LookupProblems(),
        new DeadLetterProblems(), new WatcherProblems(), new UpgradeProblems(),
    ];

    // The codes of the notes which say that lines counted as delivered may not be stored.
    private static readonly string?[] DoubtCodes =
    [
        LossFaults.Unverified.Code, LossFaults.TracesUnverified.Code, LossFaults.NotFound.Code,
        EndpointFaults.AcceptsAnything.Code,
    ];

    /// <param name="self">Id of the node that answers.</param>
    /// <param name="members">From <see cref="Members.All"/>.</param>
    /// <param name="lines">The recent ledger totals; null unless all nodes have answered.</param>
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
            // The broker does not count lines, so the number is unknown there.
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
            Present([.. Outages.Merge(problems)]), RatesOf(facts), waiting)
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

    /// <summary>Counts the lines in the backlog. Returns null if the backlog has bytes but the ledger shows no lines,
    /// because the two are read a few seconds apart.</summary>
    private static long? CountWaiting(RecentLines? lines, long bytes) =>
        bytes == 0 ? 0 : lines?.Sources.Sum(one => one.Waiting.Lines) is { } count and > 0 ? count : null;

    private static string Judge(string text, int others) =>
        char.ToUpperInvariant(text[0]) + text[1..]
        + (others > 0 ? $"; {Amount.Of(others, "more problem")}." : ".");

    /// <summary>Creates the sentence for a cluster without problems.</summary>
    private static string Praise(ClusterFacts facts, WaitingAmount waiting, List<Problem> notes)
    {
        var isAllSent = waiting.Bytes == 0 && facts.Shards.All(one => one.Ready + one.Unacknowledged == 0);
        var hasUnverified = notes.Exists(note => DoubtCodes.Contains(note.Code));
        if (facts.Ledger is { IsPartial: true }) return "No problem is known, but not all nodes have answered.";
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

        // Other nodes may report NaN, infinite or negative rates.
        double Sum(Func<TrafficState, double> rate) =>
            Math.Round(all.Select(rate).Where(one => double.IsFinite(one) && one > 0).Sum(), 1);
    }
}

/// <summary>The outcomes of the lines of a time range, summed over all nodes.</summary>
public sealed record CountedLines(DateTimeOffset Since, DateTimeOffset Until, LedgerBalance Total)
{
    public IReadOnlyList<SignalBalance>? Signals { get; init; }
}

/// <summary>The rates of the whole cluster, per second. Lines include samples and spans.</summary>
/// <param name="ReadBytes">Bytes as the sources read them.</param>
/// <param name="DeliveredBytes">Compressed bytes.</param>
public sealed record TrafficRates(double ReadLines, double ReadBytes, double DeliveredLines, double DeliveredBytes);

/// <summary>The backlog: data that is stored and not yet delivered.</summary>
/// <param name="Lines">The number of lines or samples. Null if it is unknown, as with a broker, which does not count
/// them.</param>
/// <param name="Bytes">Compressed bytes.</param>
public sealed record WaitingAmount(long? Lines, long Bytes, double OldestSeconds);
