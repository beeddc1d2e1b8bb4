using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>Fits a platform's error message into a report.</summary>
internal static class CauseText
{
    private const int HeadLength = 90;
    private const int TailLength = HostCheckLimits.TextLengthMax - HeadLength - 1;

    /// <summary>Shortens a long message by leaving out its middle, because Docker and Kubernetes put the cause at the
    /// end.</summary>
    public static string Shorten(string message)
    {
        if (message.Length <= HostCheckLimits.TextLengthMax) return message;
        var tail = message[^TailLength..];
        return FaultText.Cut(message, HeadLength) + "…" + (char.IsLowSurrogate(tail[0]) ? tail[1..] : tail);
    }
}
