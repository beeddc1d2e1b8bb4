using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>A LogQL pattern: literal text with captures, <c>&lt;name&gt;</c>, or <c>&lt;_&gt;</c> for text to skip.
/// Immutable and thread-safe. Matching allocates nothing.</summary>
/// <remarks>A capture ends at the first occurrence of the literal after it, so matching takes linear time.</remarks>
public sealed class LinePattern
{
    private const string Unwanted = "_";

    private readonly byte[] _start;

    // Each capture with the literal after it. The literal is empty if the pattern ends with the capture.
    private readonly (bool IsWanted, byte[] End)[] _captures;

    private LinePattern(string start, List<(string Name, string End)> captures)
    {
        _start = Encoding.UTF8.GetBytes(start);
        _captures = [.. captures.Select(capture => (capture.Name != Unwanted, Encoding.UTF8.GetBytes(capture.End)))];
        Names = [.. captures.Select(capture => capture.Name).Where(name => name != Unwanted)];
    }

    /// <summary>The names of the captures other than <c>&lt;_&gt;</c>, in order. There are no duplicates.</summary>
    public IReadOnlyList<string> Names { get; }

    /// <param name="text">The pattern.</param>
    /// <param name="pattern">Null if the pattern is invalid.</param>
    /// <param name="error">The reason why the pattern is invalid.</param>
    public static bool TryCompile(string text, [NotNullWhen(true)] out LinePattern? pattern, out string error)
    {
        pattern = null;
        var captures = new List<(string Name, string End)>();
        var (start, literal) = ("", 0);
        for (var at = 0; at < text.Length;)
        {
            var length = CaptureLength(text.AsSpan(at));
            if (length == 0)
            {
                at++;
                continue;
            }

            if (captures.Count == 0) start = text[..at];
            else if (at == literal) return Refuse($"no text between two captures, at {text[literal..]}", out error);
            else captures[^1] = (captures[^1].Name, text[literal..at]);
            captures.Add((text[(at + 1)..(at + length - 1)], ""));
            at += length;
            literal = at;
        }

        if (captures.Count > 0) captures[^1] = (captures[^1].Name, text[literal..]);
        var names = captures.Select(capture => capture.Name).Where(name => name != Unwanted).ToList();
        if (names.Count == 0) return Refuse("no capture: name at least one, <name>", out error);
        var twice = names.GroupBy(name => name).FirstOrDefault(group => group.Count() > 1);
        if (twice is not null) return Refuse($"duplicate capture <{twice.Key}>", out error);
        pattern = new LinePattern(start, captures);
        error = "";
        return true;
    }

    /// <summary>Matches a line from its start.</summary>
    /// <param name="bounds">Receives the start and the end of each named capture, two values per name.</param>
    /// <returns>The number of captures that were filled. If the literal after a capture is missing, that capture takes
    /// the rest of the line, and later captures are not filled. -1 if the line is empty or does not start with the
    /// pattern's first literal.</returns>
    public int Match(ReadOnlySpan<byte> line, Span<int> bounds)
    {
        if (line.IsEmpty || !line.StartsWith(_start)) return -1;
        var (at, filled) = (_start.Length, 0);
        foreach (var (isWanted, end) in _captures)
        {
            var length = end.Length == 0 ? -1 : line[at..].IndexOf(end);
            var stop = length < 0 ? line.Length : at + length;
            if (isWanted)
            {
                bounds[filled * 2] = at;
                bounds[filled * 2 + 1] = stop;
                filled++;
            }

            if (length < 0) return filled;
            at = stop + end.Length;
        }

        return filled;
    }

    /// <summary>Returns the length of the capture at the start of the text, or 0 if there is none.</summary>
    private static int CaptureLength(ReadOnlySpan<char> text)
    {
        if (text is not ['<', (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or '_', ..]) return 0;
        var at = 2;
        while (at < text.Length && (char.IsAsciiLetterOrDigit(text[at]) || text[at] == '_')) at++;
        return at < text.Length && text[at] == '>' ? at + 1 : 0;
    }

    private static bool Refuse(string reason, out string error)
    {
        error = "pattern: " + reason;
        return false;
    }
}
