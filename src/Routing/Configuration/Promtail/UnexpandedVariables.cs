using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Finds <c>${NAME}</c> in a file whose variables are not expanded: most likely a flag was
/// forgotten.</summary>
internal static partial class UnexpandedVariables
{
    private const string Hint =
        "Promtail expands variables with -config.expand-env=true, Weir with --config.expand-env";

    // Sections that are not checked, because $ has its own meaning in their regular expressions and templates.
    private static readonly HashSet<string> Exempt = ["relabel_configs", "pipeline_stages"];

    /// <returns>The location of a client's URL that contains a variable; null if there is none.</returns>
    public static SourcePlace? InAddress(YamlMap root) => root.Entries
        .Where(entry => entry.Key.Text is "client" or "clients")
        .SelectMany(entry => entry.Value is YamlList list ? list.Items : [entry.Value])
        .OfType<YamlMap>()
        .SelectMany(client => client.Entries)
        .Where(field => field.Key.Text == "url" && field.Value is YamlScalar url && Variable().IsMatch(url.Text))
        .Select(field => (SourcePlace?)field.Value.Place).FirstOrDefault();

    public static void Report(YamlNode node, DiagnosticBag diagnostics)
    {
        switch (node)
        {
            case YamlScalar scalar when Variable().Match(scalar.Text) is { Success: true } found:
                diagnostics.Warning(scalar.Place, $"{found.Value}}} is not expanded and is used literally", Hint);
                break;
            case YamlList list:
                foreach (var item in list.Items) Report(item, diagnostics);
                break;
            case YamlMap map:
                foreach (var entry in map.Entries)
                    if (!Exempt.Contains(entry.Key.Text)) Report(entry.Value, diagnostics);
                break;
        }
    }

    [GeneratedRegex(@"\$\{[A-Za-z_][A-Za-z0-9_]*", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex Variable();
}
