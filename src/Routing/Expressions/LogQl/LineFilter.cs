using System.Text;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>A LogQL line filter: tests whether a line contains any of the given texts, patterns or addresses, or none
/// of them. Allocates only for addresses.</summary>
public sealed class LineFilter
{
    private readonly byte[][] _texts;
    private readonly GoRegex[] _patterns;

    /// <param name="isNegated">True for <c>!=</c> and <c>!~</c>.</param>
    internal LineFilter(bool isNegated, IEnumerable<string> texts, IEnumerable<GoRegex> patterns)
    {
        IsNegated = isNegated;
        _texts = [.. texts.Select(Encoding.UTF8.GetBytes)];
        _patterns = [.. patterns];
    }

    public bool IsNegated { get; }

    internal IReadOnlyList<byte[]> Texts => _texts;

    internal IReadOnlyList<GoRegex> Patterns => _patterns;

    internal AddressRange[] Addresses { get; init; } = [];

    internal PatternFilter[] PatternFilters { get; init; } = [];

    /// <summary>Text that every matching line contains. It is empty unless the filter is <c>|=</c> with a single
    /// text.</summary>
    internal ReadOnlySpan<byte> Required =>
        !IsNegated && _texts.Length == 1 && _patterns.Length + Addresses.Length == 0 ? _texts[0] : [];

    public bool IsMatch(ReadOnlySpan<byte> line) => HasAny(line) != IsNegated;

    private bool HasAny(ReadOnlySpan<byte> line)
    {
        foreach (var text in _texts)
            if (line.IndexOf(text) >= 0) return true;
        foreach (var pattern in _patterns)
            if (pattern.IsMatch(line)) return true;
        foreach (var pattern in PatternFilters)
            if (pattern.IsMatch(line)) return true;
        foreach (var range in Addresses)
            if (range.IsIn(line)) return true;
        return false;
    }
}
