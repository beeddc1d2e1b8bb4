using System.Text.RegularExpressions;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Replaces the paths of moved files in a configuration, a flag or a variable. Only whole paths match, so a
/// log beside a moved file keeps its path.</summary>
internal sealed partial class PathMap
{
    private const string Before = """(?<=^|[\s"'`=,\[]|:-)""";
    private const string After = """(?=/?($|[\s"'`,\]}]))""";

    /// <summary>The text that must precede a relative path: the name of a file setting. Otherwise any word could
    /// match.</summary>
    private const string BeforeRelative = """(?<=(file|filename|files|db)["']?\s*[:=][\s\[-]*["'`]?)""";

    private readonly Dictionary<string, string> _paths = new(StringComparer.Ordinal);

    public static bool IsWithin(string path, string folder) =>
        $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    public static IEnumerable<string> ListAbsolute(string text) => Absolute().Matches(text).Select(path => path.Value);

    public static bool Mentions(string text, string path) => Regex.IsMatch(text, CreatePattern(path));

    public void Add(string from, string to) => _paths.TryAdd(from, to);

    public string Apply(string text) => _paths.Count == 0 ? text
        : Regex.Replace(text, string.Join('|', _paths.Keys.Select(CreatePattern)), path => _paths[path.Value]);

    private static string CreatePattern(string path) =>
        (path.StartsWith('/') ? Before : BeforeRelative) + Regex.Escape(path) + After;

    [GeneratedRegex(Before + @"/[\w./@+-]+" + After)]
    private static partial Regex Absolute();
}
