using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Converts pipeline stages.</summary>
internal static class StageConverter
{
    private const string Match = "match";
    private const string Metrics = "metrics";
    private const string Labels = "labels";
    private const string StaticLabels = "static_labels";
    private const string Metadata = "structured_metadata";
    private const string FormerMetadata = "non_indexed_labels";

    // These stages need no fields, and are often written without a body.
    private static readonly HashSet<string> Bodiless =
        ["docker", "cri", "decolorize", "eventlogmessage", "pack", "sampling"];

    private static readonly string[] TenantFields = ["label", "source", "value"];
    private static readonly string[] DropConditions = ["source", "expression", "older_than", "longer_than"];
    private static readonly string?[] EmptyValues = [Literal.Text(""), Literal.Text("0s"), Literal.Text("0B")];

    private static readonly IReadOnlyList<string> Names =
    [
        .. StageFields.All.Keys, Match, Metrics, Labels, StaticLabels, Metadata, FormerMetadata, "labeldrop",
        "labelallow",
    ];

    private static readonly IReadOnlyList<Field> MatchFields =
    [
        new("selector", FieldKind.Text) { IsRequired = true }, new("pipeline_name", FieldKind.Text),
        new("action", FieldKind.Text) { Default = "keep" },
        new("drop_counter_reason", FieldKind.Text) { Default = "match_stage" },
    ];

    /// <summary>Adds the blocks of a list of stages.</summary>
    /// <param name="stages">The elements of <c>pipeline_stages</c> or <c>match.stages</c>.</param>
    /// <param name="parent">The <c>loki.process</c> or <c>stage.match</c>.</param>
    /// <param name="diagnostics">Receives the errors.</param>
    public static void Convert(IReadOnlyList<YamlNode> stages, AlloyBlock parent, DiagnosticBag diagnostics)
    {
        foreach (var stage in stages) Convert(stage, parent, diagnostics);
    }

    private static void Convert(YamlNode stage, AlloyBlock parent, DiagnosticBag diagnostics)
    {
        switch (stage)
        {
            case YamlMap { Entries: [var only] }:
                Convert(only.Key, only.Value, parent, diagnostics);
                break;
            case YamlMap { Entries: [] }:
                diagnostics.Warning(stage.Place, "this stage is empty", "specify a stage, or remove it");
                break;
            case YamlScalar { IsNull: true }:
                diagnostics.Error(stage.Place, "this stage is empty", "specify a stage, or remove the -");
                break;
            case YamlMap several:
                diagnostics.Error(several.Entries[1].Key.Place,
                    $"\"{several.Entries[1].Key.Text}\" is in the same list element "
                    + $"as stage \"{several.Entries[0].Key.Text}\"",
                    "start each stage with its own -, and indent its fields");
                break;
            case YamlScalar name:
                diagnostics.Error(name.Place, $"\"{name.Text}\" is not a stage: a stage ends with a colon",
                    Names.Contains(name.Text) ? $"write \"- {name.Text}: {{}}\"" : null);
                break;
            default:
                diagnostics.Error(stage.Place, "expected a stage name with fields, found a list");
                break;
        }
    }

    private static void Convert(YamlScalar key, YamlNode body, AlloyBlock parent, DiagnosticBag diagnostics)
    {
        var name = key.Text;
        if (!Names.Contains(name))
        {
            diagnostics.Error(key.Place, $"there is no stage \"{name}\" in Promtail",
                Suggestion.DidYouMean(name, Names) ?? "valid stages: " + string.Join(", ", Names.Order()));
            return;
        }
        if (name is "labeldrop" or "labelallow")
        {
            ConvertLabelChoice(name, key, body, parent, diagnostics);
            return;
        }
        if (body is YamlScalar { IsNull: true })
        {
            if (!Bodiless.Contains(name))
            {
                diagnostics.Error(key.Place, $"stage \"{name}\" has no fields",
                    "indent its fields by two more spaces than its name");
                return;
            }
            body = new YamlMap(key.Place, []);
        }
        if (body is not YamlMap && name is "docker" or "decolorize")
        {
            diagnostics.Warning(body.Place, $"stage {name} takes no value; Promtail ignores it", $"write {name}: {{}}");
            body = new YamlMap(key.Place, []);
        }
        if (body is not YamlMap map)
        {
            diagnostics.Error(body.Place, $"stage \"{name}\" expects a map of fields");
            return;
        }
        var section = new Section(map, name, key.Place, diagnostics, isLoose: true);
        switch (name)
        {
            case Match: ConvertMatch(section, parent); break;
            case Metrics: MetricConverter.Convert(section, parent.Add("stage.metrics")); break;
            case Labels: ConvertNames(section, parent.Add("stage.labels")); break;
            case Metadata or FormerMetadata: ConvertMetadata(section, parent.Add("stage.structured_metadata")); break;
            case StaticLabels: ConvertStaticLabels(section, parent.Add("stage.static_labels")); break;
            default: ConvertByFields(name, section, parent); break;
        }
    }

    private static void ConvertByFields(string name, Section section, AlloyBlock parent)
    {
        var (target, fields) = StageFields.All[name];
        var block = new AlloyBlock("stage." + target);
        section.CopyAll(fields, block);
        // Promtail's stage sets labels by itself, and Alloy's does not.
        if (name == "geoip" && !block.Has("set_labels")) block.Set("set_labels", Literal.Text("auto"));
        if (name == "docker") block.Set("parse_any_json", "true");
        if (name == "tenant" && TenantFields.Count(field => section.Text(field) is { Length: > 0 }) != 1)
            section.Diagnostics.Error(section.Place, "tenant needs exactly one of label, source and value");
        if (name == "drop") ConvertEmptyConditions(section, block);

        if (FindIdleCause(name, section, block) is not var (cause, hint)) parent.Add(block);
        else
        {
            section.Diagnostics.Warning(
                section.Place, $"stage {name} does nothing, as in Promtail: {cause}", hint, Section.LeftOut);
        }
    }

    /// <summary>Converts empty or zero conditions, which Promtail applies and Alloy treats as unset.</summary>
    private static void ConvertEmptyConditions(Section drop, AlloyBlock block)
    {
        if (block.Has("value") && block.Has("expression"))
            drop.Diagnostics.Error(drop.Place, "drop has both a value and an expression", "remove one of them");
        else if (drop.Text("value") == "" && block.Has("source")) block.Set("expression", Literal.Text("^$"));

        var given = DropConditions.Where(block.Has).ToList();
        if (given.Count == 0 || !given.TrueForAll(condition => EmptyValues.Contains(block.Get(condition)))) return;
        if (HasEmptySource(drop)) return;
        drop.Diagnostics.Warning(drop.Place, $"drop.{given[0]} is empty or 0, so every line is dropped, as in Promtail",
            "give it a value, or remove the stage");
        block.Set("expression", Literal.Text(block.Has("longer_than") ? "(?s)." : "^"));
    }

    private static bool HasEmptySource(Section drop) => drop.Find("source")?.Value is YamlScalar { Text: "" };

    /// <summary>Finds mistakes that make a stage do nothing in Promtail: it fails on each line, and passes the line on
    /// unchanged.</summary>
    private static (string Cause, string Hint)? FindIdleCause(string name, Section section, AlloyBlock block)
    {
        switch (name)
        {
            case "drop" when HasEmptySource(section) && DropConditions.Count(block.Has) == 1:
                return ("its source is empty", "specify an extracted value, or remove the stage");
            case "geoip" when section.Find("source") is null:
                return ("it has no source", "specify the extracted value with the address");
            case "geoip" when section.Text("db_type") is not (null or "" or "city" or "asn" or "country"):
                return ("its db_type is unknown", "use city or asn");
            case "replace" when GoTemplate.FindMistake(section.Text("replace") ?? "") is { } mistake:
                return (mistake, "correct the template; until then, the matching text is sent unchanged");
            default:
                return null;
        }
    }

    private static void ConvertNames(Section section, AlloyBlock block)
    {
        block.Origin = section;
        var sources = section.OwnPairs(isStrict: true).Select(pair =>
            (pair.Key, pair.Text is null ? Literal.Null : Literal.Text(pair.Text)));
        block.Set("values", Literal.Map([.. sources]));
    }

    // Converts the stage structured_metadata. As in Promtail, the extracted value becomes the metadata, and a label of
    // the same name stays if it has a different value. Alloy's stage would use the label and remove it.
    private static void ConvertMetadata(Section section, AlloyBlock block)
    {
        ConvertNames(section, block);
        block.Set("keep_differing_labels", "true");
    }

    private static void ConvertStaticLabels(Section section, AlloyBlock block)
    {
        block.Origin = section;
        var set = section.OwnPairs(isStrict: false).Where(pair => pair.Text is not null);
        block.Set("values", Literal.TextMap(set.Select(pair => (pair.Key, pair.Text!))));
    }

    // The body is a list of names. A map is accepted too, because people write it like the "labels" stage.
    private static void ConvertLabelChoice(
        string name, YamlScalar key, YamlNode body, AlloyBlock parent, DiagnosticBag diagnostics)
    {
        var names = body switch
        {
            YamlList list when list.Items.All(item => item is YamlScalar) =>
                list.Items.Cast<YamlScalar>().Select(item => item.Text),
            YamlMap map => map.Entries.Select(entry => entry.Key.Text),
            YamlScalar { IsNull: false } one => [one.Text],
            _ => null,
        };
        if (names is null)
        {
            diagnostics.Error(key.Place, $"stage \"{name}\" expects a list of labels", $"write {name}: [one, another]");
            return;
        }
        var block = parent.Add(name == "labeldrop" ? "stage.label_drop" : "stage.label_keep");
        block.Origin = new Section(new YamlMap(body.Place, [new YamlEntry(key, body)]), name, key.Place, diagnostics);
        block.Set("values", Literal.Texts(names));
    }

    private static void ConvertMatch(Section section, AlloyBlock parent)
    {
        var block = parent.Add("stage.match");
        section.Copy(MatchFields, block);
        CheckSelector(section);
        var stages = section.Items("stages");
        var action = section.Text("action") ?? "keep";
        if (action is not ("keep" or "drop" or ""))
            section.Diagnostics.Error(section.Place, "match.action is neither keep nor drop");
        else if (action == "drop" && stages.Count > 0)
            section.Diagnostics.Error(section.Place, "match with action: drop has stages that can never run",
                "remove them, or the action");
        else if (action != "drop" && stages.Count == 0)
            section.Diagnostics.Error(section.Place, "match has no stages", "add stages: […], or action: drop");
        Convert(stages, block, section.Diagnostics);
        section.Finish();
    }

    private static void CheckSelector(Section section)
    {
        if (section.Find("selector") is not { Value: YamlScalar selector }) return;
        try
        {
            LogQlParser.ParseMatcher(selector.Text);
        }
        catch (LogQlException refused)
        {
            section.Diagnostics.Error(selector.Place, "invalid match.selector: " + refused.Message,
                "use a selector such as '{app=\"nginx\"} |= \"error\"'");
        }
    }
}
