using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>The webhook of a Discord channel.</summary>
internal sealed partial class DiscordReceiver : IReceiverType
{
    /// <summary>Discord rejects a longer message.</summary>
    private const int LengthMax = 2000;

    private const int SuppressEmbeds = 1 << 2;

    public string Name => "discord";

    public bool IsChat => true;

    public IReadOnlyList<string> Hosts => ["discord.com", "discordapp.com", "ptb.discord.com", "canary.discord.com"];

    public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message)
    {
        // Without wait=true, Discord reports success even for a message that it has not saved.
        ReceiverHttp.AddParameter(url, "wait", "true");
        // Discord has no plain text, except in a code block.
        var text = MessageText.Create(message, LengthMax - message.Link.Length - 10).Replace('`', '\'');
        return ReceiverHttp.CreatePost(url, new JsonObject
        {
            ["content"] = $"```\n{text}\n```{message.Link}",
            ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
            ["flags"] = SuppressEmbeds,
        });
    }

    /// <summary>Reads the retry delay. Discord gives <c>Retry-After</c> in milliseconds before API version 8, and for a
    /// URL without a version. <c>X-RateLimit-Reset-After</c> is always in seconds.</summary>
    public double ReadRetrySeconds(Uri url, HttpResponseHeaders headers)
    {
        var seconds = ReceiverHttp.ReadNumber(headers, "Retry-After");
        if (!VersionInSeconds().IsMatch(url.AbsolutePath)) seconds /= 1000;
        return Math.Max(seconds, ReceiverHttp.ReadNumber(headers, "X-RateLimit-Reset-After"));
    }

    [GeneratedRegex("/api/v([89]|[1-9][0-9]+)/")]
    private static partial Regex VersionInSeconds();
}
