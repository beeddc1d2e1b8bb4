using System.Globalization;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Pushing.Answers;

/// <summary>Recognizes known phrases in the text of a response, for any protocol.</summary>
internal static class AnswerText
{
    /// <summary>The label that Loki's distributor adds to the shards of a stream.</summary>
    public const string StreamShardLabel = "__stream_shard__";

    // Phrases that show that an error is about the data. Loki, Prometheus and related servers use them only for entries
    // that they have decoded.
    private static readonly string[] DataWords =
    [
        "for stream", "stream '{", "error parsing labels", "couldn't parse labels", "out of order", "out of bounds",
        "too old sample", "duplicate sample", "err-mimir-",
    ];

    // Phrases of size limit errors: from gRPC inside Loki or Mimir, Loki's max_decompressed_size, and Mimir itself.
    private static readonly string[] SizeWords =
        ["larger than max", "too large than max", "larger than the allowed limit"];

    // Phrases with which Loki rejects a whole push, at the first metadata name that it cannot make a label name.
    private static readonly string[] NameWords = ["normalization for label name", "label name is empty"];

    // Phrases with which Loki, Mimir and Tempo report that ingesters are down. Only the streams of those ingesters then
    // fail.
    private static readonly string[] OutageWords =
        ["live replicas required", "healthy replica required", "unhealthy instances", "empty ring"];

    // Phrases for a wrong URL path. VictoriaMetrics, VictoriaLogs and vmauth send them with a 400 instead of a 404.
    private static readonly string[] PathWords = ["unsupported path requested", "missing route for"];

    private static readonly string[] TenantWords =
        ["' contains unsupported character", "tenant ID is too long", "tenant ID is '.'", "multiple org IDs present"];

    public static bool IsAboutData(string text) =>
        HasAny(text, DataWords) || Rejections.Classify(text) != RejectionFaults.Other;

    public static bool IsOutage(string text) => HasAny(text, OutageWords);

    public static bool IsWrongPath(string text) => HasAny(text, PathWords) && !QuotesLabels(text);

    /// <summary>Whether Prometheus reports that it was started without the flag that enables this receiver.</summary>
    public static bool IsReceiverDisabled(string text) =>
        text.Contains("write receiver needs to be enabled", StringComparison.Ordinal);

    public static bool IsInvalidTenant(string text) => HasAny(text, TenantWords) && !QuotesLabels(text);

    /// <summary>Whether VictoriaLogs or VictoriaMetrics rejects a tenant that is not a number.</summary>
    public static bool NeedsNumericTenant(string text) =>
        HasAny(text, ["cannot parse accountID", "cannot parse projectID"]) && !QuotesLabels(text);

    /// <summary>Whether this is the response of a multi-tenant Loki, Mimir or Tempo to a push without a
    /// tenant.</summary>
    public static bool IsMissingTenant(string text) =>
        text.Contains("no org id", StringComparison.Ordinal) && !QuotesLabels(text);

    public static bool IsTooLarge(string text) => HasAny(text, SizeWords);

    public static bool IsBadName(string text) => HasAny(text, NameWords);

    /// <summary>Whether Mimir or Cortex reports that it accepts these samples from the other replica of an HA pair.
    /// Older versions misspell "match".</summary>
    public static bool IsOtherReplica(string text) => text.Contains("replicas did not ma", StringComparison.Ordinal);

    public static bool IsStreamLimit(string text) =>
        text.Contains("active stream limit", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether this is Loki's per-stream rate limit, which rejects only the streams of a push that exceed
    /// it.</summary>
    public static bool IsStreamRate(string text) =>
        text.Contains("Per stream rate limit exceeded", StringComparison.Ordinal);

    /// <summary>Whether Loki's rate limit response shows a push larger than one second's limit. Loki does not report
    /// its burst, so the push may or may not exceed that too.</summary>
    public static bool IsAboveRate(string text) =>
        BytesAfter(text, "limit: ") is > 0 and var rate && BytesAfter(text, "totaling ") > rate;

    public static bool HasAny(string text, string[] words) =>
        Array.Exists(words, word => text.Contains(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a response quotes labels. It is then about the data, and a label value in it can contain any
    /// words.</summary>
    private static bool QuotesLabels(string text) => text.Contains("=\"", StringComparison.Ordinal);

    public static string? Between(string text, string before, string after)
    {
        var start = text.IndexOf(before, StringComparison.Ordinal);
        var end = start < 0 ? -1 : text.IndexOf(after, start + before.Length, StringComparison.Ordinal);
        return end < 0 ? null : text[(start + before.Length)..end];
    }

    /// <summary>Parses the size that follows a word, such as <c>200</c>, <c>'200'</c> or <c>1.5MB</c>.</summary>
    public static double? BytesAfter(string text, string word)
    {
        var at = text.IndexOf(word, StringComparison.Ordinal);
        if (at < 0) return null;
        var rest = text.AsSpan(at + word.Length).TrimStart('\'');
        var unit = rest.TrimStart("0123456789.");
        if (!double.TryParse(rest[..^unit.Length], CultureInfo.InvariantCulture, out var number)) return null;
        var power = unit is [var prefix, 'B', ..] ? "KMG".IndexOf(char.ToUpperInvariant(prefix)) + 1 : 0;
        return number * Math.Pow(1024, power);
    }
}
