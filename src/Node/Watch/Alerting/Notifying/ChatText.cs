using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>Writes a notification as plain text for people.</summary>
internal static class ChatText
{
    private const int AlertsShownMax = 5, OthersNamedMax = 30, LineLengthMax = 600;
    private const int TitleServicesMax = 3, TitleNameLengthMax = 64;

    private static readonly string[] ServiceLabels = [RuleLabels.Service, "service_name", "unit", "container"];

    private static readonly string[] SummaryNames =
        ["summary", "description", "message", AlertRule.ConditionAnnotation];

    public static string CreateTitle(Notification message)
    {
        var state = message.IsFiring ? "FIRING" : message.Alerts.All(alert => alert.IsRemoved) ? "REMOVED" : "RESOLVED";
        var title = $"[{(message.IsEvent ? "NEW" : state)}] {Flatten(FaultText.Cut(message.Name, 150))}";
        // The title of a FIRING message must not list a service that has recovered.
        var services = message.Alerts.Where(alert => alert.IsEvent || !message.IsFiring || alert.ResolvedAt == 0)
            .Select(FindService).OfType<string>().Distinct().ToList();
        if (services.Count == 0) return title;
        var more = services.Count > TitleServicesMax ? " and more" : "";
        return $"{title}: {string.Join(", ", services.Take(TitleServicesMax))}{more}";
    }

    public static string CreateSummary(Notification message)
    {
        var summary = Summarize(ListFiringFirst(message).First().Annotations);
        if (message.IsEvent && message.Alerts[0].Annotations.TryGetValue(HostAlerts.DeployAnnotation, out var deploy))
            summary += $" ({deploy})";
        return Flatten(FaultText.Cut(summary.Length > 0 ? $"{message.Name}: {summary}" : message.Name, LineLengthMax));
    }

    /// <returns>The annotation that best describes an alert; "" if there is none.</returns>
    public static string Summarize(IReadOnlyDictionary<string, string> annotations) =>
        SummaryNames.Select(annotations.GetValueOrDefault).FirstOrDefault(text => text is not null) ?? "";

    public static string CreateBody(Notification message)
    {
        var (lines, shown) = (new List<string>(), new HashSet<string>());
        var alerts = ListFiringFirst(message).Where(alert => !alert.IsExcess).ToList();
        var total = message.Alerts.Sum(alert => alert.IsExcess ? (long)alert.Value : 1);
        if (message.Tenant is not ("" or StoreRoutes.DefaultTenant)) lines.Add($"Tenant: {message.Tenant}");
        if (total > 1) lines.Add(Amount.Of(total, "alert"));
        foreach (var alert in alerts.Take(AlertsShownMax))
        {
            if (lines.Count > 0) lines.Add("");
            lines.AddRange(alert.IsEvent ? DescribeEvent(alert) : Describe(alert, shown));
        }

        if (total - Math.Min(alerts.Count, AlertsShownMax) is > 0 and var more)
            lines.AddRange("", $"and {Amount.Of(more, "more", "more")}: see weir alerts");
        // The omitted alerts may end before anyone reads the message, so at least their labels are listed.
        var others = alerts.Skip(AlertsShownMax).Select(alert => string.Join(", ", ListLabels(alert)))
            .Where(labels => labels.Length > 0).Take(OthersNamedMax).ToList();
        if (others.Count > 0) lines.Add($"Their labels: {string.Join("; ", others)}");
        return string.Join('\n', lines.Select(line => Flatten(FaultText.Cut(line, LineLengthMax))));
    }

    /// <summary>Lists firing alerts first, so that resolved ones do not displace them when the message is
    /// truncated.</summary>
    private static IEnumerable<AlertRecord> ListFiringFirst(Notification message) =>
        message.Alerts.OrderBy(alert => alert.ResolvedAt > 0);

    /// <summary>Returns the alert's service for the title. Only a plain name is accepted, because a rule can extract a
    /// label from a log line.</summary>
    private static string? FindService(AlertRecord alert)
    {
        if (IsName(alert.ShownName)) return IsName(alert.Scope) ? $"{alert.Scope}/{alert.ShownName}" : alert.ShownName;
        var service = ServiceLabels.Select(label => alert.Labels.GetValueOrDefault(label, "").TrimStart('/'))
            .FirstOrDefault(IsName);
        var scope = HostCheckKind.IsOfWorkload(alert) ? WorkloadFinding.NamespaceLabel : "project";
        var project = alert.Labels.GetValueOrDefault(scope, "");
        return service is not null && IsName(project) ? $"{project}/{service}" : service;

        static bool IsName(string text) => text.Length is > 0 and <= TitleNameLengthMax && text[0] != '@'
            && text.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.' or '@');
    }

    private static List<string> ListLabels(AlertRecord alert) =>
    [
        .. alert.Labels.Where(label => label.Key is not ("alertname" or "tenant"))
            .Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal),
    ];

    /// <param name="shown">The annotations of earlier alerts, which are not repeated.</param>
    private static IEnumerable<string> Describe(AlertRecord alert, HashSet<string> shown)
    {
        var isFinding = HostCheckKind.IsFinding(alert);
        var gone = isFinding ? "The node is gone" : "The rule was removed";
        if (alert.AwayAt == 0 && PrunedFindings.IsAboutContainer(HostCheckKind.Find(alert)?.Check))
            gone = "The container was removed";
        if (HostCheckKind.IsOfWorkload(alert))
            gone = alert.AwayAt == 0 ? "The workload was deleted" : "No node is watching the cluster";
        if (alert.IsRemoved) yield return $"{gone}, so this alert is no longer checked.";
        var isResolved = alert.ResolvedAt > 0 && !alert.IsRemoved;
        if (alert.Annotations.TryGetValue("summary", out var summary))
            yield return isResolved ? $"Resolved: {summary}" : summary;
        var labels = ListLabels(alert);
        if (labels.Count > 0) yield return $"Labels: {string.Join(", ", labels)}";
        if (alert.Node.Length > 0) yield return $"Last seen on: {alert.Node}";
        yield return $"Since: {MessageText.FormatTime(alert.ActiveAt)}"
            + (alert.Filter.Length > 0 && !isFinding ? $", value {GoNumber.Shortest(Math.Round(alert.Value, 4))}" : "")
            + (isResolved
                ? $", resolved after {Amount.Time(TimeSpan.FromMilliseconds(alert.ResolvedAt - alert.ActiveAt))}" : "");
        foreach (var (name, text) in alert.Annotations)
        {
            if (name != "summary" && (name != "remedy" || alert.ResolvedAt == 0) && shown.Add(text))
                yield return $"{char.ToUpperInvariant(name[0])}{name[1..].Replace('_', ' ')}: {text}";
        }

        if (alert.Example.Length > 0)
            yield return $"{FiringAlerts.NameExample(HostCheckKind.Find(alert)?.Id)}: {alert.Example}";
    }

    /// <summary>Describes a new error. The lines of its entry come last, because a long message is truncated.</summary>
    private static IEnumerable<string> DescribeEvent(AlertRecord alert)
    {
        yield return Summarize(alert.Annotations);
        yield return $"Labels: {string.Join(", ", ListLabels(alert))}";
        var place = alert.Node.Length > 0 ? $" on {alert.Node}" : "";
        yield return $"First seen: {MessageText.FormatTime(alert.ActiveAt)}{place}";
        if (alert.Annotations.TryGetValue(HostAlerts.DeployAnnotation, out var deploy))
            yield return $"Deploy: {deploy}";
        yield return $"Details: {alert.Annotations.GetValueOrDefault("details", "")}";
        foreach (var line in alert.Example.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            yield return $"| {line.Replace("\t", "    ", StringComparison.Ordinal)}";
    }

    /// <summary>Removes line breaks and control characters, so that log text cannot forge a line of the message or
    /// reorder its text.</summary>
    private static string Flatten(string text) => TerminalText.Line(string.Concat(
        text.Select(letter => char.IsControl(letter) || letter is '\u2028' or '\u2029' ? ' ' : letter)).Trim());
}
