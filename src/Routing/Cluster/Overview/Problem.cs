using System.Text.Json.Serialization;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>The severity of a problem. Higher is worse.</summary>
public enum ProblemLevel : byte
{
    Ok,

    /// <summary>Delivery continues, but an operator should investigate.</summary>
    Warning,

    /// <summary>Lines are delayed, rejected or not read.</summary>
    Error,
}

/// <summary>A problem as operators see it, with its cause and remedy.</summary>
/// <param name="Node">The name of the affected node; "" if the problem is not specific to one node.</param>
/// <param name="Subject">The affected thing, such as a component, a lane or the spool.</param>
/// <param name="Link">Where to find the details: <c>lanes/ID</c>, <c>components/ID</c>, <c>nodes/ID</c>,
/// <c>deadletters</c>, <c>configuration</c>, <c>spool</c> or <c>shards</c>.</param>
/// <param name="Since">When the problem began; null if that is unknown.</param>
public sealed record Problem(
    ProblemLevel Level, string Node, string Subject, string Link, string Cause, string Remedy, DateTimeOffset? Since)
{
    /// <summary>Identifies the kind of problem in <c>docs/reference/problems.md</c>. Stable across releases.</summary>
    public string Code { get; init; } = "";

    /// <summary>A more readable title that is shown instead of the subject; null if the subject is clear. Alerts and
    /// silences use the subject.</summary>
    public string? Title { get; init; }

    /// <summary>The commands in the remedy that query the node that sent this answer. A client adds that node's address
    /// to them.</summary>
    public IReadOnlyList<string>? Commands { get; init; }

    /// <summary>The remedy as a list.</summary>
    public IReadOnlyList<string> RemedySteps { get; init; } = [Remedy];

    /// <summary>The number of further nodes that have the same problem.</summary>
    public int MoreNodes { get; init; }

    /// <summary>The first tenants that an outage of an endpoint delays, if there are several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Tenants { get; init; }

    /// <summary>The lane of the problem, if it has one.</summary>
    internal LaneView? Lane { get; init; }

    /// <summary>The fault from which the problem was created. Null after the problem was read from JSON.</summary>
    internal Fault? Fault { get; init; }

    /// <summary>A sentence on the effect on the data, for readers who do not see the rest of the status; "" if the
    /// cause says it.</summary>
    internal string Impact { get; init; } = "";

    /// <summary>Whether the cause already describes the largest log storm of the problem's lane. That storm then gets
    /// no note of its own.</summary>
    internal bool NamesStorm { get; init; }

    /// <summary>The problem triggers no notification before this time.</summary>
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
