using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>Fits the text of a message to a service.</summary>
internal static partial class MessageText
{
    public const int LinkLengthMax = 800;

    /// <summary>Joins the title and the body.</summary>
    public static string Create(INotification message, int bytesMax) =>
        Fit(BreakMentions($"{message.Title}\n{message.Body}"), bytesMax);

    /// <summary>Puts a zero-width space into each mention, such as <c>@name</c>. Telegram has no option that disables
    /// mentions, and servers that imitate Slack or Discord can ignore theirs.</summary>
    public static string BreakMentions(string text) => MentionStart().Replace(text, "$0\u200b");

    /// <summary>Cuts a text to a number of UTF-8 bytes, at a character boundary.</summary>
    public static string Fit(string text, int bytesMax)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return bytes.Length <= bytesMax ? text
            : Encoding.UTF8.GetString(bytes, 0, bytesMax - "…"u8.Length).TrimEnd('\ufffd') + "…";
    }

    public static string FormatTime(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Google Chat and Feishu use tags. A host's name for an endpoint, <c>@endpoint-HASH</c>, stays intact,
    /// because remedies have it in their commands.</summary>
    [GeneratedRegex(
        @"(?<![a-z0-9])@(?![\s\u200b]|\z|endpoint-[0-9a-f]{12})|@(?=(?:everyone|here|channel|all)\b)"
        + "|<(?=users/|at[ >]|!(?:everyone|here|channel|subteam))", RegexOptions.IgnoreCase)]
    private static partial Regex MentionStart();
}
