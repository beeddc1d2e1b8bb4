using System.Text.RegularExpressions;
using Weir.Support;

namespace Weir.Node.Tests.Tidiness;

/// <summary>The source describes today's product and its formats. Only the migrations, and the file for the previous
/// release, may speak of earlier releases.</summary>
public sealed partial class HistoryTests
{
    private static readonly string Source = Path.Combine(Repository.Root, "src");

    private static readonly string[] Allowed =
        ["Node/Migrations/", "Routing/Foundation/Compatibility/PreviousRelease.cs"];

    [Fact]
    public void No_other_file_names_a_release_or_an_older_node()
    {
        var found =
            from file in Directory.EnumerateFiles(Source, "*", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(Source, file)
            where Path.GetExtension(path) is ".cs" or ".proto" or ".js" or ".html" or ".css"
            where !path.Split('/').Any(folder => folder is "obj" or "bin")
            where !Allowed.Any(allowed => path.StartsWith(allowed, StringComparison.Ordinal))
            from mention in FindMentions(File.ReadAllText(file))
            select $"{path}: {mention}";

        Assert.Equal("", string.Join('\n', found));
    }

    [Theory]
    [InlineData("// as in 0.10.0.", true)]
    [InlineData("// queues of Weir 0.1 are not reused", true)]
    [InlineData("/// An older\n    /// node lacks the field.", true)]
    [InlineData("Cause = \"it runs an older \"\n    + \"release\"", true)]
    [InlineData("class OlderNodeNames", true)]
    [InlineData("// listens on 0.0.0.0 or 10.0.1.2, and waits 0.1 ms", false)]
    [InlineData("// the last release returns the memory; a later release may add a field", false)]
    public void A_mention_is_found_also_across_lines(string text, bool isFound) =>
        Assert.Equal(isFound, FindMentions(text).Any());

    private static IEnumerable<string> FindMentions(string text) =>
        Mention().Matches(LineBreak().Replace(text, " ")).Select(match => match.Value);

    /// <summary>Matches the end of a line within a comment or a concatenated string.</summary>
    [GeneratedRegex(@"\s*""?\n\s*(?://+|\*|\+ \$?"")\s*")]
    private static partial Regex LineBreak();

    /// <summary>A version that is a whole string, as in a header of remote write, belongs to another protocol.
    /// "Earlier release" alone is allowed, because users' applications have releases too.</summary>
    [GeneratedRegex("""
        (?<![\w."]) 0\.[1-9]\d?\.\d+ (?!\.?\d)
        | \b(?:Weir|release)\ v?0\.\d+
        | \bolder\ ?(?:node|release|writer|host|Weir|peer|member)
        | \b(?:earlier|former|old)\ (?:Weir|(?:release|version)s?\ of\ Weir)
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Mention();
}
