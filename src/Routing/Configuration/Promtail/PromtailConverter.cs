using System.Diagnostics;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Formatting;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Converts a Promtail file to Alloy syntax, and is as strict as Promtail. An error means that the file is
/// invalid, or that the conversion would change what is collected or where it is sent. A warning means that a minor
/// setting has no equivalent.</summary>
public static class PromtailConverter
{
    /// <summary>The maximum number of diagnostics for a file. Nobody reads more at once.</summary>
    public const int DiagnosticsMax = 200;

    /// <summary>Converts a file.</summary>
    /// <param name="file">The file as its operator wrote it; places in diagnostics refer to it.</param>
    /// <param name="environment">Reads a variable; null when it is not set.</param>
    /// <param name="expands">Whether variables are expanded, as with <c>-config.expand-env</c>. If false, <c>${…}</c>
    /// is left alone, unless a client's URL contains it, which shows that the file is meant for that flag.</param>
    /// <param name="diagnostics">Receives errors and warnings. After an error the result is not equivalent to the file,
    /// so reject it unless the operator overrides that.</param>
    /// <param name="flags">Promtail's command-line flags, which supplement the file.</param>
    /// <returns>Null when the file cannot be read at all.</returns>
    public static PromtailConversion? Convert(
        SourceFile file, Func<string, string?> environment, bool expands, DiagnosticBag diagnostics,
        PromtailFlags? flags = null)
    {
        var found = new DiagnosticBag();
        var conversion = ConvertInto(
            file, environment, expands || IsMeantToBeExpanded(file, found), flags ?? PromtailFlags.None, found);
        // An anchored value is read once per alias, so remove duplicates. Errors come first, so that the limit cuts
        // warnings instead.
        diagnostics.AddRange(found.Items.Distinct().OrderByDescending(item => item.Severity).Take(DiagnosticsMax));
        return conversion;
    }

    private static bool IsMeantToBeExpanded(SourceFile file, DiagnosticBag found)
    {
        if (PromtailYaml.Read(ExpandedText.Unchanged(file), new DiagnosticBag()) is not YamlMap root
            || UnexpandedVariables.InAddress(root) is not { } place) return false;
        found.Warning(place, "an address contains variables, so all ${…} in the file are expanded",
            "to make this explicit, pass --config.expand-env (-config.expand-env=true in Promtail)");
        return true;
    }

    private static PromtailConversion? ConvertInto(
        SourceFile file, Func<string, string?> environment, bool expands, PromtailFlags flags, DiagnosticBag found)
    {
        var text = expands ? EnvironmentExpansion.Expand(file, environment, found) : ExpandedText.Unchanged(file);
        if (text is null || PromtailYaml.Read(text, found) is not { } root) return null;
        var written = expands ? PromtailYaml.Read(ExpandedText.Unchanged(file), new DiagnosticBag()) ?? root : root;
        if (root is YamlScalar { IsNull: true }) root = new YamlMap(root.Place, []);
        if (root is not YamlMap map)
        {
            found.Error(root.Place, "this is not a Promtail configuration: it has no fields",
                "a Promtail configuration begins with server: or clients:");
            return null;
        }

        if (map.Entries.Count > 0 && !map.Entries.Any(entry => FileConverter.Fields.Contains(entry.Key.Text)))
        {
            found.Error(map.Entries[0].Key.Place, "this is not a Promtail configuration: it has no known fields",
                "use the file with server: or clients:, not a Docker Compose or Helm file that refers to or embeds it");
            return null;
        }

        if (!expands) UnexpandedVariables.Report(map, found);
        MissingSecrets.Report(map, "", found);
        var section = new Section(flags.ApplyTo(map), "", map.Place, found);
        var converter = new FileConverter(section, file, found);
        var (alloy, address, positions) = converter.Convert();
        var source = new SourceFile(file.Name + " (converted)", alloy);
        var formatting = new DiagnosticBag();
        var formatted = Formatter.Format(source, formatting);
        Debug.Assert(formatted is not null, formatting.HasErrors ? formatting.Items[0].ToString() : "");
        alloy = formatted ?? alloy;
        return new PromtailConversion(alloy, address, positions, MaskedFile.Compose(written))
        {
            Origins = new BlockOrigins(converter.Blocks, new SourceFile(source.Name, alloy)),
            PathPrefix = converter.PathPrefix,
        };
    }
}
