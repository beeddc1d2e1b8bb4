using System.Text.RegularExpressions;
using Weir.Support;

namespace Weir.Node.Tests.Tidiness;

/// <summary>The documents tell the truth about the files of the project.</summary>
public sealed partial class DocumentTests
{
    private static readonly string Root = Repository.Root;

    [Fact]
    public void Paths_that_documents_name_exist()
    {
        var missing =
            from document in Documents()
            from path in PathInProse().Matches(File.ReadAllText(document)).Select(match => match.Groups[1].Value)
            where !Path.Exists(Path.Combine(Root, path))
            select $"{Path.GetRelativePath(Root, document)}: {path}";

        Assert.Empty(missing);
    }

    [Fact]
    public void Links_between_documents_lead_to_a_file()
    {
        var missing =
            from document in Documents().Append(Path.Combine(Root, "CHANGELOG.md"))
            from link in Link().Matches(File.ReadAllText(document)).Select(match => match.Groups[1].Value)
            where !Path.Exists(Path.Combine(Path.GetDirectoryName(document)!, link))
            select $"{Path.GetRelativePath(Root, document)}: {link}";

        Assert.Empty(missing);
    }

    [Fact]
    public void Links_to_sections_lead_to_a_heading()
    {
        var missing =
            from document in Documents().Append(Path.Combine(Root, "CHANGELOG.md"))
            from link in LinkToSection().Matches(File.ReadAllText(document))
            let target = link.Groups[1].Length == 0
                ? document : Path.Combine(Path.GetDirectoryName(document)!, link.Groups[1].Value)
            where !File.ReadLines(target).Any(line => DefinesAnchor(line, link.Groups[2].Value))
            select $"{Path.GetRelativePath(Root, document)}: {link.Value}";

        Assert.Empty(missing);
    }

    /// <summary>Released binaries, charts, rule files and scripts name these pages, and stay in use after the manual
    /// has changed. Add to the list when a release names another page.</summary>
    [Fact]
    public void Links_that_releases_have_published_still_work()
    {
        var links = File.ReadAllLines(Path.Combine(Root, "tests", "Node.Tests", "Tidiness", "published-links.txt"));

        Assert.NotEmpty(links);
        Assert.All(links, link =>
        {
            var parts = link.Split('#');
            var page = Path.Combine(Root, parts[0]);
            Assert.True(File.Exists(page), $"{parts[0]} does not exist");
            if (parts.Length > 1) Assert.Contains(File.ReadLines(page), line => DefinesAnchor(line, parts[1]));
        });
    }

    [Fact]
    public void The_architecture_names_every_folder_of_the_source()
    {
        var rows = File.ReadAllLines(Path.Combine(Root, "ARCHITECTURE.md"));

        var unnamed =
            from module in FoldersIn(Path.Combine(Root, "src"))
            from folder in FoldersIn(module)
            let path = Path.GetRelativePath(Root, folder).Replace('\\', '/')
            let row = rows.FirstOrDefault(row => row.Contains($"`{path}`", StringComparison.Ordinal))
            from name in FoldersIn(folder).Select(inner => Path.GetFileName(inner)).Prepend("")
            where row is null || (name.Length > 0 && !row.Contains($"`{name}`", StringComparison.Ordinal))
            where !rows.Any(own => own.Contains($"`{path}/{name}`", StringComparison.Ordinal))
            select $"{path}/{name}";

        Assert.Empty(unnamed);
    }

    [Fact]
    public void Every_decision_is_in_the_index()
    {
        var decisions = Path.Combine(Root, "docs", "decisions");
        var index = File.ReadAllText(Path.Combine(decisions, "README.md"));

        var absent = Directory.GetFiles(decisions, "0*.md").Select(file => Path.GetFileName(file))
            .Where(name => !index.Contains($"[{name[..4]}]({name})", StringComparison.Ordinal));

        Assert.Empty(absent);
    }

    /// <summary>A renamed heading keeps its former anchor as an HTML element, so existing links still work.</summary>
    private static bool DefinesAnchor(string line, string anchor) =>
        line.StartsWith('#') ? GetAnchor(line) == anchor : line == $"<a id=\"{anchor}\"></a>";

    /// <summary>As GitHub derives it from a heading.</summary>
    private static string GetAnchor(string heading) => string.Concat(
        heading.TrimStart('#', ' ').ToLowerInvariant().Replace(' ', '-')
            .Where(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_'));

    /// <summary>What describes the present; the changelog names what there was.</summary>
    internal static IEnumerable<string> Documents() =>
    [
        .. Directory.GetFiles(Root, "*.md").Where(file => Path.GetFileName(file) != "CHANGELOG.md"),
        .. Directory.GetFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories),
        .. Directory.GetFiles(Path.Combine(Root, "deploy"), "*.md", SearchOption.AllDirectories),
        Path.Combine(Root, "bench", "README.md"),
    ];

    /// <summary>Without what a build makes, and folders that a rename has left empty.</summary>
    private static IEnumerable<string> FoldersIn(string folder) =>
        Directory.GetDirectories(folder).Where(inner => Path.GetFileName(inner) is not ("bin" or "obj")
            && Directory.EnumerateFiles(inner, "*", SearchOption.AllDirectories).Any());

    [GeneratedRegex(@"`((?:src|tests|bench|deploy|docs)/[A-Za-z0-9_./-]*)`")]
    private static partial Regex PathInProse();

    [GeneratedRegex(@"\]\((?!https?:)([^)#\s]+)[^)]*\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\]\((?!https?:)([^)#\s]*)#([^)]+)\)")]
    private static partial Regex LinkToSection();
}
