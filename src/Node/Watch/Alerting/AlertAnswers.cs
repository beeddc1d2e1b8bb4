using Weir.Node.Watch.HostChecks.Model;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting;

/// <summary>The response of <c>/api/v1/alerts</c>. If the JSON omits a property, the property is null, false or 0. An
/// omitted list is empty instead if it is not declared nullable, because missing and empty then mean the
/// same.</summary>
/// <param name="Role"><c>standalone</c>, <c>writer</c> or <c>host</c>.</param>
/// <param name="Evaluator">The name of the node that evaluates; "" while there is none.</param>
/// <param name="History">Resolved alerts and new errors, the newest first.</param>
/// <param name="MissingNodes">Nodes whose counts are missing.</param>
internal sealed record AlertsAnswer(
    bool IsConfigured, string Role, string Evaluator, int Rules, IReadOnlyList<string> Receivers,
    IReadOnlyList<AlertView> Alerts, IReadOnlyList<AlertView> History, IReadOnlyList<SilenceView> Silences,
    IReadOnlyList<UncountedNode> MissingNodes)
{
    /// <summary>The caller may not silence alerts or send tests.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The caller sees only the alerts of some tenants, and so no findings.</summary>
    public bool IsLimitedToTenants { get; init; }

    /// <summary>The <c>new</c> rules that are in their first hour, in which they only learn the existing
    /// errors.</summary>
    public IReadOnlyList<LearningRule> Learning { get; init => field = value ?? []; } = [];

    /// <summary>The number of new kinds of errors that were not announced, because their service has reached its hourly
    /// limit. The service's next summary message counts them.</summary>
    public long WithheldErrors { get; init; }

    /// <summary>The number of rules that no receiver matches.</summary>
    public int UnroutedRules { get; init; }

    /// <summary>The names of the firing log alerts that no receiver matches.</summary>
    public IReadOnlyList<string> UnroutedAlerts { get; init => field = value ?? []; } = [];

    /// <summary>The findings of host checks are sent, and not only shown.</summary>
    public bool SendsHostFindings { get; init; }

    /// <summary>At least one node follows a container engine.</summary>
    public bool? ChecksContainers { get; init; }

    /// <summary>At least one node watches systemd.</summary>
    public bool? ChecksUnits { get; init; }

    /// <summary>At least one node watches Kubernetes workloads.</summary>
    public bool? ChecksWorkloads { get; init; }

    /// <summary>Workloads are checked, but their findings are not sent.</summary>
    public bool WithholdsWorkloadFindings { get; init; }

    /// <summary>Findings about workloads are requested, but no node watches them.</summary>
    public bool LacksWorkloadWatcher { get; init; }

    /// <summary>The notes from <see cref="FindingNotes"/>, which explain how findings are sent.</summary>
    public IReadOnlyList<string>? NotesOnFindings { get; init; }

    /// <summary>The nodes, mounts and engines that the host checks cannot inspect. The list may be truncated.</summary>
    public IReadOnlyList<UncheckedPart>? Unchecked { get; init; }

    /// <summary>The number of unchecked parts, including those that <see cref="Unchecked"/> omits.</summary>
    public int UncheckedCount { get; init; }
}

/// <param name="Subject">A mount or the address of a container engine; "" for the whole node.</param>
internal sealed record UncheckedPart(string Node, string Subject, string Reason);

internal sealed record LearningRule(string Name, DateTimeOffset Until);

/// <param name="State"><c>pending</c>, <c>firing</c>, <c>silenced</c>, <c>resolved</c>, or <c>event</c> for a new
/// error.</param>
/// <param name="Value">Null if the alert is about a problem or a finding, or if the value is not finite.</param>
/// <param name="Search">The URL fragment with which the web UI searches for the alert's lines.</param>
internal sealed record AlertView(
    string Id, string Name, string State, Dictionary<string, string> Labels, Dictionary<string, string> Annotations,
    double? Value, string Example, string Search, DateTimeOffset Since, DateTimeOffset? ResolvedAt)
{
    /// <summary>The id of the host check that raised this alert; null for other alerts.</summary>
    public string? Check { get; init; }

    /// <summary>Whether the alert is a finding about a Kubernetes workload.</summary>
    public bool IsOfWorkload =>
        Check is not null && FindingKind.IsOfWorkload(FindingKind.Find(Check, isCritical: false)?.Check);

    /// <summary>Whether a receiver accepts the alert. Null in the history and on a host.</summary>
    public bool? HasReceiver { get; init; }

    public IReadOnlyList<string> RemedySteps => RemedySyntax.ListSteps(Annotations.GetValueOrDefault("remedy"));

    /// <summary>The commands in the alert's remedy that query this node; null if the node does not list them.</summary>
    public IReadOnlyList<string>? Commands { get; init; }
}

internal sealed record SilenceView(
    string Id, Dictionary<string, string> Matchers, DateTimeOffset StartsAt, DateTimeOffset EndsAt, string Author,
    string Comment);

/// <param name="Reason"><c>connecting</c>, <c>unreachable</c>, <c>stopped</c>, <c>blocked</c> or <c>outdated</c>.
/// </param>
internal sealed record UncountedNode(string Name, string Reason);

/// <param name="Error">"" if the receiver has accepted the message.</param>
/// <param name="Note">How the message was delivered, if the evaluator did not send it directly; or a hint about the
/// error.</param>
internal sealed record NotificationTest(string Receiver, string Error, string? Note = null);
