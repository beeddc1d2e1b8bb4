using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Globbing;

/// <summary>A glob over absolute paths, in the syntax of Go's doublestar: <c>* ? [a-z] [^a-z] {one,two} **</c>, with
/// <c>\</c> as the escape.</summary>
/// <remarks><c>*</c> and <c>?</c> match a leading dot, but never a slash. <c>**</c> between slashes matches any number
/// of folders. A glob without a leading slash is relative to the working directory.</remarks>
public sealed class GlobPattern
{
    /// <summary>Maximum number of patterns that the braces of one glob may expand to.</summary>
    public const int AlternativesMax = 1024;

    private const string AnyDepth = "**";

    private readonly GlobSegment[][] _alternatives;

    private GlobPattern(GlobSegment[][] alternatives) => _alternatives = alternatives;

    /// <summary>The segments of each pattern that results from brace expansion.</summary>
    internal IReadOnlyList<GlobSegment[]> Alternatives => _alternatives;

    internal bool IsRecursive => _alternatives.Any(segments => segments.Any(segment => segment.IsAnyDepth));

    /// <summary>For each alternative, the folder before its first wildcard.</summary>
    internal IEnumerable<string> FixedFolders => _alternatives.Select(segments =>
        "/" + string.Join('/', segments.SkipLast(1).Select(one => one.Literal).TakeWhile(name => name is not null)));

    /// <summary>Whether the glob names this path literally, without a wildcard.</summary>
    internal bool Names(string path) => _alternatives.Any(segments =>
        segments.Select(segment => segment.Literal).SequenceEqual(AbsolutePath.NamesOf(path)));

    /// <exception cref="GlobException">The glob is malformed, or expands to too many patterns.</exception>
    public static GlobPattern Parse(string text) => Parse(text, FromWorkingDirectory);

    /// <summary>Parses an exclusion glob. A leading <c>**</c> starts at the root, so <c>**/*.gz</c> matches in any
    /// folder.</summary>
    /// <exception cref="GlobException">The glob is malformed, or expands to too many patterns.</exception>
    public static GlobPattern ParseExclusion(string text) => Parse(text, one =>
        one == AnyDepth || one.StartsWith(AnyDepth + "/", StringComparison.Ordinal)
            ? $"/{one}" : FromWorkingDirectory(one));

    /// <summary>Creates a pattern that matches only this path, whatever characters it has.</summary>
    internal static GlobPattern CreateLiteral(string path)
    {
        var names = AbsolutePath.NamesOf(AbsolutePath.Of(path));
        return new GlobPattern([[.. names.Select(name => GlobSegment.Parse(Escape(name), path))]]);
    }

    /// <summary>Creates a pattern that matches what this one matches, and also a literal path.</summary>
    internal GlobPattern AddLiteral(string path) => new([.. _alternatives, .. CreateLiteral(path)._alternatives]);

    public bool Matches(string path)
    {
        var names = AbsolutePath.NamesOf(path).ToArray();
        return Array.Exists(_alternatives, segments => Matches(segments, names));
    }

    /// <summary>Whether the glob ends in <c>**</c> at or above this folder, and so matches everything in it.</summary>
    internal bool MatchesAllBelow(string folder)
    {
        var names = AbsolutePath.NamesOf(folder).ToArray();
        return Array.Exists(_alternatives, one => one is [.., { IsAnyDepth: true }] && Matches(one, names));
    }

    private static GlobPattern Parse(string text, Func<string, string> fromRoot)
    {
        var expanded = new List<string>();
        Expand(text, text, expanded);
        var alternatives = expanded.ConvertAll(one => AbsolutePath.NamesOf(fromRoot(one))
            .ConvertAll(segment => GlobSegment.Parse(segment, text)).ToArray());
        return new GlobPattern([.. alternatives]);
    }

    private static string FromWorkingDirectory(string glob) =>
        glob.StartsWith('/') ? glob : $"{Escape(Environment.CurrentDirectory)}/{glob}";

    /// <summary>Escapes the wildcards of a text in which braces are not expanded.</summary>
    private static string Escape(string text) =>
        string.Concat(text.Select(one => one is '*' or '?' or '[' or '\\' ? $"\\{one}" : $"{one}"));

    /// <summary>Matches path segments. Backtracks only to the last <c>**</c>, so the cost stays polynomial.</summary>
    private static bool Matches(GlobSegment[] segments, string[] names)
    {
        int segment = 0, name = 0, any = -1, anyName = 0;
        while (name < names.Length || segment < segments.Length)
        {
            if (segment < segments.Length && segments[segment].IsAnyDepth)
            {
                any = segment++;
                anyName = name;
                continue;
            }

            if (name < names.Length && segment < segments.Length && segments[segment].Matches(names[name]))
            {
                segment++;
                name++;
                continue;
            }

            if (any < 0 || anyName >= names.Length) return false;
            name = ++anyName;
            segment = any + 1;
        }

        return true;
    }

    /// <summary>Replaces the first brace group with each of its alternatives, and expands the results
    /// recursively.</summary>
    private static void Expand(string text, string pattern, List<string> expanded)
    {
        int open = 0, start = 0, depth = 0;
        var alternatives = new List<string>();
        foreach (var i in FindMarks(text, pattern))
        {
            if (text[i] == '{' && depth++ == 0) (open, start) = (i, i + 1);
            if (depth == 0) continue;
            if (text[i] == '}') depth--;
            if (depth > 1 || (depth == 1 && text[i] != ',')) continue;
            alternatives.Add(text[start..i]);
            start = i + 1;
            if (depth > 0) continue;
            foreach (var alternative in alternatives)
                Expand(string.Concat(text.AsSpan(0, open), alternative, text.AsSpan(i + 1)), pattern, expanded);
            return;
        }

        if (depth > 0) throw new GlobException(pattern, "missing closing }");
        if (expanded.Count == AlternativesMax)
            throw new GlobException(pattern, $"its braces expand to more than {AlternativesMax} patterns");
        expanded.Add(text);
    }

    /// <summary>Finds the indexes of the braces and commas that are neither escaped nor inside a character
    /// class.</summary>
    private static IEnumerable<int> FindMarks(string text, string pattern)
    {
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\') i++;
            else if (text[i] is '{' or '}' or ',') yield return i;
            else if (text[i] == '[')
            {
                GlobClass.Parse(text, ref i, pattern);
                i--;
            }
        }
    }
}
