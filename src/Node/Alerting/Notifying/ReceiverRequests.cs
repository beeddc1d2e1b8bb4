using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Node.Alerting.Rules;
using Weir.Node.Platform.Http.Clients;
using Weir.Protocol.Cluster;

namespace Weir.Node.Alerting.Notifying;

/// <summary>Builds the request for each type of receiver. Log text goes only into the body, and only as text.</summary>
internal static partial class ReceiverRequests
{
    /// <summary>Discord rejects a longer message, and ntfy turns one into an attachment. Slack's limit is its
    /// recommended length.</summary>
    private const int DiscordLengthMax = 2000, NtfyBytesMax = 4095, SlackLengthMax = 4000;

    private const int LinkLengthMax = 800, DiscordSuppressEmbeds = 1 << 2;
    private const string AlertsPath = "/api/v2/alerts";

    /// <summary>The pause after a message: Slack allows one a second. ntfy allows a burst of 60, and Discord announces
    /// its limits with status 429.</summary>
    public static TimeSpan GetPause(ReceiverType type) =>
        type is ReceiverType.Alertmanager or ReceiverType.Webhook ? TimeSpan.Zero : TimeSpan.FromSeconds(1);

    public static (Uri Url, HttpContent Content) Create(AlertReceiver receiver, Notification message)
    {
        var url = new UriBuilder(UserInfo.Without(receiver.Url));
        var link = message.CreateLink(message.Alerts[0]) is { Length: <= LinkLengthMax } fitting ? fitting : "";
        var separator = url.Query.Length > 0 ? "&" : "";
        // Without it, Discord reports success for a message that it has not saved.
        if (receiver.Type == ReceiverType.Discord) url.Query += $"{separator}wait=true";
        if (receiver.Type == ReceiverType.Ntfy)
        {
            url.Query += $"{separator}title={Uri.EscapeDataString(ChatText.CreateTitle(message))}"
                + (link.Length > 0 ? $"&click={Uri.EscapeDataString(link)}" : "");
            return (url.Uri, new StringContent(ChatText.Fit(ChatText.CreateBody(message), NtfyBytesMax)));
        }

        if (receiver.Type == ReceiverType.Alertmanager && !url.Path.EndsWith(AlertsPath, StringComparison.Ordinal))
            url.Path = url.Path.TrimEnd('/') + AlertsPath;
        JsonNode body = receiver.Type switch
        {
            ReceiverType.Alertmanager => CreateForAlertmanager(message),
            ReceiverType.Webhook => CreateForWebhook(receiver.Name, message),
            ReceiverType.Slack => CreateForSlack(message, link),
            _ => CreateForDiscord(message, link),
        };
        return (url.Uri, new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json"));
    }

    /// <summary>As with Prometheus, a firing alert expires unless it is sent again. One that has fired again comes
    /// after its resolved predecessor.</summary>
    private static JsonArray CreateForAlertmanager(Notification message) => new([.. message.Alerts
        .OrderBy(alert => alert.FiredAt)
        .Select(alert => Write(
            alert, message, Notification.FormatTime(message.Now + 4 * NotificationSchedule.ResendMs)))]);

    private static JsonObject CreateForWebhook(string receiver, Notification message)
    {
        var group = message.Alerts[0].Labels.Where(label => label.Key is "alertname" or "tenant").ToList();
        return new JsonObject
        {
            ["version"] = "4",
            ["groupKey"] = $"{{}}:{{{string.Join(", ", group.Select(label => $"{label.Key}=\"{label.Value}\""))}}}",
            ["truncatedAlerts"] = 0,
            ["status"] = message.IsFiring ? "firing" : "resolved",
            ["receiver"] = receiver,
            ["groupLabels"] = Write(group),
            ["commonLabels"] = WriteCommon(alert => alert.Labels),
            ["commonAnnotations"] = WriteCommon(alert => alert.Annotations),
            ["externalURL"] = message.ExternalUrl,
            ["alerts"] = new JsonArray([.. message.Alerts.Select(alert =>
            {
                var json = Write(alert, message, "0001-01-01T00:00:00Z");
                json["status"] = alert.ResolvedAt == 0 ? "firing" : "resolved";
                json["fingerprint"] = AlertRule.Hash(alert.Key);
                json["generatorURL"] ??= "";
                return json;
            })]),
        };

        JsonObject WriteCommon(Func<AlertRecord, IDictionary<string, string>> select) =>
            Write(select(message.Alerts[0]).Where(pair => message.Alerts.All(alert => select(alert).Contains(pair))));
    }

    private static JsonObject CreateForSlack(Notification message, string link) => new()
    {
        ["text"] = $"{CreateText(message, SlackLengthMax - LinkLengthMax - 1)}\n{link}".TrimEnd()
            .Replace("&", "&amp;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal),
        ["mrkdwn"] = false, ["unfurl_links"] = false, ["unfurl_media"] = false,
    };

    /// <summary>Discord has no plain text, except in a code block.</summary>
    private static JsonObject CreateForDiscord(Notification message, string link) => new()
    {
        ["content"] = $"```\n{CreateText(message, DiscordLengthMax - link.Length - 10).Replace('`', '\'')}\n```{link}",
        ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
        ["flags"] = DiscordSuppressEmbeds,
    };

    /// <summary>Compatible servers can ignore the options that disable mentions, so a zero-width space breaks them.
    /// </summary>
    private static string CreateText(Notification message, int bytesMax) => ChatText.Fit(
        Mention().Replace($"{ChatText.CreateTitle(message)}\n{ChatText.CreateBody(message)}", "@\u200b"), bytesMax);

    private static JsonObject Write(AlertRecord alert, Notification message, string endWhileFiring)
    {
        var json = new JsonObject
        {
            ["labels"] = Write(alert.Labels),
            ["annotations"] = Write(alert.Annotations),
            ["startsAt"] = Notification.FormatTime(alert.FiredAt),
            ["endsAt"] = alert.ResolvedAt == 0 ? endWhileFiring
                : Notification.FormatTime(Math.Max(alert.ResolvedAt, alert.FiredAt)),
        };
        if (alert.Example.Length > 0) json["annotations"]!["example"] ??= alert.Example;
        if (alert.Node.Length > 0) json["annotations"]!["node"] ??= alert.Node;
        if (message.CreateLink(alert) is { Length: > 0 } link) json["generatorURL"] = link;
        return json;
    }

    private static JsonObject Write(IEnumerable<KeyValuePair<string, string>> pairs) =>
        new(pairs.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    [GeneratedRegex("@(?=everyone|here|channel|all)", RegexOptions.IgnoreCase)]
    private static partial Regex Mention();
}
