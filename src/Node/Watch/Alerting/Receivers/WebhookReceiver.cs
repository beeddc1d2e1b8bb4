using System.Text.Json.Nodes;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>The format that Alertmanager sends to its webhooks.</summary>
internal sealed class WebhookReceiver : IReceiverType
{
    public string Name => "webhook";

    public bool IsChat => false;

    public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message) =>
        ReceiverHttp.CreatePost(url, Write(receiver, message));

    public static JsonObject Write(string receiver, INotification message)
    {
        var matchers = message.GroupLabels.Select(label => $"{label.Key}=\"{label.Value}\"");
        return new JsonObject
        {
            ["version"] = "4",
            ["groupKey"] = $"{{}}:{{{string.Join(", ", matchers)}}}",
            ["truncatedAlerts"] = 0,
            ["status"] = message.IsFiring ? "firing" : "resolved",
            ["receiver"] = receiver,
            ["groupLabels"] = AlertmanagerReceiver.Write(message.GroupLabels),
            ["commonLabels"] = WriteCommon(alert => alert.Labels),
            ["commonAnnotations"] = WriteCommon(alert => alert.Annotations),
            ["externalURL"] = message.ExternalUrl,
            ["alerts"] = new JsonArray([.. message.Alerts.Select(alert =>
            {
                var json = AlertmanagerReceiver.Write(alert, message, "0001-01-01T00:00:00Z");
                json["status"] = alert.ResolvedAt == 0 ? "firing" : "resolved";
                json["fingerprint"] = message.GetFingerprint(alert);
                json["generatorURL"] ??= "";
                return json;
            })]),
        };

        JsonObject WriteCommon(Func<AlertRecord, IDictionary<string, string>> select) => AlertmanagerReceiver.Write(
            select(message.Alerts[0]).Where(pair => message.Alerts.All(alert => select(alert).Contains(pair))));
    }
}
