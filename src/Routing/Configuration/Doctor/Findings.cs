using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Collects the findings of the checks. Findings about text that the operator did not write are left
/// out.</summary>
internal sealed class Findings(IReadOnlySet<SourceFile> written, DiagnosticBag diagnostics)
{
    private readonly HashSet<(SourcePlace, string)> _told = [];

    /// <param name="code">A stable identifier of the kind of mistake.</param>
    /// <param name="place">The offending characters.</param>
    /// <param name="cause">What is wrong.</param>
    /// <param name="remedy">What to do about it.</param>
    /// <param name="promtailRemedy">The remedy for a Promtail file, if <paramref name="remedy"/> uses Alloy
    /// syntax.</param>
    public void Add(string code, SourcePlace place, string cause, string remedy, string? promtailRemedy = null)
    {
        // A mistake in a declaration is found once for each use, but is reported only once.
        if (!written.Contains(place.Source) || !_told.Add((place, cause))) return;
        diagnostics.Add(new Diagnostic(DiagnosticSeverity.Warning, place, cause, remedy)
        {
            Code = code, PromtailHint = promtailRemedy,
        });
    }
}
