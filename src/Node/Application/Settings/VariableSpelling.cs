using System.Text.RegularExpressions;
using Weir.Node.OperatingSystem;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Application.Settings;

/// <summary>Distinguishes a misspelt Weir variable from a variable of the user or of the platform.</summary>
internal static partial class VariableSpelling
{
    private const int TyposMax = 2;

    /// <summary>A variable whose name continues with one of these after <c>WEIR_</c> is assumed to be meant for
    /// Weir.</summary>
    private static readonly string[] Families = ["LOKI_", "NOTIF", "CLUSTER_", "TOKEN_", "OPT"];

    // The known variable names without WEIR_, because that prefix would make all short names look similar.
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
        // CLUSTER_NODE_NAME means NODE_NAME
        Array.Find(Known, known => name == $"{family}_{known}" && known.Contains('_'))
        ?? Known.Where(known => known.StartsWith(family, StringComparison.Ordinal))
            .OrderBy(known => Suggestion.Distance(name, known))
            .ThenByDescending(known => known.AsSpan().CommonPrefixLength(name)).First();

    // Matches the variables that the kubelet sets for each Service, such as NAME_SERVICE_HOST. For a Service
    // named weir-loki, they look like Weir's own.
    [GeneratedRegex(
        @"^\w+_(SERVICE_(HOST|PORT\w*)=|PORT=(tcp|udp|sctp)://|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?=)")]
    private static partial Regex ServiceLink();

    [GeneratedRegex("^WEIR(_[A-Z]{1,13}){1,4}$")]
    private static partial Regex PlainName();
}
