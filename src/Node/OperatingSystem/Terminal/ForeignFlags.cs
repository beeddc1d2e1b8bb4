namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Handles the habits of Promtail and Alloy command lines: long flags with one dash, and flags that Weir lacks
/// but can suggest an alternative for.</summary>
internal static class ForeignFlags
{
    /// <summary>Alloy's flag for passing flags to the program whose configuration it converts.</summary>
    public const string ExtraArguments = "--config.extra-args";

    /// <summary>The same flag of Alloy's <c>convert</c> command.</summary>
    public const string ConvertExtraArguments = "--extra-args";

    public const string ConvertExtraAlias = "-e";

    /// <summary>Alloy's flags whose default is empty, as a unit passes them if its variable is not set.</summary>
    private static readonly string[] EmptyFlags =
    [
        $"{ExtraArguments}=", $"{ConvertExtraArguments}=", "--cluster.name=", "--cluster.node-name=",
        "--cluster.advertise-address=", "--cluster.join-addresses=", "--cluster.discover-peers=",
        "--cluster.tls-ca-path=", "--cluster.tls-cert-path=", "--cluster.tls-key-path=", "--cluster.tls-server-name=",
    ];

    /// <summary>The advice for unsupported flags, by name prefix. The first match is used.</summary>
    private static readonly (string Prefix, string Remedy)[] Remedies =
    [
        ("server.", "use --server.http.listen-addr for the address, and the `http` block for TLS and credentials"),
        ("check-syntax", "`weir validate FILE` checks a file without running it"),
        ("inspect", "`weir run --dry-run FILE` prints what would be pushed, and X-ray in the web UI shows each stage"),
        ("client.", "set it under `clients` in the Promtail configuration, or in the `endpoint` of `loki.write`"),
    ];

    /// <summary>Rewrites <c>-name</c> to <c>--name</c> for known options, because Go programs accept both. Removes
    /// Alloy's flags with an empty value, for which the parser would take the next argument.</summary>
    /// <param name="arguments">The arguments as the user gave them.</param>
    /// <param name="known">Names of options, with their dashes.</param>
    public static IReadOnlyList<string> Normalize(IReadOnlyList<string> arguments, IReadOnlySet<string> known)
    {
        var options = arguments.TakeWhile(text => text != "--").Count();
        var flags = arguments.Take(options)
            .Select(text => IsShort(text.Split('=')[0]) ? $"-{text}" : text)
            .Where(text => !EmptyFlags.Contains(text));
        return [.. flags, .. arguments.Skip(options)];

        bool IsShort(string name) => name.Length > 2 && name[0] == '-' && name[1] != '-'
            && !known.Contains(name) && known.Contains($"-{name}");
    }

    /// <summary>Whether the value of an option is itself written as flags.</summary>
    public static bool TakesFlags(string option) =>
        option is ExtraArguments or ConvertExtraArguments or ConvertExtraAlias;

    /// <param name="extra">The value of <see cref="ExtraArguments"/>.</param>
    public static bool ExpandsEnvironment(string? extra) =>
        extra?.Contains("config.expand-env", StringComparison.Ordinal) == true;

    /// <returns>The advice for an unsupported flag of <c>weir run</c>, or null if there is none.</returns>
    public static string? RemedyFor(string command, string option)
    {
        if (command != "run") return null;
        var name = option.TrimStart('-');
        foreach (var (prefix, remedy) in Remedies)
            if (name.StartsWith(prefix, StringComparison.Ordinal)) return $"Weir does not support {option}: {remedy}";
        return null;
    }
}
