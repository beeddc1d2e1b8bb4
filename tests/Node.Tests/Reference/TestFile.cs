using System.Text.RegularExpressions;
using Weir.Support;

namespace Weir.Node.Tests.Reference;

/// <summary>The source of a test class, without the tests that only load a configuration.</summary>
/// <param name="Name">The project and the class, as in <c>Node.Tests/TlsTests</c>.</param>
/// <param name="Members">Its tests, tables and other members.</param>
/// <param name="Rigs">The source of the types that it uses, and of those that they use.</param>
internal sealed partial record TestFile(string Name, IReadOnlyList<string> Members, IReadOnlyList<string> Rigs)
{
    public static IEnumerable<TestFile> FindAll()
    {
        var support = RigsOf(Read("Support"));
        foreach (var project in new[] { "Routing.Tests", "Node.Tests", "EndToEnd.Tests" })
        {
            var files = Read(project);
            var rigs = RigsOf(files).Concat(support).ToLookup(rig => rig.Type, rig => rig.Source);
            foreach (var (path, source) in files.Where(file => IsTest(file.Key) && !OnlyLoads().IsMatch(file.Key)))
                yield return Parse($"{project}/{Path.GetFileNameWithoutExtension(path)}", source, rigs);
        }
    }

    /// <param name="name">The project and the class.</param>
    /// <param name="source">The whole file.</param>
    /// <param name="rigs">The source of each rig by the name of its type.</param>
    public static TestFile Parse(string name, string source, ILookup<string, string> rigs)
    {
        var members = MemberGap().Split(source);
        var loading = members.Where(member => TestMark().IsMatch(member) && LooksAtMistakes().IsMatch(member)).ToList();
        var tables = loading.SelectMany(test => Table().Matches(test)).Select(table => $" {table.Groups[1].Value} ");
        var kept = members.Except(loading)
            .Where(member => TestMark().IsMatch(member)
                || !tables.Any(table => member.Split('=')[0].Contains(table, StringComparison.Ordinal)))
            .ToList();
        if (!kept.Any(TestMark().IsMatch)) return new TestFile(name, [], []);

        var used = new List<string>(kept);
        for (var i = 0; i < used.Count; i++)
            used.AddRange([.. TypeName().Matches(used[i]).SelectMany(type => rigs[type.Value]).Except(used)]);
        return new TestFile(name, kept, [.. used.Skip(kept.Count)]);
    }

    private static bool IsTest(string path) => path.EndsWith("Tests.cs", StringComparison.Ordinal);

    private static List<(string Type, string Source)> RigsOf(Dictionary<string, string> files) =>
    [
        .. files.Where(file => !IsTest(file.Key))
            .Select(file => (Path.GetFileName(file.Key).Split('.')[0], file.Value)),
    ];

    private static Dictionary<string, string> Read(string project) =>
        Directory.EnumerateFiles(Path.Combine(Repository.Root, "tests", project), "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Repository.Root, file))
            .Where(file => !file.Split('/').Any(part => part is "obj" or "bin"))
            .ToDictionary(file => file, file => File.ReadAllText(Path.Combine(Repository.Root, file)));

    /// <summary>Folders and classes whose tests load, bind, format, convert or show a configuration, or take
    /// any outcome.</summary>
    [GeneratedRegex(
        @"Routing\.Tests/Configuration/|/(Doctor|Reference|Tidiness|Deployment)/"
        + @"|/(Command|Secrets|SavedText|HelmChart|XRayRoutes|ClusterOptions|ConfigurationState|DryRun)Tests\.cs"
        + @"|/(Validate|Convert|Doctor|BrokenConfiguration|Support|DashboardQuery)\w*\.cs|FuzzTests\.cs")]
    private static partial Regex OnlyLoads();

    [GeneratedRegex(@"\b\w*(Diagnostic|Mistake|OptionProblems|Warnings)|_at_load|_not_load|_be_are_refused")]
    private static partial Regex LooksAtMistakes();

    [GeneratedRegex(@"\n\n(?=    \S)")]
    private static partial Regex MemberGap();

    [GeneratedRegex(@"^    \[\w*(Fact|Theory)\b", RegexOptions.Multiline)]
    private static partial Regex TestMark();

    [GeneratedRegex(@"MemberData\(nameof\((\w+)\)")]
    private static partial Regex Table();

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w+")]
    private static partial Regex TypeName();
}
