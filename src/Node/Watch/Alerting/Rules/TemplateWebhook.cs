using System.Text.Json.Nodes;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Routing.Expressions.Templates;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>A webhook with a <c>body</c>. The template gets the webhook's fields, and ready-made texts.</summary>
internal sealed class TemplateWebhook(BodyTemplate template) : IReceiverType
{
    /// <summary>Fits Telegram's 4,096 characters, with room for a template's own text.</summary>
    private const int TextBytesMax = 4000;

    public string Name => "webhook";

    public bool IsChat => true;

    /// <exception cref="TemplateException">The template fails on this message.</exception>
    public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message)
    {
        var first = message.Alerts[0];
        var data = WebhookReceiver.Write(receiver, message);
        var text = MessageText.Create(message, TextBytesMax - MessageText.LinkLengthMax - 1);
        data["ID"] = first.IsEvent ? first.Key : AlertRule.Hash(first.Name, first.Tenant);
        data["title"] = MessageText.BreakMentions(message.Title);
        data["summary"] = MessageText.BreakMentions(message.Summary);
        data["text"] = $"{text}\n{message.Link}".TrimEnd();
        data["lines"] = new JsonArray([.. text.Split('\n').Skip(1).Where(line => line.Length > 0)
            .Select(line => (JsonNode?)line)]);
        data["link"] = message.Link;
        data["severity"] = message.Severity;
        var (body, isJson) = template.Expand(data, message.Now);
        return ReceiverHttp.CreatePost(url, body, isJson ? "application/json" : "text/plain");
    }
}
