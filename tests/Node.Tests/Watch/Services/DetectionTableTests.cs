using System.Text.RegularExpressions;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Services;

/// <summary>The manual says in tables what Weir detects on each platform, and each row names its tests.</summary>
public sealed class DetectionTableTests
{
    private const string Header = "| situation | result | test |";

    [Fact]
    public void Each_row_names_tests_that_exist()
    {
        var rows = Directory.GetFiles(Path.Combine(Repository.Root, "docs/reference"), "*.md").SelectMany(ListRows);
        var names = rows.SelectMany(row => row.Split('|')[^2].Split(',')).Select(name => name.Trim(' ', '`')).ToList();
        var sources = Directory
            .GetFiles(Path.Combine(Repository.Root, "tests"), "*Tests.cs", SearchOption.AllDirectories)
            .ToLookup(Path.GetFileNameWithoutExtension);

        Assert.NotEmpty(names);
        Assert.All(names, name =>
        {
            var parts = name.Split('.');
            Assert.Equal(2, parts.Length);
            var declaration = $@"public (async )?(void|Task) {Regex.Escape(parts[1])}\(";
            Assert.Contains(sources[parts[0]], file => Regex.IsMatch(File.ReadAllText(file), declaration));
        });
    }

    private static IEnumerable<string> ListRows(string page) => File.ReadAllText(page).Split(Header).Skip(1)
        .SelectMany(rest => rest.Split('\n').Skip(2).TakeWhile(line => line.StartsWith('|')));
}
