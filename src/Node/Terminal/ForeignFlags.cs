namespace Weir.Node.Terminal;

/// <summary>What command lines of Promtail and Alloy carry over: flags written with one dash, and flags that Weir does
/// not have but knows the remedy for.</summary>
internal static class ForeignFlags
{
    /// <summary>Alloy's, for flags of the program whose file it converts.</summary>
    public const string ExtraArguments = "--config.extra-args";

    /// <summary>By the beginning of the name, the longest first.</summary>
    private static readonly (string Prefix, string Remedy)[] Remedies =
    [
        ("server.", "use --server.http.listen-addr for the address, and the `http` block for TLS and credentials"),
        ("check-syntax", "`weir validate FILE` checks a file without running it"),
        ("inspect", "X-ray in the web UI shows each stage, and `weir run --dry-run FILE` prints what would be pushed"),
        ("client.", "set it under `clients` in the Promtail configuration, or in the `endpoint` of `loki.write`"),
    ];

    /// <summary>Programs in Go take <c>-name</c> for <c>--name</c>.</summary>
    /// <param name="arguments">As given.</param>
    /// <param name="known">Names of options, with their dashes.</param>
    public static IReadOnlyList<string> WithTwoDashes(IReadOnlyList<string> arguments, IReadOnlySet<string> known)
    {
        var options = arguments.TakeWhile(text => text != "--").Count();
        return [.. arguments.Select((text, i) => i < options && IsShort(text.Split('=')[0]) ? $"-{text}" : text)];
        bool IsShort(string name) => name.Length > 2 && name[0] == '-' && name[1] != '-'
            && !known.Contains(name) && known.Contains($"-{name}");
    }

    /// <summary>Whether the value of an option is itself written as flags.</summary>
    public static bool TakesFlags(string option) => option == ExtraArguments;

    /// <returns>Null for a flag that neither Promtail nor Alloy has.</returns>
    public static string? RemedyFor(string command, string option)
    {
        if (command != "run") return null;
        var name = option.TrimStart('-');
        foreach (var (prefix, remedy) in Remedies)
            if (name.StartsWith(prefix, StringComparison.Ordinal)) return $"Weir does not support {option}: {remedy}";
        return null;
    }
}
