using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Distinguishes a Promtail file from a file in Alloy syntax.</summary>
public static partial class PromtailFile
{
    private static readonly string[] Extensions = [".yaml", ".yml"];

    /// <summary>Whether the file is probably a Promtail file. If no line decides that, the file's extension
    /// does.</summary>
    public static bool IsLikely(SourceFile file) =>
        IsYaml(file) ?? Extensions.Contains(Path.GetExtension(file.Name), StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether the file is certainly in Alloy syntax.</summary>
    public static bool IsOfAlloy(SourceFile file) => IsYaml(file) == false;

    /// <summary>Decides by the first significant line: <c>key:</c> is YAML, and <c>name "label" {</c> is not. Null if
    /// no line decides.</summary>
    private static bool? IsYaml(SourceFile file)
    {
        foreach (var line in BlockComment().Replace(file.Text, "").AsSpan().EnumerateLines())
        {
            var text = line.Trim();
            if (text.IsEmpty || text[0] == '#' || text.StartsWith("//")) continue;
            if (YamlStart().IsMatch(text)) return true;
            if (BlockStart().IsMatch(text)) return false;
        }

        return null;
    }

    [GeneratedRegex(@"/\*.*?\*/", RegexOptions.Singleline)]
    private static partial Regex BlockComment();

    [GeneratedRegex(@"^(---|%YAML\b|[{\[]|-\s|""?[\w-]+""?\s*:(\s|$))")]
    private static partial Regex YamlStart();

    [GeneratedRegex(@"^[A-Za-z_][\w.]*\s*(""[^""]*""\s*)?[{=]")]
    private static partial Regex BlockStart();
}
