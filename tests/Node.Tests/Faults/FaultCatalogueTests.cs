using System.Text.RegularExpressions;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

public sealed partial class FaultCatalogueTests
{
    [Fact]
    public void Every_code_is_provoked_and_asserted_by_a_test()
    {
        var provoked = ReadSources("tests").SelectMany(text => Provokes().Matches(text)
            .SelectMany(attribute => attribute.Groups[1].Captures.Select(code => code.Value))
            .Where(code => Provokes().Replace(text, "").Contains(code))).ToHashSet();

        provoked.SymmetricExceptWith(FaultCatalogue.All.Select(kind => kind.Code));

        Assert.True(provoked.Count == 0, $"Untested, or not in the catalogue: {string.Join(", ", provoked)}");
    }

    [Fact]
    public void Every_kind_is_in_the_catalogue_with_a_remedy_and_a_runbook_section()
    {
        var runbook = File.ReadAllText(Path.Combine(Repository.Root, "docs", "runbook.md"));
        var declared = typeof(FaultKind).Assembly.GetTypes().Where(type => type.IsAbstract && type.IsSealed)
            .SelectMany(type => type.GetFields()).Where(field => field.FieldType == typeof(FaultKind));

        Assert.Empty(declared.Select(field => field.GetValue(null)).Except(FaultCatalogue.All));
        Assert.All(FaultCatalogue.All, kind =>
        {
            Assert.Matches(@"^[a-z]+\.[a-z0-9_]+$", kind.Code);
            Assert.DoesNotContain("", new[] { kind.Meaning, kind.Cause, kind.Remedy });
            Assert.Contains($"# {kind.Runbook}\n", runbook);
        });
    }

    [Fact]
    public void No_component_reports_a_fault_as_text() =>
        Assert.Empty(ReadSources("src").SelectMany(text => TextReport().Matches(text)).Select(found => found.Value));

    private static IEnumerable<string> ReadSources(string folder) =>
        Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Contains("/obj/")).Select(File.ReadAllText);

    [GeneratedRegex("""\[Provokes\((?:\s*"([^"]+)",?)+\)\]""")]
    private static partial Regex Provokes();

    [GeneratedRegex(@"(Report|new Health)\([^;]*HealthState\.(Unhealthy|Degraded|Blocked)[^;]*")]
    private static partial Regex TextReport();
}
