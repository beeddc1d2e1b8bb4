using System.Text;
using System.Text.RegularExpressions;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Mimir;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Interprets the 4xx responses of Prometheus, Mimir, Cortex and Thanos.</summary>
internal static partial class SampleRefusal
{
    private const int Conflict = 409; // Thanos
    private const string OutsideWindow = "too old sample";
    private const string Future = "timestamp is too far in the future";

    private static readonly string[] AgeWords = ["out of bounds", "too old", "too-old", "mimir-too-far-in-past"];
    private static readonly string[] OrderWords = ["out of order", "out-of-order"];

    /// <summary>Whether samples were rejected as older than the endpoint accepts. It also returns this error for
    /// samples that it already has.</summary>
    /// <remarks>Newer versions of Prometheus also say "out of bounds" of timestamps in the future.</remarks>
    public static bool IsTooOld(in Settlement answer) => answer.Verdict == Verdict.Tainted
        && AnswerText.HasAny(answer.Detail, AgeWords) && !answer.Detail.Contains(Future, StringComparison.Ordinal);

    /// <summary>Whether a Prometheus with an <c>out_of_order_time_window</c> has rejected samples as too old.</summary>
    public static bool IsOutsideWindow(in Settlement answer) =>
        answer.Detail.Contains(OutsideWindow, StringComparison.Ordinal);

    /// <summary>Whether a text is one of Prometheus' fixed phrases, which reveal nothing about any series.</summary>
    public static bool IsFixedPhrase(string text) =>
        text.Trim() is "out of bounds" or "out of order sample" or OutsideWindow or "out of bounds: " + Future;

    /// <summary>Whether samples were rejected because the endpoint has a newer sample of their series.</summary>
    public static bool IsOutOfOrder(in Settlement answer) => answer.Verdict == Verdict.Tainted && !IsTooOld(answer)
        && (answer.Status == Conflict || AnswerText.HasAny(answer.Detail, OrderWords));

    /// <summary>Whether the answer comes from an endpoint that keeps the valid samples of a push. Prometheus rolls a
    /// push of version 1.0 back, and names no series.</summary>
    public static bool IsRestKept(in Settlement answer) => answer.Status == Conflict
        || MimirErrors.GetEffect(answer.Status, answer.Detail) != MimirEffect.Unknown
        || Rejections.Classify(answer.Detail) == RejectionFaults.SeriesLimit || Series().IsMatch(answer.Detail);

    /// <summary>Whether a response of Thanos rejects only exemplars, so that all samples are stored. Thanos lists every
    /// kind of item that it rejects.</summary>
    public static bool IsOnlyExemplars(string text) => text.Length < PushAnswer.DetailMax
        && RejectedItems().Matches(text) is { Count: > 0 } items
        && items.All(item => item.Groups["kind"].Value == "exemplars");

    /// <summary>The series that a text names, as <see cref="SeriesText"/> writes them.</summary>
    public static HashSet<string> FindSeries(string text)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        var labels = new List<Label>();
        foreach (Match match in Series().Matches(text))
        {
            labels.Clear();
            if (match.Groups["labels"] is { Success: true } set
                && !LabelText.TryParse(Encoding.UTF8.GetBytes(set.Value), labels, out _)) continue;
            if (match.Groups["name"] is { Length: > 0 } name) labels.Add(new Label(SeriesLabels.Name, name.Value));
            found.Add(SeriesText.Of([.. labels]));
        }

        return found;
    }

    [GeneratedRegex(@"\badd \d+ (?<kind>\w+)")]
    private static partial Regex RejectedItems();

    // Matches how errors name a series: `for series {__name__="up"}`, `series: 'up{job="a"}'`, `series={…}` or `from
    // series up`.
    [GeneratedRegex("""
        series[ :=']+(?<name>[\w:]*)(?<labels>\{(?:[^"}]|"(?:[^"\\]|\\.)*")*\})|from\ series\ (?<name>[\w:]+)(?![\w:{])
        """)]
    private static partial Regex Series();
}
