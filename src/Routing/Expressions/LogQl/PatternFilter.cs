using System.Text;

namespace Weir.Routing.Expressions.LogQl;

/// <summary><c>|> "&lt;_> took &lt;_>"</c>: literals with placeholders between them. Allocates nothing.</summary>
/// <remarks>As in Loki, a placeholder ends at the first occurrence of the next literal and cannot be empty. The match
/// must reach the end of the line, but can begin anywhere.</remarks>
internal sealed class PatternFilter(string pattern)
{
    private readonly byte[][] _literals = [.. pattern.Split("<_>").Select(text => Encoding.UTF8.GetBytes(text))];

    public bool IsMatch(ReadOnlySpan<byte> line)
    {
        for (var i = 0; i < _literals.Length; i++)
        {
            if (_literals[i] is []) continue;
            var skipped = line.IndexOf(_literals[i]);
            if (skipped < (i == 0 ? 0 : 1)) return false;
            line = line[(skipped + _literals[i].Length)..];
        }

        var endsWithPlaceholder = _literals is [_, .., []];
        return endsWithPlaceholder != line.IsEmpty;
    }
}
