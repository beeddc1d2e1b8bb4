using Weir.Node.Platform.LocalService;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Settings;

/// <summary>Reports the lines of an environment file that systemd ignores. It shows no part of them.</summary>
internal static class EnvironmentFileCheck
{
    private const string Code = "environment-file";

    public static IEnumerable<Diagnostic> Examine(string path, string text)
    {
        // Findings get only the line breaks, because the file holds secrets.
        var lines = new SourceFile(path, new string('\n', text.AsSpan().Count('\n'))) { IsSecret = true };
        return UnitText.FindIgnoredLines(text)
            .Select(line => Describe(line, new SourcePlace(lines, line.Number - 1, 0)) with { Code = Code });
    }

    private static Diagnostic Describe(IgnoredLine line, SourcePlace place) => line.IsLogged
        ? new Diagnostic(
            DiagnosticSeverity.Error, place, "systemd ignores this line, and copies it to the journal with its value",
            "write NAME=value without \"export\", with only letters, digits and underscores in the name. If the "
            + "service has started with this line, change the secret in it, because it is now in your logs")
        : new Diagnostic(
            DiagnosticSeverity.Warning, place, "systemd ignores this line, because it has no equals sign",
            "write NAME=value on one line, or begin a comment with #");
}
