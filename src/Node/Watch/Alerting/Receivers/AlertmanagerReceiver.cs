using System.Text.Json.Nodes;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>Alertmanager's API v2.</summary>
internal sealed class AlertmanagerReceiver : IReceiverType
{
    private const string AlertsPath = "/api/v2/alerts";

    /// <summary>The lifetime of an event in Alertmanager, which has no concept of events. It exceeds the usual
    /// <c>group_interval</c> of 5 minutes, so that the event is sent, and is shorter than any usual
    /// <c>repeat_interval</c>.</summary>
    private const long EventMs = 15 * TimeSpan.MillisecondsPerMinute;

    public string Name => "alertmanager";

    public bool IsChat => false;

    public bool GroupsAlerts => true;

    /// <summary>Creates the request. As with Prometheus, a firing alert expires unless it is sent again. Alerts are
    /// sorted by firing time, so that a recurrence comes after its resolved predecessor.</summary>
    public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message)
    {
        if (!url.Path.EndsWith(AlertsPath, StringComparison.Ordinal)) url.Path = url.Path.TrimEnd('/') + AlertsPath;
        var alerts = message.Alerts.OrderBy(alert => alert.FiredAt).Select(alert => Write(
            alert, message,
            MessageText.FormatTime(message.Now + (alert.IsEvent ? EventMs : 4 * IReceiverType.ResendMs))));
        return ReceiverHttp.CreatePost(url, new JsonArray([.. alerts]));
    }

    public static JsonObject Write(AlertRecord alert, INotification message, string endWhileFiring)
    {
        var json = new JsonObject
        {
            ["labels"] = Write(alert.Labels),
            ["annotations"] = Write(alert.Annotations),
            ["startsAt"] = MessageText.FormatTime(alert.FiredAt),
            ["endsAt"] = alert.ResolvedAt == 0 ? endWhileFiring
                : MessageText.FormatTime(Math.Max(alert.ResolvedAt, alert.FiredAt)),
        };
        if (alert.Example.Length > 0) json["annotations"]!["example"] ??= alert.Example;
        if (alert.Node.Length > 0) json["annotations"]!["node"] ??= alert.Node;
        if (message.CreateLink(alert) is { Length: > 0 } link) json["generatorURL"] = link;
        return json;
    }

    public static JsonObject Write(IEnumerable<KeyValuePair<string, string>> pairs) =>
        new(pairs.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
}
