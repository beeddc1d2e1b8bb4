using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>The result of converting a Promtail file.</summary>
/// <param name="AlloyText">The equivalent configuration in Alloy syntax, formatted.</param>
/// <param name="ListenAddress">The <c>host:port</c> on which Promtail served <c>/ready</c> and <c>/metrics</c>, or
/// <c>:port</c> if it listened on all addresses. It is "" if the server was disabled, and null if the file does not set
/// it. In Weir this is a command-line flag.</param>
/// <param name="PositionsFile">Where Promtail kept its positions.</param>
/// <param name="Masked">The Promtail file for display: without comments, and with its secrets masked.</param>
public sealed record PromtailConversion(
    string AlloyText, string? ListenAddress, string PositionsFile, string Masked)
{
    internal BlockOrigins Origins { get; init; } = BlockOrigins.None;

    /// <summary><c>server.http_path_prefix</c>; "" if there is none.</summary>
    internal string PathPrefix { get; init; } = "";

    /// <summary>Maps findings about the converted text to the fields of the Promtail file that they come
    /// from.</summary>
    public IReadOnlyList<Diagnostic> InFile(IEnumerable<Diagnostic> findings)
    {
        var located = new DiagnosticBag();
        located.AddRange(findings.Select(finding => Origins.Find(finding.Place) is { } place
            // Message is copied on purpose: reading it masks the secrets of the converted text, including expanded
            // variables.
            ? finding with { Place = place, Message = finding.Message, Hint = finding.PromtailHint ?? finding.Hint }
            : finding).Distinct().Where(finding => !IsAboutSuppliedSecret(finding)));
        return located.Sorted();
    }

    /// <summary>Whether a plain-text credential warning is about a value that came from a variable, and so is not in
    /// the Promtail file.</summary>
    private static bool IsAboutSuppliedSecret(Diagnostic finding) =>
        finding.Code == PlainSecretCheck.Code && !WrittenSecrets.IsInFile(finding.Place.Text.ToString());
}
