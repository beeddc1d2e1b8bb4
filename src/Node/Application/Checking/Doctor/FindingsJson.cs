using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Application.Checking.Doctor;

internal sealed record ValidationAnswer(
    bool Valid, int Components, int Errors, int Warnings, IReadOnlyList<FindingAnswer> Findings);

/// <summary>Renders the output of <c>weir validate --format=json</c>. See docs/reference/config-doctor.md.</summary>
internal static class FindingsJson
{
    public static string Render(ReadConfiguration read) => JsonText.Write(new ValidationAnswer(
        read.Plans is not null, read.Plans?.Count ?? 0,
        read.Findings.Count(finding => finding.Severity == DiagnosticSeverity.Error),
        read.Findings.Count(finding => finding.Severity == DiagnosticSeverity.Warning),
        [.. read.Findings.Select(FindingAnswer.Of)]));
}
