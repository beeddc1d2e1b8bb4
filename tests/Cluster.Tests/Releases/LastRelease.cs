using Weir.Support;

namespace Weir.Cluster.Tests.Releases;

/// <summary>What the last release had, in the lists that <c>renew.sh</c> has written.</summary>
/// <remarks>In a list, a line at the margin is a heading, and the indented lines below it are its items.</remarks>
internal static class LastRelease
{
    public static readonly string Folder = Path.Combine(Repository.Root, "tests", "Cluster.Tests", "Releases");

    /// <summary>The folder of the build from which the lists are to be written anew; null in an ordinary run.</summary>
    public static readonly string? BuildToRecord = Environment.GetEnvironmentVariable("WEIR_WRITE_RELEASE");

    public static string Commit => File.ReadAllText(Path.Combine(Folder, "last", "commit")).Trim();

    public static List<(string Heading, string Item)> Read(string list)
    {
        var (items, heading) = (new List<(string, string)>(), "");
        foreach (var line in File.ReadLines(PathOf(list)))
        {
            if (line.StartsWith(' ')) items.Add((heading, line.Trim()));
            else heading = line;
        }

        Assert.NotEmpty(items);
        return items;
    }

    public static void Write(string list, IEnumerable<(string Heading, string Item)> items) => File.WriteAllLines(
        PathOf(list),
        items.Distinct().GroupBy(item => item.Heading, item => $"  {item.Item}")
            .OrderBy(group => group.Key, StringComparer.Ordinal)
            .SelectMany(group => group.Order(StringComparer.Ordinal).Prepend(group.Key)));

    /// <summary>Fails with all items of the list that are not among those of today.</summary>
    public static void AssertKept(string list, IEnumerable<(string Heading, string Item)> today)
    {
        var gone = Read(list).Except(today).Select(item => $"{item.Heading}: {item.Item}").ToList();
        Assert.True(gone.Count == 0, $"{Commit} has these {list}, and this build has not:\n{string.Join('\n', gone)}");
    }

    private static string PathOf(string list) => Path.Combine(Folder, "last", $"{list}.txt");
}
