using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Promtail or Alloy, as far as it matters to whoever follows it: reads a file from its position on, and
/// writes its positions file as the real one does.</summary>
/// <param name="positions">The file, there or not.</param>
/// <param name="path">The file that it reads.</param>
/// <param name="labels">Alloy's, of the target, as it writes them: it finds a position only by the same labels. Null:
/// this is Promtail.</param>
public sealed partial class FormerProgram(string positions, string path, string? labels)
{
    public List<string> Lines { get; } = [];

    /// <summary>Reads what is there, and ends.</summary>
    public void Run()
    {
        var bytes = File.ReadAllBytes(path);
        var (from, end) = ((int)FindPosition(), Array.LastIndexOf(bytes, (byte)'\n') + 1);
        Lines.AddRange(Encoding.UTF8.GetString(bytes[from..end]).Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Directory.CreateDirectory(Path.GetDirectoryName(positions)!);
        File.WriteAllText(positions, labels is null
            ? $"positions:\n  {path}: \"{end}\"\n"
            : $"positions:\n  ? path: {path}\n    labels: '{labels.Replace("'", "''", StringComparison.Ordinal)}'\n"
                + $"  : \"{end}\"\n");
    }

    private long FindPosition()
    {
        if (!File.Exists(positions)) return 0;
        var entries = (labels is null ? PromtailEntry() : AlloyEntry()).Matches(File.ReadAllText(positions));
        var known = entries.SingleOrDefault(entry =>
            TextOf(entry.Groups[1]) == path && (labels is null || TextOf(entry.Groups[3]) == labels));
        return known is null ? 0 : long.Parse(TextOf(known.Groups[2]), CultureInfo.InvariantCulture);
    }

    /// <summary>A scalar of YAML on one line.</summary>
    private static string TextOf(Group scalar) => scalar.Value[0] switch
    {
        '"' => JsonSerializer.Deserialize<string>(scalar.Value)!,
        '\'' => scalar.Value[1..^1].Replace("''", "'", StringComparison.Ordinal),
        _ => scalar.Value,
    };

    [GeneratedRegex("^  ([^ ?].*): (.+)$", RegexOptions.Multiline)]
    private static partial Regex PromtailEntry();

    [GeneratedRegex(@"^  \? path: (.+)\n    labels: (?<3>.+)\n  : (?<2>.+)$", RegexOptions.Multiline)]
    private static partial Regex AlloyEntry();
}
