using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Reads one map of a Promtail file. <see cref="Finish"/> reports the fields that were never read.</summary>
/// <param name="name">The section's name in error messages.</param>
/// <param name="place">The location of the key that introduces the section.</param>
/// <param name="diagnostics">Receives the errors.</param>
/// <param name="isLoose">Whether Promtail ignores unknown fields and the case of names here, as in stages.</param>
internal sealed partial class Section(
    YamlMap map, string name, SourcePlace place, DiagnosticBag diagnostics, bool isLoose = false)
{
    // Error messages name the sections of a job without this prefix.
    private const string Job = "scrape_configs";

    /// <summary>The code of diagnostics about unconverted settings, which the result's header also lists.</summary>
    public const string LeftOut = "left-out";

    private readonly List<string> _known = [];

    private string Title => name.Length == 0 ? "the file" : name;

    public SourcePlace Place => place;

    public YamlMap Map => map;

    public DiagnosticBag Diagnostics => diagnostics;

    private StringComparison Comparison => isLoose ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;

    /// <summary>Returns a fresh copy of the section without the given fields.</summary>
    public Section Without(IReadOnlyCollection<YamlEntry> fields) =>
        new(map with { Entries = [.. map.Entries.Except(fields)] }, name, place, diagnostics, isLoose);

    /// <summary>Marks a field as known, and returns it. Null if it is absent or has no value.</summary>
    public YamlEntry? Find(string field)
    {
        _known.Add(field);
        foreach (var entry in map.Entries)
            if (string.Equals(entry.Key.Text, field, Comparison))
                return entry.Value is YamlScalar { IsNull: true } ? null : entry;
        return null;
    }

    /// <summary>Returns a field's text. Null if it is absent, or is a list or map, which is reported.</summary>
    public string? Text(string field) => Find(field) is { } entry ? TextOf(entry.Value, field) : null;

    /// <summary>Returns a field's text, and reports an error if it is absent or empty.</summary>
    public string? RequiredText(string field)
    {
        var text = Text(field);
        if (string.IsNullOrEmpty(text)) Missing(field);
        return text;
    }

    public bool? Flag(string field)
    {
        if (Find(field) is not { } entry || TextOf(entry.Value, field) is not { } text) return null;
        var flag = ScalarReader.Flag(text);
        if (flag is null) diagnostics.Error(entry.Value.Place, $"invalid {PathOf(field)}: expected true or false");
        return flag;
    }

    /// <summary>Returns a field's normalised value. Null if it is absent, or is invalid and has been
    /// reported.</summary>
    public string? Canonical(Field field)
    {
        if (Find(field.Name) is not { } entry || TextOf(entry.Value, field.Name) is not { } text) return null;
        WarnOfBareDuration(field, entry.Value, text);
        if (ScalarReader.TryRead(field, text, out _, out var canonical, out var problem)) return canonical;
        diagnostics.Error(entry.Value.Place, $"invalid {PathOf(field.Name)}: {problem}");
        return null;
    }

    /// <summary>Returns a nested section with the same strictness. Null if the field is absent or not a map.</summary>
    public Section? Sub(string field) => Find(field) is { } entry ? Sub(entry.Value, field, entry.Key.Place) : null;

    /// <summary>Returns a section for each map in a list field.</summary>
    public IReadOnlyList<Section> Subs(string field)
    {
        if (Find(field) is not { } entry) return [];
        if (entry.Value is YamlList list)
            return [.. list.Items.Select(item => Sub(item, field, item.Place)).OfType<Section>()];
        diagnostics.Error(entry.Value.Place, $"{PathOf(field)} is not a list", "put a - before each of its elements");
        return [];
    }

    /// <summary>Returns the elements of a list field, of any type.</summary>
    public IReadOnlyList<YamlNode> Items(string field)
    {
        if (Find(field) is not { } entry) return [];
        if (entry.Value is YamlList list) return list.Items;
        diagnostics.Error(entry.Value.Place, $"{PathOf(field)} is not a list", "put a - before each of its elements");
        return [];
    }

    /// <summary>Reports every field that was never read as unknown.</summary>
    public void Finish()
    {
        foreach (var entry in map.Entries)
        {
            if (_known.Exists(field => string.Equals(field, entry.Key.Text, Comparison))) continue;
            if (diagnostics.Items.Count > PromtailConverter.DiagnosticsMax) return; // no more would be shown
            // If the key begins with a known field, hide the rest: it is a value, perhaps a password.
            var key = entry.Key.Text.Split(':', ' ') is [var first, _, ..] && _known.Contains(first)
                ? $"{first}…" : entry.Key.Text;
            var hint = key != entry.Key.Text ? "put a colon and a space before the value"
                : key == "time_sharding" ? TimeShardingComment.Hint : Suggestion.DidYouMean(key, _known);
            if (isLoose)
                diagnostics.Warning(entry.Key.Place,
                    $"stage {name} has no field \"{key}\"; Promtail ignores it", hint ?? "remove it");
            else
                diagnostics.Error(entry.Key.Place, $"unknown field \"{key}\" in {Title}",
                    hint ?? "valid fields: " + string.Join(", ", _known.Distinct().Order(StringComparer.Ordinal)),
                    LeftOut);
        }
    }

    public void Missing(string field) =>
        diagnostics.Error(place, $"{Title} needs the field \"{field}\"", $"add {field}: …");

    private void WarnOfBareDuration(Field field, YamlNode value, string text)
    {
        if (ScalarReader.IsBareDuration(field.Kind, text))
            diagnostics.Warning(value.Place, $"{PathOf(field.Name)} has no unit and is interpreted as seconds",
                $"write {ScalarReader.Integer(text)}s");
    }

    private string PathOf(string field) => name.Length == 0 || name == Job ? field : $"{name}.{field}";

    /// <summary>Returns a scalar's text. For a list or map, reports an error and returns null.</summary>
    private string? TextOf(YamlNode node, string field)
    {
        if (node is YamlScalar scalar) return scalar.Text;
        diagnostics.Error(node.Place, $"invalid {PathOf(field)}: expected a string, found a "
            + (node is YamlList ? "list" : "map"));
        return null;
    }

    private Section? Sub(YamlNode node, string field, SourcePlace start)
    {
        if (node is YamlMap sub) return new Section(sub, PathOf(field), start, diagnostics, isLoose);
        if (node is YamlScalar { IsNull: true })
            return new Section(new YamlMap(start, []), PathOf(field), start, diagnostics, isLoose);
        diagnostics.Error(node.Place, $"invalid {PathOf(field)}: expected a map, found a "
            + (node is YamlList ? "list" : "string"));
        return null;
    }
}
