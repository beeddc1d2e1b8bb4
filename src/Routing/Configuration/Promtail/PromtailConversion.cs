using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>What became of a Promtail file.</summary>
/// <param name="AlloyText">The same in the configuration language, formatted.</param>
/// <param name="ListenAddress"><c>host:port</c> on which Promtail served <c>/ready</c> and <c>/metrics</c>, without
/// the host for every address; "" when it served none, null when the file does not say. The configuration language has
/// no place for it, the command line does.</param>
/// <param name="PositionsFile">Where Promtail kept its positions.</param>
/// <param name="Masked">The file as it was written, without passwords and the like.</param>
public sealed record PromtailConversion(
    string AlloyText, string? ListenAddress, string PositionsFile, string Masked)
{
    internal BlockOrigins Origins { get; init; } = BlockOrigins.None;

    /// <summary><c>server.http_path_prefix</c>; "" if there is none.</summary>
    internal string PathPrefix { get; init; } = "";

    /// <summary>Findings about the converted text as findings about the fields of the file that it was made of.
    /// </summary>
    public IReadOnlyList<Diagnostic> InFile(IEnumerable<Diagnostic> findings)
    {
        var located = new DiagnosticBag();
        located.AddRange(findings.Select(finding => Origins.Find(finding.Place) is { } place
            // Copying the message redacts it by the converted text, which has the values of variables.
            ? finding with { Place = place, Message = finding.Message, Hint = finding.PromtailHint ?? finding.Hint }
            : finding).Distinct().Where(finding => !IsAboutSuppliedSecret(finding)));
        return located.Sorted();
    }

    /// <summary>The converted text has the values of variables, so it shows more credentials than the file.</summary>
    private static bool IsAboutSuppliedSecret(Diagnostic finding) =>
        finding.Code == PlainSecretCheck.Code && !WrittenSecrets.IsInFile(finding.Place.Text.ToString());
}
