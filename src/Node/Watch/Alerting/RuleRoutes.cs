using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting;

/// <param name="Problems">Rules that are skipped, or that probably do not work as intended.</param>
internal sealed record RulesAnswer(IReadOnlyList<RuleView> Rules, IReadOnlyList<string> Problems);

/// <param name="State"><c>firing</c>, <c>pending</c> or <c>inactive</c>. For a <c>new</c> rule, <c>learning</c> or
/// <c>watching</c>.</param>
/// <param name="Condition">The expression, or the short form in words.</param>
/// <param name="File">The path of the rule file; "" for a rule in the short form.</param>
/// <param name="Tenants">Empty if the rule applies to every tenant.</param>
/// <param name="Receivers">The receivers that can match the rule's alerts.</param>
/// <param name="IsKept">The rule is invalid or its file is missing, so its last valid form runs.</param>
internal sealed record RuleView(
    string Id, string Name, string State, string Condition, double ForSeconds, string File,
    IReadOnlyList<string> Tenants, IReadOnlyList<RuleValue> Values, IReadOnlyList<string> Receivers, bool IsKept)
{
    /// <summary>Whether the rule announces new errors. Its values are then the numbers of remembered kinds, and its
    /// series are services.</summary>
    public bool IsNew { get; init; }

    public DateTimeOffset? LearningUntil { get; init; }

    /// <summary>The services that are in their first hour.</summary>
    public IReadOnlyList<string> LearningServices { get; init => field = value ?? []; } = [];
}

/// <summary><c>/api/v1/alerts/rules</c>.</summary>
internal sealed class RuleRoutes(Func<AlertService?> getService) : IAdminRoutes
{
    public const string Path = AlertRoutes.Path + "/rules";

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync).Describe(static () => new(
        "listAlertRules", "List the alert rules with their state", typeof(RulesAnswer)));

    private Task AnswerAsync(HttpContext context) => getService() switch
    {
        null => AdminServer.TextAsync(context, StatusCodes.Status409Conflict, "this node runs without alerts"),
        { Context.IsHost: true } => AdminServer.TextAsync(context, StatusCodes.Status409Conflict, AlertRoutes.HostHint),
        var service => AdminServer.JsonAsync(context, List(service)),
    };

    private static RulesAnswer List(AlertService service)
    {
        var settings = service.Settings;
        var alerts = service.State.List().Active.ToLookup(alert => alert.Rule);
        var rules = service.ListRules().Select(running => Describe(running, alerts[running.Rule.Id], settings));
        var problems = settings.Faults.Where(fault =>
            fault.Kind == AlertFaults.RuleInvalid || fault.Kind == NotificationFaults.UnknownLevel
            || fault.Kind == NotificationFaults.UnknownTopic);
        return new RulesAnswer(
            [.. rules.OrderBy(rule => rule.Name, StringComparer.Ordinal)], [.. problems.Select(fault => fault.Cause)]);
    }

    private static RuleView Describe(RunningRule running, IEnumerable<AlertRecord> alerts, AlertSettings settings)
    {
        var rule = running.Rule;
        var state = rule.IsNew ? running.LearningUntil is null ? "watching" : "learning"
            : alerts.Any(alert => alert.FiredAt > 0) ? "firing" : alerts.Any() ? "pending" : "inactive";
        return new RuleView(
            rule.Id, rule.Name, state, rule.Condition, rule.For.TotalSeconds, rule.File, rule.Expression.Scope.Tenants,
            running.Values,
            [.. settings.Receivers.Where(receiver => receiver.MayAccept(rule)).Select(receiver => receiver.Name)],
            running.IsKept)
        {
            IsNew = rule.IsNew,
            LearningUntil = running.LearningUntil is { } until ? DateTimeOffset.FromUnixTimeMilliseconds(until) : null,
            LearningServices = running.LearningServices,
        };
    }
}
