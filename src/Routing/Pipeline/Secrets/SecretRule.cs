using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Secrets;

/// <summary>The text that the patterns of an exception are matched against.</summary>
internal enum ExceptionTarget : byte { Secret, Match, Line }

/// <summary>An allowlist entry: it describes matches of a rule that are not secrets.</summary>
/// <param name="Patterns">The exception applies if any of these patterns matches.</param>
/// <param name="StopWords">The exception applies if the secret contains any of these words, in any case.</param>
/// <param name="NeedsAll">Whether both a pattern and a stop word must match, if both are given.</param>
internal sealed record SecretException(
    ExceptionTarget Target, IReadOnlyList<GoRegex> Patterns, IReadOnlyList<GoRegex> StopWords, bool NeedsAll)
{
    public bool Covers(ReadOnlySpan<byte> line, ReadOnlySpan<byte> match, ReadOnlySpan<byte> secret)
    {
        var tried = Target switch
        {
            ExceptionTarget.Match => match,
            ExceptionTarget.Line => line,
            _ => secret,
        };
        var byPattern = AnyMatches(Patterns, tried);
        var byWord = AnyMatches(StopWords, secret);
        return NeedsAll
            ? (byPattern || Patterns.Count == 0) && (byWord || StopWords.Count == 0)
            : byPattern || byWord;
    }

    private static bool AnyMatches(IReadOnlyList<GoRegex> patterns, ReadOnlySpan<byte> text)
    {
        for (var i = 0; i < patterns.Count; i++)
            if (patterns[i].IsMatch(text)) return true;
        return false;
    }
}

/// <summary>A rule that detects one kind of secret.</summary>
/// <param name="Id">The name of the rule, for the replacement text and for metrics.</param>
/// <param name="Pattern">The regular expression that finds the secret.</param>
/// <param name="Group">The capture group that holds the secret. With 0, a pattern that has exactly one group uses that
/// group, and any other pattern uses the whole match.</param>
/// <param name="Keywords">Every line with such a secret contains one of these words, in any case. If the list is empty,
/// the rule is tried on every line.</param>
/// <param name="Entropy">A secret must have more bits of entropy per byte than this. A match with less is taken for an
/// ordinary word. 0 turns the check off.</param>
internal sealed record SecretRule(
    string Id, GoRegex Pattern, int Group, IReadOnlyList<string> Keywords, double Entropy,
    IReadOnlyList<SecretException> Exceptions)
{
    /// <summary>The number of the capture group that holds the secret, or 0 for the whole match.</summary>
    public int SecretGroup => Group > 0 && Group * 2 < Pattern.BoundsEach ? Group : Pattern.BoundsEach == 4 ? 1 : 0;
}
