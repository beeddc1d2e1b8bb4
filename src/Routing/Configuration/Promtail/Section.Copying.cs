using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Converts the section's fields to attributes and blocks, according to their descriptions.</summary>
internal sealed partial class Section
{
    /// <summary>Converts the given fields, and then reports all unknown fields of the section.</summary>
    public void CopyAll(IReadOnlyList<Field> fields, AlloyBlock block)
    {
        Copy(fields, block);
        Finish();
    }

    /// <summary>Converts the given fields into attributes and nested blocks of a block.</summary>
    public void Copy(IReadOnlyList<Field> fields, AlloyBlock block)
    {
        block.Origin ??= this;
        foreach (var field in fields)
        {
            if (Find(field.Name) is { } entry) Copy(field, entry, block);
            else if (field.IsRequired) Missing(field.Name);
            else if (field.IsImplied)
                CopyBlock(new Section(new YamlMap(place, []), field.Name, place, diagnostics), field, block);
            else if (field.Otherwise is { } standIn && !block.Has(field.Attribute)) CopyStandIn(field, standIn, block);
        }
    }

    private void CopyStandIn(Field field, string text, AlloyBlock block)
    {
        if (field.IfMissing is { } effect)
            diagnostics.Warning(place, $"{Title} has no \"{field.Name}\", so {effect}", $"add {field.Name}: …");
        if (field.Kind == FieldKind.Texts) block.Set(field.Attribute, Literal.Texts([]));
        else if (ScalarReader.TryRead(field, text, out var expression, out _, out _))
            block.Set(field.Attribute, expression);
    }

    private void Copy(Field field, YamlEntry entry, AlloyBlock block)
    {
        var path = PathOf(field.Name);
        switch (field.Kind)
        {
            case FieldKind.Needless:
            case FieldKind.Missed when entry.Value is YamlScalar scalar && scalar.Text == field.Default:
                break;
            case FieldKind.Missed:
                diagnostics.Warning(entry.Key.Place, $"{path} has no equivalent and is ignored", field.Hint,
                    LeftOut);
                break;
            case FieldKind.Block:
                if (Sub(field.Name) is { } sub) CopyBlock(sub, field, block);
                break;
            case FieldKind.Blocks:
                foreach (var element in Subs(field.Name)) CopyBlock(element, field, block);
                break;
            case FieldKind.Inline:
                Sub(field.Name)?.CopyAll(field.Fields, block);
                break;
            case FieldKind.Headers:
                if (TextListMap(field, entry) is { } values) block.Set(field.Attribute, values);
                CopyHeaderFiles(entry, block);
                break;
            default:
                if (Expression(field, entry) is { } expression) block.Set(field.Attribute, expression);
                break;
        }
    }

    private static void CopyBlock(Section section, Field field, AlloyBlock block)
    {
        var inner = new AlloyBlock(field.Attribute);
        section.CopyAll(field.Fields, inner);
        if (!inner.IsEmpty || field.Kind == FieldKind.Blocks) block.Add(inner);
    }

    // Returns null if there is nothing to write: the value is the default, or is invalid and has been reported.
    private string? Expression(Field field, YamlEntry entry)
    {
        switch (field.Kind)
        {
            case FieldKind.Texts:
                return TextsOf(entry.Value, field.Name) is { } texts ? Literal.Texts(texts) : null;
            case FieldKind.JoinedTexts:
                return TextsOf(entry.Value, field.Name) is { } parts ? Literal.Text(string.Join(',', parts)) : null;
            case FieldKind.Numbers:
                return NumbersOf(entry.Value, field.Name);
            case FieldKind.TextMap or FieldKind.Labels:
                return Pairs(field.Name, field.Kind == FieldKind.Labels) is { } pairs ? Literal.TextMap(pairs) : null;
            case FieldKind.TextListMap:
                return TextListMap(field, entry);
        }
        if (TextOf(entry.Value, field.Name) is not { } text) return null;
        // Use the default for an empty word or duration. It results from "${NAME}" if the variable is not set.
        if (text.Length == 0 && field is { Kind: FieldKind.Word or FieldKind.Duration, Default: not null }) return null;
        WarnOfBareDuration(field, entry.Value, text);
        if (!ScalarReader.TryRead(field, text, out var expression, out var canonical, out var problem))
        {
            var message = $"invalid {PathOf(field.Name)}: {problem}";
            if (field.FallsBack) diagnostics.Warning(entry.Value.Place, $"{message}; {field.Default} is used");
            else diagnostics.Error(entry.Value.Place, message);
            return null;
        }
        if (field.Default is not { } standard) return expression;
        ScalarReader.TryRead(field, standard, out _, out var omitted, out _);
        return canonical == omitted ? null : expression;
    }

    /// <summary>Reads a map of strings. Null if the field is absent, or is invalid and has been reported.</summary>
    public IReadOnlyList<(string Key, string Text)>? Pairs(string field, bool areLabels)
    {
        if (Find(field) is not { } entry) return null;
        if (entry.Value is not YamlMap pairs)
        {
            diagnostics.Error(entry.Value.Place, $"invalid {PathOf(field)}: expected a map");
            return null;
        }
        return PairsOf(pairs, PathOf(field), areLabels);
    }

    /// <summary>Reads the section itself as a map of label names to strings. All its keys count as known.</summary>
    /// <param name="isStrict">Whether an invalid label name is an error instead of a warning.</param>
    public IReadOnlyList<(string Key, string? Text)> OwnPairs(bool isStrict)
    {
        var pairs = new List<(string, string?)>();
        foreach (var entry in map.Entries)
        {
            _known.Add(entry.Key.Text);
            CheckLabel(entry.Key, name, isStrict);
            if (entry.Value is YamlScalar scalar) pairs.Add((entry.Key.Text, scalar.IsNull ? null : scalar.Text));
            else diagnostics.Error(entry.Value.Place, $"invalid {PathOf(entry.Key.Text)}: expected a string");
        }
        return pairs;
    }

    /// <summary>Reads each field of the section as a nested section. All its keys count as known.</summary>
    public IEnumerable<(string Key, Section Section)> OwnSections()
    {
        foreach (var entry in map.Entries)
        {
            _known.Add(entry.Key.Text);
            if (Sub(entry.Value, entry.Key.Text, entry.Key.Place) is { } section)
                yield return (entry.Key.Text, section);
        }
    }

    private List<(string, string)> PairsOf(YamlMap pairs, string path, bool areLabels)
    {
        var texts = new List<(string, string)>();
        foreach (var entry in pairs.Entries)
        {
            if (areLabels) CheckLabel(entry.Key, path, isStrict: false);
            if (entry.Value is YamlScalar scalar) texts.Add((entry.Key.Text, scalar.IsNull ? "" : scalar.Text));
            else diagnostics.Error(entry.Value.Place, $"invalid {path}.{entry.Key.Text}: expected a string");
        }
        return texts;
    }

    private void CheckLabel(YamlScalar label, string path, bool isStrict)
    {
        if (LabelText.IsName(label.Text)) return;
        var severity = isStrict || label.Text.Length == 0 ? DiagnosticSeverity.Error : DiagnosticSeverity.Warning;
        diagnostics.Add(new Diagnostic(severity, label.Place, $"\"{label.Text}\" in {path} is not a valid label name",
            "use letters, digits and underscores, and do not start with a digit"));
    }

    /// <summary>Reads a list of strings or a single string. Otherwise reports an error and returns null.</summary>
    public IReadOnlyList<string>? TextsOf(YamlNode node, string field)
    {
        if (node is YamlScalar one) return [one.Text];
        if (node is YamlList list && list.Items.All(item => item is YamlScalar))
            return [.. list.Items.Cast<YamlScalar>().Select(item => item.Text)];
        diagnostics.Error(node.Place, $"invalid {PathOf(field)}: expected a list of strings");
        return null;
    }

    private string? NumbersOf(YamlNode node, string field)
    {
        if (TextsOf(node, field) is not { } texts) return null;
        var number = new Field(field, FieldKind.Number);
        var expressions = new List<string>();
        // Skip infinity: the numbers are histogram bucket bounds, and the +Inf bucket is implicit.
        foreach (var text in texts.Where(text => text.TrimStart('+') is not (".inf" or ".Inf" or ".INF")))
        {
            if (ScalarReader.TryRead(number, text, out var expression, out _, out _)) expressions.Add(expression);
            else diagnostics.Error(node.Place, $"invalid {PathOf(field)}: expected a list of numbers");
        }
        return Literal.List(expressions);
    }

    private string? TextListMap(Field field, YamlEntry entry)
    {
        if (entry.Value is not YamlMap lists)
        {
            diagnostics.Error(entry.Value.Place, $"invalid {PathOf(field.Name)}: expected a map");
            return null;
        }
        var fields = new List<(string, string)>();
        foreach (var one in lists.Entries)
            if (ReadHeader(one.Value, $"{field.Name}.{one.Key.Text}", field.Kind) is { } texts)
                fields.Add((one.Key.Text, Literal.Texts(texts)));
        return Literal.Map(fields);
    }

    private void CopyHeaderFiles(YamlEntry entry, AlloyBlock block)
    {
        if (entry.Value is not YamlMap headers) return;
        var fields = new List<(string, string)>();
        foreach (var (header, origins) in headers.Entries)
        {
            var files = (origins as YamlMap)?.Entries.FirstOrDefault(origin => origin.Key.Text == "files")?.Value;
            if (files is null or YamlScalar { IsNull: true }) continue;
            var paths = TextsOf(files, $"{entry.Key.Text}.{header.Text}") ?? [];
            if (paths.Count > 0) fields.Add((header.Text, Literal.Texts(paths)));
        }
        if (fields.Count > 0) block.Set("http_header_files", Literal.Map(fields));
    }

    /// <summary>Returns a header's values as one list. Promtail's YAML may group them under <c>values</c>,
    /// <c>secrets</c> and <c>files</c>; files are read separately.</summary>
    private IReadOnlyList<string>? ReadHeader(YamlNode node, string field, FieldKind kind)
    {
        if (node is not YamlMap origins) return TextsOf(node, field);
        var texts = new List<string>();
        foreach (var (origin, list) in origins.Entries.OrderBy(entry => entry.Key.Text != "values"))
        {
            if (list is YamlScalar { IsNull: true } or YamlList { Items.Count: 0 }) continue;
            if (origin.Text == "files" && kind == FieldKind.Headers) continue;
            if (origin.Text is "values" or "secrets") texts.AddRange(TextsOf(list, field) ?? []);
            else diagnostics.Error(origin.Place, $"invalid {PathOf(field)}: expected values, secrets or files");
        }
        return texts;
    }
}
