using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary>An error or warning about a configuration, in the JSON form of docs/reference/config-doctor.md.</summary>
internal sealed record FindingAnswer(
    string File, int Line, int Column, int Length, string Severity, string? Code, string Cause, string? Remedy)
{
    public static FindingAnswer Of(Diagnostic finding) => new(
        finding.Place.File, finding.Place.Line, finding.Place.Column, finding.Place.Length,
        finding.Severity == DiagnosticSeverity.Error ? "error" : "warning", finding.Code, finding.Message,
        finding.Hint);
}
