using System.Text.RegularExpressions;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Reads the examples of a page of the manual, so that tests run what users copy.</summary>
internal static class Guide
{
    /// <returns>The code blocks of that language between the heading and the next one.</returns>
    public static List<string> ReadBlocks(string page, string heading, string language)
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "docs", page));
        var section = text.Split($"# {heading}\n")[1].Split("\n##")[0];
        return [.. Regex.Matches(section, $"(?s)```{language}\n(.*?)```").Select(block => block.Groups[1].Value)];
    }
}
