using System.Text;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Reference;

/// <summary>Generates <c>docs/reference/problems.md</c> from the catalogue.</summary>
internal static class ProblemPage
{
    /// <summary>Most codes have this section of the runbook, so only the introduction links to it.</summary>
    private const string GeneralSection = "weircomponentunhealthy";

    private const string Introduction = $"""
        # Problem codes

        <!-- Generated from src/Routing/Foundation/Faults by docs/reference/generate.sh. -->

        `weir status` prints a code with each problem. Codes are stable across releases, and the wording is not.
        [Health](../health.md) explains the levels. In the remedies below, words in upper case stand for values, and
        parts in square brackets are printed only where they apply.
        In `weir status`, they name the settings of the affected component, or of a Promtail file, and their commands
        fit the way in which the node runs: as the package, in a unit that it took over, in a container or in a pod.
        For a code without a link, see the runbook's [general section](../runbook.md#{GeneralSection}).

        """;

    public static string Render()
    {
        var page = new StringBuilder(Introduction);
        var kinds = FaultCatalogue.All.OrderBy(kind => kind.Code, StringComparer.Ordinal);
        foreach (var area in kinds.GroupBy(kind => kind.Code.Split('.')[0]))
        {
            page.Append($"\n## {area.Key}\n\n| code | level | meaning | remedy |\n|---|---|---|---|\n");
            foreach (var kind in area)
            {
                var template = kind.Remedy.Replace("[[", @"\[").Replace("]]", @"\]");
                var remedy = FaultText.Render(template, name => Describe(kind, name));
                var section = kind.Runbook.ToLowerInvariant().Replace(' ', '-');
                var link = section == GeneralSection ? "" : $" ([runbook](../runbook.md#{section}))";
                page.Append($"| `{kind.Code}` | {kind.Level.ToString().ToLowerInvariant()} | {kind.Meaning} | ")
                    .Append($"{remedy.Replace("|", @"\|")}{link} |\n");
            }
        }

        return page.ToString();
    }

    private static string Describe(FaultKind kind, string name)
    {
        if (name.StartsWith(InstallationSteps.Prefix, StringComparison.Ordinal))
        {
            var fault = kind.Create("SUBJECT").With("durable", "DURABLE").With("files", "FILES");
            var step = InstallationSteps.Find(name, fault);
            // A step that needs a known installation is shown as the package has it.
            return step.Length > 0
                ? step : InstallationSteps.Find(name, Installation.Package.Fit(fault.With("group", "GROUP")));
        }

        return name.StartsWith(SettingNames.Prefix, StringComparison.Ordinal)
            ? SettingNames.Find(name).Replace("__", @"\_\_") : name.ToUpperInvariant();
    }
}
