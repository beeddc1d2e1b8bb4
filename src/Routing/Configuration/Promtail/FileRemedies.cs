using System.Text.RegularExpressions;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Says in the words of Promtail's file what checks say in those of the configuration language.</summary>
internal static partial class FileRemedies
{
    private static readonly (string Language, string File)[] Words =
    [
        (", or limit it with cardinality_guard in loki.write", ""),
        ("basic_auth { password = sys.env(\"NAME\") }", "basic_auth: {username: …, password_file: …}"),
        ("sys.env(\"NAME\")", "${NAME} with --config.expand-env"),
    ];

    public static string? Translate(string? remedy)
    {
        if (remedy is null) return null;
        foreach (var (language, file) in Words) remedy = remedy.Replace(language, file, StringComparison.Ordinal);
        return Stage().Replace(remedy, "$1: {$2: $3}");
    }

    [GeneratedRegex("""stage\.(\w+) \{ values = \{(\w+) = "([^"]*)"\} \}""", RegexOptions.CultureInvariant)]
    private static partial Regex Stage();
}
