using System.Text.RegularExpressions;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Distinguishes a credential that is written in a Promtail file from one that a variable supplies.</summary>
internal static partial class WrittenSecrets
{
    // Stands for the value of a variable. YAML does not allow this character.
    private const char Supplied = '\0';

    /// <param name="written">A value with a credential, before its variables are expanded.</param>
    public static bool IsInFile(string written)
    {
        // The default of a variable is in the file too.
        var text = Variable().Replace(written, variable =>
            variable.Groups["default"] is { Success: true } fallback ? fallback.Value : Supplied.ToString());
        return text.Contains("://", StringComparison.Ordinal)
            ? UrlPassword().IsMatch(text)
            : !text.Contains(Supplied, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"\$\{\w+(?::?[-=](?<default>[^${}]+)\}|[^}]*\})")]
    private static partial Regex Variable();

    [GeneratedRegex(@"://[^/:]*:[^/\x00]+@")]
    private static partial Regex UrlPassword();
}
