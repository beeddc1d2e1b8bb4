using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>One message to a receiver, with alerts of the same name and tenant. New alerts come first.</summary>
internal sealed record Notification(IReadOnlyList<AlertRecord> Alerts, string ExternalUrl, long Now) : INotification
{
    private static readonly string[] Severities = ["info", "warning", "error", "critical"];

    public string Name => Alerts[0].Name;

    /// <summary>Whether the message is a single new error or a summary of new errors, which no resolution will
    /// follow.</summary>
    public bool IsEvent => Alerts[0].IsEvent;

    public string Tenant => Alerts[0].Tenant;

    public bool IsFiring { get; init; } = Alerts.Any(alert => alert.ResolvedAt == 0);

    public string Severity
    {
        get
        {
            var firing = Alerts.Where(alert => alert.ResolvedAt == 0).ToList();
            return Severities[(firing.Count > 0 ? firing : Alerts).Max(AlertTracker.RankSeverity)];
        }
    }

    public string Title => ChatText.CreateTitle(this);

    public string Summary => ChatText.CreateSummary(this);

    public string Body => ChatText.CreateBody(this);

    public string Link => CreateLink(Alerts[0]) is { Length: <= MessageText.LinkLengthMax } fitting ? fitting : "";

    /// <summary>The labels that identify the incident. Each event forms its own group; otherwise a receiver would treat
    /// it as an update of the previous event.</summary>
    public IEnumerable<KeyValuePair<string, string>> GroupLabels => Alerts[0].Labels.Where(label =>
        label.Key is "alertname" or "tenant"
        || (IsEvent && label.Key is RuleLabels.Service or RuleLabels.Scope or RuleLabels.ErrorKind));

    /// <returns>The URL fragment with which the web UI searches for the alert's lines; "" if the alert has no
    /// filter.</returns>
    public static string CreateSearchLink(AlertRecord alert) => alert.Filter.Length == 0 ? ""
        : $"{GetScreen(alert)}?filter={Uri.EscapeDataString(alert.Filter)}"
            + $"&since={MessageText.FormatTime(alert.ActiveAt - alert.WindowMs)}"
            + (alert.Tenant is "" or StoreRoutes.DefaultTenant ? "" : $"&tenant={Uri.EscapeDataString(alert.Tenant)}")
            + (alert.StoredOn.Length > 0 ? $"&node={Uri.EscapeDataString(alert.StoredOn)}" : "")
            + (alert.IsEvent ? "" : "&whole&order=oldest");

    public string GetFingerprint(AlertRecord alert) => AlertRule.Hash(alert.Key);

    public string CreateLink(AlertRecord alert) => ExternalUrl.Length == 0 ? ""
        : $"{ExternalUrl.TrimEnd('/')}/{GetFragment(alert)}";

    /// <summary>Returns the URL fragment of the alert's page in the web UI. A finding links to the host alerts, which
    /// show its error, its remedy and a link to its lines.</summary>
    private static string GetFragment(AlertRecord alert) => HostCheckKind.IsFinding(alert) ? "#/alerts/hosts"
        : alert.Filter.Length > 0 ? CreateSearchLink(alert) : "#/alerts";

    private static string GetScreen(AlertRecord alert) => !alert.IsEvent ? "#/logs"
        : alert.Labels.TryGetValue(RuleLabels.ErrorKind, out var id) ? $"#/logs/errors/{Uri.EscapeDataString(id)}"
        : "#/logs/errors";
}
