using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Node.Alerting.Evaluation;
using Weir.Node.Alerting.Rules;
using Weir.Node.Platform.Http.Clients;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Alerting.Notifying;

/// <summary>Builds the request for each type of receiver. Log text goes only into the body, and only as text.</summary>
internal static partial class ReceiverRequests
{
    /// <summary>Discord rejects a longer message, and ntfy turns one into an attachment. Slack's limit is its
    /// recommended length.</summary>
    private const int DiscordLengthMax = 2000, NtfyBytesMax = 4095, SlackLengthMax = 4000;

    /// <summary>Fits Telegram's 4,096 characters, with room for a template's own text.</summary>
    private const int TemplateTextBytesMax = 4000;

    private const int LinkLengthMax = 800, DiscordSuppressEmbeds = 1 << 2;
    private const string AlertsPath = "/api/v2/alerts";

    /// <summary>Alertmanager has no events. One lasts there beyond the usual <c>group_interval</c> of 5 minutes, after
    /// which it is sent, and expires before any usual <c>repeat_interval</c>.</summary>
    private const long EventMs = 15 * TimeSpan.MillisecondsPerMinute;

    /// <exception cref="TemplateException">The receiver's body template fails on this message.</exception>
    public static (Uri Url, HttpContent Content) Create(AlertReceiver receiver, Notification message)
    {
        var url = new UriBuilder(UserInfo.Without(receiver.Url));
        var link = message.CreateLink(message.Alerts[0]) is { Length: <= LinkLengthMax } fitting ? fitting : "";
        var separator = url.Query.Length > 0 ? "&" : "";
        // Without it, Discord reports success for a message that it has not saved.
        if (receiver.Type == ReceiverType.Discord) url.Query += $"{separator}wait=true";
        if (receiver.Type == ReceiverType.Ntfy)
        {
            var priority = NtfyPriority().IsMatch(url.Query) ? "" : ChoosePriority(message);
            url.Query += $"{separator}title={Uri.EscapeDataString(ChatText.CreateTitle(message))}"
                + (priority.Length > 0 ? $"&priority={priority}" : "")
                + (link.Length > 0 ? $"&click={Uri.EscapeDataString(link)}" : "");
            return (url.Uri, new StringContent(ChatText.Fit(ChatText.CreateBody(message), NtfyBytesMax)));
        }

        if (receiver.Body is { } template)
        {
            var (text, isJson) = template.Expand(CreateForTemplate(receiver.Name, message, link), message.Now);
            return (url.Uri, new StringContent(text, Encoding.UTF8, isJson ? "application/json" : "text/plain"));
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
        .Select(alert => Write(alert, message, Notification.FormatTime(
            message.Now + (alert.IsEvent ? EventMs : 4 * NotificationSchedule.ResendMs))))]);

    private static JsonObject CreateForWebhook(string receiver, Notification message)
    {
        // An event is a group of its own, or a receiver would take it for an update of the previous one.
        var group = message.Alerts[0].Labels.Where(label => label.Key is "alertname" or "tenant"
            || (message.IsEvent && label.Key is RuleLabels.Service or RuleLabels.Scope or RuleLabels.ErrorKind))
            .ToList();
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

    /// <summary>The data of a body template: the webhook's fields, and ready-made texts.</summary>
    private static JsonObject CreateForTemplate(string receiver, Notification message, string link)
    {
        var data = CreateForWebhook(receiver, message);
        var text = CreateText(message, TemplateTextBytesMax - LinkLengthMax - 1);
        data["ID"] = message.IsEvent ? message.Alerts[0].Key : AlertRule.Hash(message.Name, message.Tenant);
        data["title"] = ChatText.CreateTitle(message);
        data["summary"] = ChatText.CreateSummary(message);
        data["text"] = $"{text}\n{link}".TrimEnd();
        data["lines"] = new JsonArray([.. text.Split('\n').Skip(1).Where(line => line.Length > 0)
            .Select(line => (JsonNode?)line)]);
        data["link"] = link;
        data["severity"] = message.Severity;
        return data;
    }

    /// <returns>"" for ntfy's default, 3. Priority 2 makes no sound.</returns>
    private static string ChoosePriority(Notification message) => (message.IsFiring, message.Severity) switch
    {
        (false, _) or (_, "info") => "2",
        (_, "critical") => "5",
        (_, "error") => "4",
        _ => "",
    };

    /// <summary>The limit applies to the escaped text, and a cut must not leave half an entity.</summary>
    private static JsonObject CreateForSlack(Notification message, string link)
    {
        var last = link.Length > 0 ? $"\n{Escape(link)}" : "";
        var text = ChatText.Fit(Escape(CreateText(message, SlackLengthMax)), SlackLengthMax - last.Length);
        return new()
        {
            ["text"] = CutEntity().Replace(text, "…") + last,
            ["mrkdwn"] = false, ["unfurl_links"] = false, ["unfurl_media"] = false,
        };

        static string Escape(string plain) => plain.Replace("&", "&amp;", StringComparison.Ordinal)
            .Replace("<", "&lt;", StringComparison.Ordinal).Replace(">", "&gt;", StringComparison.Ordinal);
    }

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

    [GeneratedRegex("&[a-z]*…$")]
    private static partial Regex CutEntity();

    /// <summary>The names under which the URL can set a priority of its own.</summary>
    [GeneratedRegex("[?&](x-priority|priority|prio|p)=", RegexOptions.IgnoreCase)]
    private static partial Regex NtfyPriority();
}
