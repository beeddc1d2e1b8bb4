using System.Text.RegularExpressions;
using Weir.Node.Platform;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Settings;

/// <summary>Distinguishes a misspelt Weir variable from a variable of the user or of the platform.</summary>
internal static partial class VariableSpelling
{
    private const int TyposMax = 2;

    /// <summary>Any name that continues like this after the prefix is meant for Weir.</summary>
    private static readonly string[] Families = ["LOKI_", "NOTIF", "CLUSTER_", "TOKEN_", "OPT"];

    // The prefix is left out, because it would make all short names similar.
    private static readonly string[] Known =
        [.. WeirVariables.All.Select(variable => variable.Name[WeirVariables.Prefix.Length..])];

    /// <param name="name">A name that begins with <c>WEIR_</c>, in upper or lower case.</param>
    /// <returns>The variable that it resembles; null if there is none.</returns>
    public static string? FindMeant(string name, string value)
    {
        if (ServiceLink().IsMatch($"{name}={value}")) return null;
        var rest = name[WeirVariables.Prefix.Length..].ToUpperInvariant();
        var family = Array.Find(Families, prefix => rest.StartsWith(prefix, StringComparison.Ordinal));
        if (family == "LOKI_" && IsUrl(value)) return WeirVariables.LokiUrl;

        var meant = family is null ? Suggestion.Closest(rest, Known) : FindInFamily(rest, family.TrimEnd('_'));
        return meant is null ? null : WeirVariables.Prefix + meant;
    }

    public static bool IsUrl(string value) => value.Contains("://", StringComparison.Ordinal);

    /// <summary>Whether a name can be shown without leaking a secret. If an assignment lacks its equals sign, the name
    /// includes the start of the value.</summary>
    public static bool IsSafeToShow(string name, string meant) =>
        Suggestion.Distance(name, meant) <= TyposMax || PlainName().IsMatch(name);

    private static string? FindInFamily(string name, string family) =>
        Array.Find(Known, known => name == $"{family}_{known}" && known.Contains('_')) // CLUSTER_NODE_NAME
        ?? Known.Where(known => known.StartsWith(family, StringComparison.Ordinal))
            .OrderBy(known => Suggestion.Distance(name, known))
            .ThenByDescending(known => known.AsSpan().CommonPrefixLength(name)).First();

    // The kubelet adds these for each Service of the namespace, such as one that is named weir-loki.
    [GeneratedRegex(
        @"^\w+_(SERVICE_(HOST|PORT\w*)=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)")]
    private static partial Regex ServiceLink();

    [GeneratedRegex("^WEIR(_[A-Z]{1,13}){1,4}$")]
    private static partial Regex PlainName();
}
