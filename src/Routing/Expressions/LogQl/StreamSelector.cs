using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.LogQl;

public enum MatchKind : byte { Equal, NotEqual, Regex, NotRegex }

/// <summary>A condition on the value of one label. A missing label has the empty string as its value.</summary>
/// <param name="Pattern">The anchored regular expression; null unless the kind is <c>=~</c> or <c>!~</c>.</param>
public sealed record LabelMatcher(string Name, MatchKind Kind, string Value, GoRegex? Pattern)
{
    public bool IsMatch(string value) => Kind switch
    {
        MatchKind.Equal => value == Value,
        MatchKind.NotEqual => value != Value,
        MatchKind.Regex => Pattern!.IsMatch(value),
        _ => !Pattern!.IsMatch(value),
    };
}

/// <summary>A stream selector: <c>{app="x", level!~"debug|trace"}</c>.</summary>
public sealed record StreamSelector(IReadOnlyList<LabelMatcher> Matchers)
{
    /// <summary>Whether all matchers accept the labels. Each regex matcher runs its regex, so callers should cache the
    /// result for a label set.</summary>
    public bool IsMatch(LabelSet labels)
    {
        foreach (var matcher in Matchers)
        {
            labels.TryGet(matcher.Name, out var value);
            if (!matcher.IsMatch(value)) return false;
        }

        return true;
    }
}
