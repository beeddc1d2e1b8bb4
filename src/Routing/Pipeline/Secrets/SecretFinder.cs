using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Secrets;

/// <param name="Rule">The index of the rule that found the secret.</param>
/// <param name="Start">The offset of the secret in the line.</param>
internal readonly record struct FoundSecret(int Rule, int Start, int Length);

/// <summary>The deadline for processing one line.</summary>
/// <param name="Time">Null if there is no deadline.</param>
internal readonly record struct WorkLimit(TimeProvider? Time, long Started, TimeSpan Limit)
{
    public bool IsOver => Time is not null && Time.GetElapsedTime(Started) > Limit;

    /// <param name="limit">The time limit, or 0 for no limit.</param>
    public static WorkLimit In(TimeSpan limit, TimeProvider time) =>
        limit > TimeSpan.Zero ? new WorkLimit(time, time.GetTimestamp(), limit) : default;
}

/// <summary>Finds secrets in lines. One pass finds the keywords of all rules, and a rule that has keywords is tried
/// only on lines that contain one of them. Thread-safe.</summary>
internal sealed class SecretFinder
{
    /// <summary>The maximum number of rules. Gitleaks has about 200.</summary>
    public const int RulesMax = 1_000;

    /// <summary>The search in a line stops after this many secrets. Such a line would hardly be readable
    /// text.</summary>
    public const int FoundMax = 1_000;

    private readonly IReadOnlyList<SecretRule> _rules;
    private readonly IReadOnlyList<SecretException> _exceptions;
    private readonly KeywordScan _keywords;
    private readonly bool _needsKeyword;

    /// <param name="rules">At most <see cref="RulesMax"/>.</param>
    /// <param name="exceptions">Exceptions that apply to all rules.</param>
    public SecretFinder(IReadOnlyList<SecretRule> rules, IReadOnlyList<SecretException> exceptions)
    {
        (_rules, _exceptions) = (rules, exceptions);
        _keywords = new KeywordScan([.. rules.Select(rule => rule.Keywords)]);
        _needsKeyword = rules.All(rule => rule.Keywords.Count > 0);
        BoundsMax = rules.Count == 0 ? 0 : rules.Max(rule => rule.Pattern.BoundsEach);
    }

    public IReadOnlyList<SecretRule> Rules => _rules;

    /// <summary>The required length of the scratch buffer for <see cref="Find"/>.</summary>
    public int BoundsMax { get; }

    /// <summary>Creates a case-insensitive pattern that matches any of the words. Returns null if there are no
    /// words.</summary>
    public static GoRegex? AnyOf(IReadOnlyList<string> words) => words.Count == 0 ? null
        : GoRegex.Compile($"(?i)(?:{string.Join('|', words.Distinct(StringComparer.Ordinal).Select(Quoted))})");

    /// <summary>Finds the secrets in a line, one rule after another.</summary>
    /// <param name="bounds">A scratch buffer of at least <see cref="BoundsMax"/> elements.</param>
    /// <param name="found">Cleared first, and then filled with the secrets.</param>
    /// <param name="deadline">Checked after each rule.</param>
    /// <returns>False if the deadline has passed.</returns>
    public bool Find(ReadOnlySpan<byte> line, Span<int> bounds, List<FoundSecret> found, WorkLimit deadline)
    {
        found.Clear();
        Span<bool> tried = stackalloc bool[RulesMax];
        tried = tried[.._rules.Count];
        tried.Clear();
        if (!_keywords.Mark(line, tried) && _needsKeyword) return true;
        for (var i = 0; i < _rules.Count && found.Count < FoundMax; i++)
        {
            if (!tried[i] && _rules[i].Keywords.Count > 0) continue;
            FindByRule(i, line, bounds[.._rules[i].Pattern.BoundsEach], found);
            if (deadline.IsOver) return false;
        }

        return true;
    }

    private void FindByRule(int index, ReadOnlySpan<byte> line, Span<int> bounds, List<FoundSecret> found)
    {
        var rule = _rules[index];
        var group = rule.SecretGroup * 2;
        using var search = rule.Pattern.Search(line);
        while (found.Count < FoundMax && search.TryNext(bounds))
        {
            var (start, length) = (bounds[group], bounds[group + 1] - bounds[group]);
            if (start < 0 || length == 0) continue;
            var match = line[bounds[0]..bounds[1]];
            var secret = line.Slice(start, length);
            if (rule.Entropy > 0 && EntropyOf(secret) <= rule.Entropy) continue;
            if (IsExcepted(rule.Exceptions, line, match, secret) || IsExcepted(_exceptions, line, match, secret))
                continue;
            found.Add(new FoundSecret(index, start, length));
        }
    }

    private static bool IsExcepted(
        IReadOnlyList<SecretException> exceptions, ReadOnlySpan<byte> line, ReadOnlySpan<byte> match,
        ReadOnlySpan<byte> secret)
    {
        for (var i = 0; i < exceptions.Count; i++)
            if (exceptions[i].Covers(line, match, secret)) return true;
        return false;
    }

    /// <summary>Computes the Shannon entropy in bits per byte.</summary>
    public static double EntropyOf(ReadOnlySpan<byte> text)
    {
        Span<int> counts = stackalloc int[256];
        counts.Clear();
        foreach (var one in text) counts[one]++;
        var entropy = 0.0;
        foreach (var count in counts)
        {
            if (count == 0) continue;
            var part = (double)count / text.Length;
            entropy -= part * Math.Log2(part);
        }

        return entropy;
    }

    private static string Quoted(string word) => string.Concat(word.Select(character =>
        char.IsAsciiLetterOrDigit(character) || character is '_' || !char.IsAscii(character)
            ? character.ToString() : $@"\x{{{(int)character:x}}}"));
}
