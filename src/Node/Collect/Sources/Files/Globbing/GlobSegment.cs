using System.Text;

namespace Weir.Node.Collect.Sources.Files.Globbing;

/// <summary>The part of a pattern between two slashes, compiled: literals, <c>*</c>, <c>?</c> and <c>[]</c>.</summary>
internal sealed class GlobSegment
{
    private readonly List<Token> _tokens = [];

    private GlobSegment(bool anyDepth) => IsAnyDepth = anyDepth;

    /// <summary>Whether the segment is <c>**</c>, which matches zero or more folders.</summary>
    public bool IsAnyDepth { get; }

    /// <summary>The only name that the segment matches, or null if it has wildcards.</summary>
    public string? Literal { get; private set; }

    /// <exception cref="GlobException"/>
    public static GlobSegment Parse(string text, string pattern)
    {
        var segment = new GlobSegment(text == "**");
        if (segment.IsAnyDepth) return segment;
        var literal = new StringBuilder();
        for (var i = 0; i < text.Length;)
        {
            switch (text[i])
            {
                case '*':
                    if (segment._tokens is not [.., { Kind: TokenKind.Star }])
                        segment._tokens.Add(new(TokenKind.Star, default, null));
                    i++;
                    break;
                case '?':
                    segment._tokens.Add(new(TokenKind.Any, default, null));
                    i++;
                    break;
                case '[':
                    segment._tokens.Add(new(TokenKind.Class, default, GlobClass.Parse(text, ref i, pattern)));
                    break;
                default:
                    var rune = GlobClass.NextRune(text, ref i, pattern);
                    segment._tokens.Add(new(TokenKind.Literal, rune, null));
                    literal.Append(rune);
                    break;
            }
        }

        if (segment._tokens.TrueForAll(token => token.Kind == TokenKind.Literal)) segment.Literal = literal.ToString();
        return segment;
    }

    /// <summary>Matches a file name. Backtracks only to the last star, so the cost stays polynomial.</summary>
    public bool Matches(ReadOnlySpan<char> name)
    {
        if (IsAnyDepth) return true;
        if (Literal is not null) return name.SequenceEqual(Literal);
        int token = 0, at = 0, star = -1, starAt = 0;
        while (at < name.Length || token < _tokens.Count)
        {
            if (token < _tokens.Count && _tokens[token].Kind == TokenKind.Star)
            {
                star = token++;
                starAt = at;
                continue;
            }

            if (at < name.Length && token < _tokens.Count)
            {
                Rune.DecodeFromUtf16(name[at..], out var rune, out var length);
                if (_tokens[token].Matches(rune))
                {
                    token++;
                    at += length;
                    continue;
                }
            }

            if (star < 0 || starAt >= name.Length) return false;
            Rune.DecodeFromUtf16(name[starAt..], out _, out var skipped);
            at = starAt += skipped;
            token = star + 1;
        }

        return true;
    }

    private enum TokenKind : byte { Literal, Any, Star, Class }

    private readonly record struct Token(TokenKind Kind, Rune Literal, GlobClass? Class)
    {
        public bool Matches(Rune rune) => Kind switch
        {
            TokenKind.Literal => rune == Literal,
            TokenKind.Class => Class!.Contains(rune),
            _ => true,
        };
    }
}

/// <summary>A character class such as <c>[a-z_]</c>, or a negated one such as <c>[^a-z]</c> or <c>[!a-z]</c>.</summary>
internal sealed class GlobClass
{
    private readonly List<(Rune Low, Rune High)> _ranges = [];
    private bool _negated;

    /// <param name="at">The index of the opening bracket. It is advanced past the closing bracket.</param>
    public static GlobClass Parse(string text, ref int at, string pattern)
    {
        var parsed = new GlobClass();
        at++;
        if (at < text.Length && text[at] is '^' or '!')
        {
            parsed._negated = true;
            at++;
        }

        while (at < text.Length && text[at] != ']')
        {
            var low = NextRune(text, ref at, pattern);
            parsed._ranges.Add((low, low));
            if (at + 1 >= text.Length || text[at] != '-' || text[at + 1] == ']') continue;
            at++;
            parsed._ranges.Add((low, NextRune(text, ref at, pattern)));
        }

        if (at >= text.Length) throw new GlobException(pattern, "missing closing ]");
        if (parsed._ranges.Count == 0)
            throw new GlobException(pattern, "empty character class; use \\] for a literal bracket");
        at++;
        return parsed;
    }

    public bool Contains(Rune rune)
    {
        foreach (var (low, high) in _ranges)
            if (low <= rune && rune <= high) return !_negated;
        return _negated;
    }

    /// <summary>Reads one character, which may be escaped with a backslash.</summary>
    public static Rune NextRune(string text, ref int at, string pattern)
    {
        if (text[at] == '\\' && ++at == text.Length) throw new GlobException(pattern, "trailing backslash");
        if (!Rune.TryGetRuneAt(text, at, out var rune)) rune = Rune.ReplacementChar;
        at += rune.Utf16SequenceLength;
        return rune;
    }
}
