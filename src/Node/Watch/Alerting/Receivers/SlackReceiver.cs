using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>An incoming webhook of Slack.</summary>
internal sealed partial class SlackReceiver : IReceiverType
{
    /// <summary>Slack's recommended length.</summary>
    private const int LengthMax = 4000;

    public string Name => "slack";

    public bool IsChat => true;

    public IReadOnlyList<string> Hosts => ["hooks.slack.com", "hooks.slack-gov.com"];

    public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message)
    {
        // Truncate after escaping, because Slack's limit applies to the escaped text. Then remove an entity that was
        // cut in half.
        var last = message.Link.Length > 0 ? $"\n{Escape(message.Link)}" : "";
        var text = MessageText.Fit(Escape(MessageText.Create(message, LengthMax)), LengthMax - last.Length);
        return ReceiverHttp.CreatePost(url, new JsonObject
        {
            ["text"] = CutEntity().Replace(text, "…") + last,
            ["mrkdwn"] = false, ["unfurl_links"] = false, ["unfurl_media"] = false,
        });
    }

    private static string Escape(string plain) => plain.Replace("&", "&amp;", StringComparison.Ordinal)
        .Replace("<", "&lt;", StringComparison.Ordinal).Replace(">", "&gt;", StringComparison.Ordinal);

    [GeneratedRegex("&[a-z]*…$")]
    private static partial Regex CutEntity();
}
