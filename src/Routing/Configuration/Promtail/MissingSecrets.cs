using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Warns about credentials that are empty, or that YAML reads as a tag or an anchor. Promtail starts with
/// them and sends no secret.</summary>
internal static class MissingSecrets
{
    /// <summary>Sections that are not checked, because their keys are user-defined names, and empty values are common
    /// there.</summary>
    private static readonly HashSet<string> Exempt = ["pipeline_stages", "labels", "external_labels"];

    /// <param name="parent">The key whose value <paramref name="node"/> is.</param>
    public static void Report(YamlNode node, string parent, DiagnosticBag diagnostics)
    {
        foreach (var item in (node as YamlList)?.Items ?? []) Report(item, parent, diagnostics);
        if (node is not YamlMap map) return;
        foreach (var (key, value) in map.Entries)
        {
            if (value is not YamlScalar scalar)
            {
                if (!Exempt.Contains(key.Text)) Report(value, key.Text, diagnostics);
            }
            else if (YamlSecrets.FindMistake(parent, key.Text, scalar.Gap, IsSet) is var (message, hint))
            {
                diagnostics.Warning(scalar.Place, message, hint);
            }
            else if (scalar.IsPlain && scalar.Text is ['“' or '‘', .., '”' or '’'])
            {
                diagnostics.Warning(scalar.Place, "the typographic quotes are part of this value", "use \" or '");
            }
        }

        bool IsSet(string name) => map.Entries.Any(
            entry => entry.Key.Text == name && entry.Value is not YamlScalar { Gap: not YamlGap.None });
    }
}
