using Weir.Routing.Delivery.Pushing.Answers;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <summary>The labels with which Loki shows a stream that was sent. Audits and lookups share this rule. Pure.
/// </summary>
/// <remarks>Loki's distributor drops empty values, adds <c>service_name</c> to a stream without it, and splits fast or
/// late streams with shard labels. Each tenant can choose the label that <c>service_name</c> is copied from, or turn
/// that off, so the rule allows for every setting.</remarks>
internal static class LokiLabels
{
    public const string ServiceName = "service_name";

    private const string UnknownService = "unknown_service";
    private const string TimeShard = "__time_shard__";

    /// <summary>Structured metadata that Loki adds, which a query result can list among the labels.</summary>
    private const string DetectedLevel = "detected_level";

    public static bool IsShard(string name) => name is AnswerText.StreamShardLabel or TimeShard;

    /// <param name="sentValues">The label values of a stream that was sent without <c>service_name</c>.</param>
    /// <returns>The values that Loki can give to <c>service_name</c>.</returns>
    public static IEnumerable<string> ListServiceNames(IEnumerable<string> sentValues) =>
        sentValues.Append(UnknownService);

    /// <summary>Whether Loki can add the label by itself.</summary>
    /// <param name="sentValues">The label values that the stream was sent with.</param>
    public static bool IsAdded(string name, string value, IEnumerable<string> sentValues) =>
        name.StartsWith("__", StringComparison.Ordinal)
        || name == DetectedLevel
        || (name == ServiceName && ListServiceNames(sentValues).Contains(value));
}
