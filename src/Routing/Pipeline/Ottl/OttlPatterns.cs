using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Patterns that statements use, compiled once.</summary>
internal static class OttlPatterns
{
    // Patterns can come from records, so the cache needs a limit.
    private const int PatternsMax = 1000;

    private static readonly ConcurrentDictionary<(string Text, bool IsGlob), GoRegex?> Known = new();

    /// <param name="isGlob">Whether the pattern is a glob, which must match the whole text.</param>
    /// <returns>Null if the pattern is invalid or not a string.</returns>
    public static GoRegex? Of(object? pattern, bool isGlob = false)
    {
        if (pattern is not string text) return null;
        if (Known.TryGetValue((text, isGlob), out var known)) return known;
        if (Known.Count >= PatternsMax) Known.Clear();
        return Known[(text, isGlob)] = TryCompile(text, isGlob, out var regex, out _) ? regex : null;
    }

    public static bool TryCompile(
        string pattern, bool isGlob, [NotNullWhen(true)] out GoRegex? regex, out string error) => isGlob
        ? GoRegex.TryCompileAnchored(OttlGlob.ToRegex(pattern), out regex, out error)
        : GoRegex.TryCompile(pattern, out regex, out error);
}
