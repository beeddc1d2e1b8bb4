using System.Globalization;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Writers.Answers;

/// <summary>What the text of an answer says beyond its status, on whatever wire it comes.</summary>
internal static class AnswerText
{
    /// <summary>Loki's distributor adds it to the parts of a stream that it shards.</summary>
    public const string StreamShardLabel = "__stream_shard__";

    // Only Loki, Prometheus and their relatives write these, about entries that they have read.
    private static readonly string[] DataWords =
    [
        "for stream", "stream '{", "error parsing labels", "out of order", "out of bounds", "too old sample",
        "duplicate sample", "err-mimir-",
    ];

    // gRPC between the parts of Loki or Mimir, Loki's max_decompressed_size, and Mimir's own limit.
    private static readonly string[] SizeWords =
        ["larger than max", "too large than max", "larger than the allowed limit"];

    // Loki ends the whole push at the first name of metadata that it cannot make a label name of.
    private static readonly string[] NameWords = ["normalization for label name", "label name is empty"];

    // The hash ring of Loki, Mimir and Tempo fails only the streams whose ingesters are down.
    private static readonly string[] OutageWords =
        ["live replicas required", "healthy replica required", "unhealthy instances", "empty ring"];

    // VictoriaMetrics, VictoriaLogs and their proxy vmauth answer 400 where other servers answer 404.
    private static readonly string[] PathWords = ["unsupported path requested", "missing route for"];

    private static readonly string[] TenantWords =
        ["' contains unsupported character", "tenant ID is too long", "tenant ID is '.'", "multiple org IDs present"];

    public static bool IsAboutData(string text) =>
        HasAny(text, DataWords) || Rejections.Classify(text) != RejectionFaults.Other;

    public static bool IsOutage(string text) => HasAny(text, OutageWords);

    public static bool IsWrongPath(string text) => HasAny(text, PathWords) && !QuotesLabels(text);

    /// <summary>Prometheus knows the path, but was started without the flag for it.</summary>
    public static bool IsReceiverDisabled(string text) =>
        text.Contains("write receiver needs to be enabled", StringComparison.Ordinal);

    public static bool IsInvalidTenant(string text) => HasAny(text, TenantWords) && !QuotesLabels(text);

    /// <summary>A multi-tenant Loki, Mimir or Tempo says this to a push without a tenant.</summary>
    public static bool IsMissingTenant(string text) =>
        text.Contains("no org id", StringComparison.Ordinal) && !QuotesLabels(text);

    public static bool IsTooLarge(string text) => HasAny(text, SizeWords);

    public static bool IsBadName(string text) => HasAny(text, NameWords);

    /// <summary>Mimir or Cortex takes these samples from the other replica of a pair. Older versions misspell "match".
    /// </summary>
    public static bool IsOtherReplica(string text) => text.Contains("replicas did not ma", StringComparison.Ordinal);

    public static bool IsStreamLimit(string text) =>
        text.Contains("active stream limit", StringComparison.OrdinalIgnoreCase);

    /// <summary>Of the streams of a push, only those above their own rate were refused.</summary>
    public static bool IsStreamRate(string text) =>
        text.Contains("Per stream rate limit exceeded", StringComparison.Ordinal);

    /// <summary>Loki says how much it refused and what one second allows. It does not say its burst: the push may be
    /// above that too, or not.</summary>
    public static bool IsAboveRate(string text) =>
        BytesAfter(text, "limit: ") is > 0 and var rate && BytesAfter(text, "totaling ") > rate;

    public static bool HasAny(string text, string[] words) =>
        Array.Exists(words, word => text.Contains(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>Such an answer is about the data, and a label value can contain any words.</summary>
    private static bool QuotesLabels(string text) => text.Contains("=\"", StringComparison.Ordinal);

    public static string? Between(string text, string before, string after)
    {
        var start = text.IndexOf(before, StringComparison.Ordinal);
        var end = start < 0 ? -1 : text.IndexOf(after, start + before.Length, StringComparison.Ordinal);
        return end < 0 ? null : text[(start + before.Length)..end];
    }

    /// <summary>Reads <c>200</c>, <c>'200'</c> or <c>1.5MB</c>.</summary>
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
