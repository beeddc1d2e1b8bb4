using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Cluster;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Prometheus;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Redacts an endpoint's responses for a host, which must learn no address and nothing about other hosts'
/// lines. The writer's log and status have the full text.</summary>
internal static partial class HostTexts
{
    private const string Withheld = "the response also concerns other hosts, so it is only in the writer's log";

    private static readonly string[] SharedFacts =
        ["status", "is_loki", "is_otlp", "is_format", "is_numeric", "needs_tenant", "path", LaneErrors.FirstFailure];

    public static LaneTrouble Of(LaneStatus trouble, DateTimeOffset now)
    {
        var fault = Redact(trouble.Fault ?? EndpointFaults.Failed.Create(), trouble).With(LaneErrors.Withheld, true);
        return new LaneTrouble
        {
            State = LaneStates.GetName(trouble.State),
            NextAttemptInMs = (long)Math.Max(((trouble.NextAttemptAt ?? now) - now).TotalMilliseconds, 0),
            Text = LaneErrors.GetText(fault),
            Fault = LaneErrors.Write(fault),
        };
    }

    /// <param name="isJoined">The push had entries of several hosts.</param>
    /// <param name="address">The endpoint's host and port.</param>
    public static string OfLetter(DeadLetter letter, bool isJoined, string address)
    {
        if (letter.StatusCode == 0 && letter.Reason is DropReason.IngesterError or DropReason.RetriesExhausted)
            return "the writer got no response from the endpoint";
        var text = isJoined && !SampleRefusal.IsFixedPhrase(letter.Detail) ? KeepOwn(letter) : letter.Detail;
        if (address.Length > 0) text = text.Replace(address, "the endpoint", StringComparison.OrdinalIgnoreCase);
        text = Address().Replace(text, "(address)");

        // Keep the words that identify the kind of rejection, even if they were in a line about another host's stream,
        // or contain the endpoint's name. The host chooses the letter's next step and its remedy by these words.
        var words = Rejections.FindWords(letter.Detail);
        return words is null || Rejections.FindWords(text) == words ? text : $"{words}: {text}";
    }

    /// <summary>Redacts the rejections in a fragment's progress. That must happen now, because a later push may not
    /// show that this one included other hosts.</summary>
    /// <inheritdoc cref="OfLetter"/>
    public static FragmentProgress OfProgress(FragmentProgress progress, bool isJoined, string address)
    {
        return new(progress.Ranges.Select(range => range.Why is null ? range : range with { Why = Hide(range.Why) }));

        Rejection Hide(Rejection why)
        {
            var letter = new DeadLetter(default, default, default, why.Reason, why.Status, why.Detail, default);
            return why with { Detail = OfLetter(letter, isJoined, address) };
        }
    }

    /// <summary>Removes the details from a fault, and replaces the endpoint's response with a fixed text.</summary>
    private static Fault Redact(Fault fault, LaneStatus lane)
    {
        if (fault.Kind == LaneFaults.TenantHeld || fault.Kind == LaneFaults.TenantUnusable)
        {
            return TenantList.CreateHold(lane.Lane.Tenant).With(LaneFaults.IsSkipped, fault[LaneFaults.IsSkipped])
                .With(LaneErrors.Answer, "the writer has no entry for this tenant at the endpoint");
        }

        return SharedFacts.Aggregate(fault.Kind.Create(), (shared, name) => shared.With(name, fault[name])).With(
            LaneErrors.Answer,
            fault["status"] is { Length: > 0 } status ? $"status {status}: the endpoint rejects the writer's push"
            : lane.State == LaneState.Throttled ? "the writer is rate limiting the tenant"
            : "the writer cannot push to the endpoint");
    }

    /// <summary>Keeps only the lines of a rejection that name the letter's own streams. Loki writes one line for each
    /// rejected stream, with its labels as they were pushed.</summary>
    private static string KeepOwn(DeadLetter letter)
    {
        var request = new byte[letter.Body.IsEmpty ? 0 : letter.Facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(letter.Body.Span, request, out _)) return Withheld;
        var own = letter.Detail.Split('\n').Where(line => Labels().Matches(line) is { Count: > 0 } streams
            && streams.All(stream => request.AsSpan().IndexOf(Encoding.UTF8.GetBytes(stream.Value)) >= 0));
        return string.Join('\n', own) is { Length: > 0 } kept ? kept : Withheld;
    }

    [GeneratedRegex("""\{(?:[^"{}]|"(?:[^"\\]|\\.)*")*\}""")]
    private static partial Regex Labels();

    // Matches URLs and IP addresses with a port. Errors from Mimir and proxies name the servers behind them.
    [GeneratedRegex(@"\b[a-z]+://\S+|\b\d{1,3}(\.\d{1,3}){3}:\d+")]
    private static partial Regex Address();
}
