using System.Text.RegularExpressions;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>Distinguishes a 400 or 500 about the data from one that a gateway returns for every request, as nginx does
/// for plain HTTP on a TLS port. If an empty push gets the same response, no entry is the cause. It does no
/// I/O.</summary>
internal sealed partial class GatewayCheck
{
    /// <summary>How long the result of a check is reused, because a search gets the same rejection many
    /// times.</summary>
    private static readonly TimeSpan TrustedFor = TimeSpan.FromMinutes(1);

    private string? _aboutData; // the last error text that an empty push did not also get
    private TimeSpan _checkedAt;

    /// <summary>Whether an empty push has to be sent before the decision counts.</summary>
    public bool IsNeeded(Decision decision, in PushAnswer answer, TimeSpan now)
    {
        var blamesData = decision.Verdict is Verdict.Invalid or Verdict.Tainted or Verdict.Refused;
        if (!blamesData || decision == TenantIds.Invalid) return false;
        if (answer.Status != 400) return answer.Status >= 500 && decision.Verdict == Verdict.Refused;

        // Skip the check if the text is about the data, or is empty: a server that rejects empty pushes would then look
        // like a gateway.
        if (string.IsNullOrWhiteSpace(answer.Detail) || AnswerText.IsAboutData(answer.Detail)) return false;
        return RemoveIds(answer.Detail) != _aboutData || now - _checkedAt >= TrustedFor;
    }

    /// <param name="empty">The answer to the empty push.</param>
    /// <returns>The decision about the push that got <paramref name="answer"/>.</returns>
    public Decision Review(Decision decision, in PushAnswer answer, in PushAnswer empty, TimeSpan now)
    {
        if (AnswerTable.IsDown(empty)) return new Decision(Verdict.Failed);
        if (answer.Status >= 500) return empty.Status >= 500 ? new Decision(Verdict.Failed) : decision;

        var text = RemoveIds(answer.Detail);
        if (empty.Status == 400 && RemoveIds(empty.Detail) == text) return new Decision(Verdict.Misconfigured);
        _aboutData = text;
        _checkedAt = now;
        return decision;
    }

    private static string RemoveIds(string text) =>
        Word().Replace(text, word => IsId(word.ValueSpan) ? "" : word.Value);

    /// <summary>Whether a word looks like a request id or a timestamp, because it has digits or is very long.</summary>
    private static bool IsId(ReadOnlySpan<char> word) => word.Length >= 16 || word.ContainsAnyInRange('0', '9');

    [GeneratedRegex("[A-Za-z0-9_+/=-]+")]
    private static partial Regex Word();
}
