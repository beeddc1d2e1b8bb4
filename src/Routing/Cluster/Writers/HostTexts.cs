using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Cluster;
using Weir.Protocol.Snappy;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Routing.Cluster.Writers;

/// <summary>What a host is told of an endpoint's answers: no address, and nothing of other hosts' lines. The writer's
/// log and status have the whole text.</summary>
internal static partial class HostTexts
{
    private const string Withheld = "the response also concerns other hosts, so it is only in the writer's log";

    public static LaneTrouble Of(LaneStatus trouble, DateTimeOffset now) => new()
    {
        State = trouble.State.ToString().ToLowerInvariant(),
        NextAttemptInMs = (long)Math.Max(((trouble.NextAttemptAt ?? now) - now).TotalMilliseconds, 0),
        Text = Status().Match(trouble.LastError) is { Success: true } status
            ? $"{status.Value}: the endpoint rejects the writer's push; {ClusterView.AskAWriter}"
            : trouble.LastError.StartsWith(TenantList.NoEntry, StringComparison.Ordinal)
                ? $"the writer has no entry for this tenant at the endpoint; {ClusterView.AskAWriter}"
            : trouble.State == LaneState.Throttled
                ? $"the writer is rate limiting the tenant; {ClusterView.AskAWriter}"
                : $"the writer cannot push to the endpoint; {ClusterView.AskAWriter}",
    };

    /// <param name="isJoined">The push had entries of several hosts.</param>
    /// <param name="address">The endpoint's host and port.</param>
    public static string OfLetter(DeadLetter letter, bool isJoined, string address)
    {
        if (letter.StatusCode == 0 && letter.Reason == DropReason.IngesterError)
            return "the writer got no response from the endpoint";
        var text = isJoined ? KeepOwn(letter) : letter.Detail;
        if (address.Length > 0) text = text.Replace(address, "the endpoint", StringComparison.OrdinalIgnoreCase);
        return Address().Replace(text, "(address)");
    }

    /// <summary>Loki says a line about each stream that it refuses, and writes the stream as it was pushed.</summary>
    private static string KeepOwn(DeadLetter letter)
    {
        var request = new byte[letter.Body.IsEmpty ? 0 : letter.Facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(letter.Body.Span, request, out _)) return Withheld;
        var own = letter.Detail.Split('\n').Where(line => Labels().Matches(line) is { Count: > 0 } streams
            && streams.All(stream => request.AsSpan().IndexOf(Encoding.UTF8.GetBytes(stream.Value)) >= 0));
        return string.Join('\n', own) is { Length: > 0 } kept ? kept : Withheld;
    }

    [GeneratedRegex(@"^status \d{3}")]
    private static partial Regex Status();

    [GeneratedRegex("""\{(?:[^"{}]|"(?:[^"\\]|\\.)*")*\}""")]
    private static partial Regex Labels();

    // Mimir and proxies name the servers behind them.
    [GeneratedRegex(@"\b[a-z]+://\S+|\b\d{1,3}(\.\d{1,3}){3}:\d+")]
    private static partial Regex Address();
}
