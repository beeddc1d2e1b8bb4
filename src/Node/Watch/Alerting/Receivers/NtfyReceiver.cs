using System.Text.RegularExpressions;

namespace Weir.Node.Watch.Alerting.Receivers;

/// <summary>A topic of an ntfy server.</summary>
internal sealed partial class NtfyReceiver : IReceiverType
{
    /// <summary>ntfy turns a longer message into an attachment.</summary>
    private const int BytesMax = 4095;

    public string Name => "ntfy";

    public bool IsChat => true;

    public IReadOnlyList<string> Hosts => ["ntfy.sh"];

    public HttpRequestMessage CreateRequest(string receiver, UriBuilder url, INotification message)
    {
        var priority = PriorityParameter().IsMatch(url.Query) ? "" : ChoosePriority(message);
        ReceiverHttp.AddParameter(url, "title", message.Title);
        ReceiverHttp.AddParameter(url, "priority", priority);
        ReceiverHttp.AddParameter(url, "click", message.Link);
        return ReceiverHttp.CreatePost(url, MessageText.Fit(message.Body, BytesMax));
    }

    /// <returns>"" for ntfy's default, 3. Priority 2 makes no sound.</returns>
    private static string ChoosePriority(INotification message) => (message.IsFiring, message.Severity) switch
    {
        (false, _) or (_, "info") => "2",
        (_, "critical") => "5",
        (_, "error") => "4",
        _ => "",
    };

    /// <summary>The names under which the URL can set a priority of its own.</summary>
    [GeneratedRegex("[?&](x-priority|priority|prio|p)=", RegexOptions.IgnoreCase)]
    private static partial Regex PriorityParameter();
}
