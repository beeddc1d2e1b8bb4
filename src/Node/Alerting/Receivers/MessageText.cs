using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Weir.Node.Alerting.Receivers;

/// <summary>Fits the text of a message to a service.</summary>
internal static partial class MessageText
{
    public const int LinkLengthMax = 800;

    /// <summary>Joins the title and the body. Mentions such as @everyone are broken with a zero-width space, because
    /// compatible servers can ignore the options that disable them.</summary>
    public static string Create(INotification message, int bytesMax) =>
        Fit(Mention().Replace($"{message.Title}\n{message.Body}", "@\u200b"), bytesMax);

    /// <summary>Cuts a text to a number of UTF-8 bytes, at a character boundary.</summary>
    public static string Fit(string text, int bytesMax)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return bytes.Length <= bytesMax ? text
            : Encoding.UTF8.GetString(bytes, 0, bytesMax - "…"u8.Length).TrimEnd('\ufffd') + "…";
    }

    public static string FormatTime(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    [GeneratedRegex("@(?=everyone|here|channel|all)", RegexOptions.IgnoreCase)]
    private static partial Regex Mention();
}
