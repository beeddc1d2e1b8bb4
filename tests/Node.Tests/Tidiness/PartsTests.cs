using System.Diagnostics;
using System.Text.RegularExpressions;
using Weir.Support;

namespace Weir.Node.Tests.Tidiness;

/// <summary>No test is left out of, or repeated in, the parts that <c>tests/parts.txt</c> defines.</summary>
public sealed partial class PartsTests
{
    private static readonly string[][] Steps =
    [
        .. File.ReadLines(Path.Combine(Repository.Root, "tests", "parts.txt"))
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
    ];

    [Fact]
    public void Every_test_class_belongs_to_exactly_one_step()
    {
        var classes = (
            from project in Directory.GetDirectories(Path.Combine(Repository.Root, "tests"))
            from file in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
            where Path.GetRelativePath(project, file).Split('/')[0] is not ("bin" or "obj")
            let code = File.ReadAllText(file)
            where TestAttribute().IsMatch(code)
            from Match type in TestClass().Matches(code)
            let name = $"{Namespace().Match(code).Groups[1].Value}.{type.Groups["name"].Value}"
            let kind = Kind().Match(type.Groups["attributes"].Value).Groups[1].Value
            select (Name: name, Steps: FindSteps(Path.GetFileName(project), name, kind))).ToList();

        Assert.Contains(classes, type => type.Name == typeof(PartsTests).FullName);
        Assert.Contains(classes, type => type.Steps is ["simulations"]);
        Assert.All(classes, type =>
            Assert.True(type.Steps.Length == 1, $"{type.Name} is in the steps [{string.Join(", ", type.Steps)}]"));
    }

    [Theory]
    [InlineData("EndToEnd.Tests", "Weir.EndToEnd.Tests.NewArea.NewTests", "", "servers")]
    [InlineData("EndToEnd.Tests", "Weir.EndToEnd.Tests.Writers.NewTests", "", "writers")]
    [InlineData("Routing.Tests", "Weir.Routing.Tests.NewTests", "", "routing")]
    [InlineData("Routing.Tests", "Weir.Routing.Tests.NewTests", "Simulation", "simulations")]
    [InlineData("Routing.Tests", "Weir.Routing.Tests.NewTests", "Slow", "slow-routing")]
    [InlineData("Node.Tests", "Weir.Node.Tests.NewTests", "Slow", "slow-node")]
    [InlineData("New.Tests", "Weir.New.Tests.NewTests", "", "")]
    public void A_new_class_of_a_known_project_has_a_step(string project, string name, string kind, string step) =>
        Assert.Equal(step, string.Join(' ', FindSteps(project, name, kind)));

    [Fact]
    public void The_workflow_runs_every_part()
    {
        var workflow = File.ReadAllText(Path.Combine(Repository.Root, ".github", "workflows", "test.yml"));

        Assert.Contains($"part: [{string.Join(", ", Steps.Select(step => step[0]).Distinct())}]", workflow);
    }

    [Theory]
    [InlineData("tidiness.partstests.the_workflow", "Node")]
    [InlineData("Protocol.Tests.", "Protocol")]
    [InlineData("Writers.MixedProblemsTests", "EndToEnd last-release")]
    [InlineData("Docker.Engines.Podman", "EndToEnd last-release")] // it inherits its tests
    [InlineData("Node.Tests.Writers.MixedProblemsTests", "")]
    public async Task A_name_selects_only_the_builds_that_its_tests_need(string name, string builds)
    {
        var command = $"awk -v name={name} -f tests/select.awk $(find tests/*.Tests -name '*.cs') | sort -u | xargs";

        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", command])
        {
            WorkingDirectory = Repository.Root, RedirectStandardOutput = true,
        })!;

        Assert.Equal(builds, (await shell.StandardOutput.ReadToEndAsync()).Trim());
    }

    private static string[] FindSteps(string project, string name, string kind) =>
    [
        .. from step in Steps
           where step.Length > 2 && project == $"{step[2]}.Tests"
           where step.Length == 3 || step[3].Split('&').All(condition => Holds(condition, name, kind))
           select step[1],
    ];

    /// <summary>Evaluates a condition of <c>dotnet test --filter</c> for a class.</summary>
    private static bool Holds(string condition, string name, string kind)
    {
        var match = Condition().Match(condition);
        Assert.True(match.Success, $"not a condition on FullyQualifiedName or Kind: {condition}");
        var value = match.Groups["value"].Value;
        var matches = condition.StartsWith("Kind", StringComparison.Ordinal)
            ? kind == value : $"{name}.".Contains(value, StringComparison.OrdinalIgnoreCase);
        return matches != match.Groups["not"].Success;
    }

    [GeneratedRegex(@"^(FullyQualifiedName(?<not>!)?~|Kind(?<not>!)?=)(?<value>[\w.]+)$")]
    private static partial Regex Condition();

    [GeneratedRegex(@"^ *\[(Fact|Theory)\b", RegexOptions.Multiline)]
    private static partial Regex TestAttribute();

    [GeneratedRegex(@"^(?<attributes>(\[.*\n)*)public [a-z ]*class (?<name>\w+)", RegexOptions.Multiline)]
    private static partial Regex TestClass();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"Trait\(""Kind"", ""(Slow|Simulation)""\)")]
    private static partial Regex Kind();
}
