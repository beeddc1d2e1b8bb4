using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Application.Settings;

/// <summary>Reports the mistakes in a systemd environment file. The findings never quote a line, because it may contain
/// a secret.</summary>
internal static class EnvironmentFileCheck
{
    public const string UnusedCode = "unused-variable";

    private const string Code = "environment-file";

    /// <summary>The placeholder location of a finding about a variable, which has no line number.</summary>
    public static SourcePlace Place { get; } = new(new SourceFile("environment", "") { IsSecret = true }, 0, 0);

    public static IEnumerable<Diagnostic> Examine(string path, string text)
    {
        // Give the findings a blank copy of the file with the same line numbers, because the file holds secrets.
        var lines = new SourceFile(path, new string('\n', text.AsSpan().Count('\n'))) { IsSecret = true };
        return UnitText.FindSuspectLines(text)
            .Select(line => Describe(line, new SourcePlace(lines, line.Number - 1, 0)) with { Code = Code });
    }

    public static Diagnostic Describe(IdleSetting setting) =>
        new(DiagnosticSeverity.Warning, Place, setting.Cause, setting.Remedy) { Code = UnusedCode };

    private static Diagnostic Describe(SuspectLine line, SourcePlace place) => line.Mistake switch
    {
        LineMistake.InvalidName => new Diagnostic(
            DiagnosticSeverity.Error, place, "systemd ignores this line, and copies it to the journal with its value",
            "write NAME=value without \"export\", with only letters, digits and underscores in the name. If the "
            + "service has started with this line, change the secret in it, because it is now in your logs"),
        LineMistake.UnclosedQuote => new Diagnostic(
            DiagnosticSeverity.Error, place, "a quote is not closed, so the following lines become part of this value",
            "close the quote at the end of the value"),
        LineMistake.CommentInValue => new Diagnostic(
            DiagnosticSeverity.Warning, place, "the # and the text after it are part of the value",
            "move the comment to a line of its own, or put the whole value in quotes"),
        LineMistake.RepeatedName => new Diagnostic(
            DiagnosticSeverity.Warning, place, "this line replaces the value of an earlier line with the same name",
            "combine the two lines, or remove one"),
        _ => new Diagnostic(
            DiagnosticSeverity.Warning, place, "systemd ignores this line, because it has no equals sign",
            "write NAME=value on one line, or begin a comment with #"),
    };
}
