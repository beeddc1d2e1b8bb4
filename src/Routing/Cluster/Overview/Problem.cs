using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>How urgent it is; the higher, the worse.</summary>
public enum ProblemLevel : byte
{
    Ok,

    /// <summary>All goes on, and somebody should look at it.</summary>
    Warning,

    /// <summary>Lines wait, are refused or are not read.</summary>
    Error,
}

/// <summary>Something that an operator should know and can mend.</summary>
/// <param name="Node">Its name; "" where it is nobody's alone.</param>
/// <param name="Subject">What is in trouble.</param>
/// <param name="Link">Where its evidence is: <c>lanes/ID</c>, <c>components/ID</c>, <c>nodes/ID</c>,
/// <c>deadletters</c>, <c>configuration</c>, <c>spool</c>, <c>shards</c>.</param>
/// <param name="Since">Null where nobody knows.</param>
public sealed record Problem(
    ProblemLevel Level, string Node, string Subject, string Link, string Cause, string Remedy, DateTimeOffset? Since)
{
    /// <summary>Identifies the kind of problem in <c>docs/reference/problems.md</c>. Stable across releases.</summary>
    public string Code { get; init; } = "";

    /// <summary>Replaces the subject for people; null if that is plain enough. Alerts and silences use the subject.
    /// </summary>
    public string? Title { get; init; }

    /// <summary>The commands in the remedy that ask the node that has answered, so a client adds its address to them.
    /// Null from a node of 0.7.0 or earlier.</summary>
    public IReadOnlyList<string>? Commands { get; init; }

    /// <summary>The remedy as a list. A node before 0.10.0 sends only the text, which is then split.</summary>
    public IReadOnlyList<string> RemedySteps
    {
        get => field ?? RemedySyntax.ListSteps(Remedy);
        init;
    }

    /// <summary>Further nodes that have the same.</summary>
    public int MoreNodes { get; init; }

    /// <summary>Null after the problem was read from JSON.</summary>
    internal Fault? Fault { get; init; }

    /// <summary>A sentence on the effect on the data, for readers who do not see the rest of the status; "" if the
    /// cause says it.</summary>
    internal string Impact { get; init; } = "";

    /// <summary>The cause names the largest storm of its lane, which therefore needs no note.</summary>
    internal bool NamesStorm { get; init; }

    /// <summary>It sends no notification before this time.</summary>
    internal DateTimeOffset QuietUntil { get; init; }

    internal static Problem Create(Fault fault, string node, string subject, string link, DateTimeOffset? since) =>
        new Problem((ProblemLevel)fault.Level, node, subject, link, fault.Cause, Remedy: "", since)
        {
            Code = fault.Code,
            Fault = fault,
        }.WithRemedy(fault.RemedyParts);

    /// <summary>The source of <see cref="Remedy"/>; null after the problem was read from JSON.</summary>
    internal RemedyText? RemedyParts { get; private init; }

    internal Problem WithRemedy(RemedyText remedy) => this with
    {
        Remedy = remedy.Render(), RemedySteps = remedy.RenderSteps(), Commands = remedy.Commands, RemedyParts = remedy,
    };

    /// <summary>Names of all affected nodes; null if <see cref="Node"/> is the only one.</summary>
    internal IReadOnlyList<string>? Nodes { get; init; }
}
