using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Fills option records from YAML in an argument or in a separate file. The records' attributes define what is
/// allowed, as they do for blocks.</summary>
public sealed class YamlOptionsReader
{
    private static readonly SourcePlace Nowhere = new(new SourceFile("", ""), 0, 0);

    private readonly bool _isSecret;
    private string _problem = "";

    private YamlOptionsReader(bool isSecret) => _isSecret = isSecret;

    /// <param name="problem">The syntax error, or "". It never quotes the text.</param>
    /// <returns>Null if the text is not valid YAML.</returns>
    public static Value? ParseYaml(string text, out string problem)
    {
        problem = "";
        try
        {
            return AlloyYaml.Parse(text);
        }
        catch (FunctionException wrong)
        {
            problem = wrong.Message;
            return null;
        }
    }

    /// <param name="path">The path of the value in its document, for error messages.</param>
    /// <param name="problem">The first error with its path, or "".</param>
    /// <returns>Null if there is an error.</returns>
    public static T? Read<T>(Value value, string path, out string problem)
        where T : class => Read<T>(new YamlOptionsReader(isSecret: false), value, path, out problem);

    /// <summary>Reads YAML that holds secrets and whose scalars are all text. An unknown key is not quoted in the
    /// problem, because a misplaced comma or colon turns a password into a key.</summary>
    internal static T? ReadSecret<T>(Value value, string path, out string problem)
        where T : class => Read<T>(new YamlOptionsReader(isSecret: true), value, path, out problem);

    private static T? Read<T>(YamlOptionsReader reader, Value value, string path, out string problem)
        where T : class
    {
        var record = reader.ReadRecord(typeof(T), null, value, path);
        problem = reader._problem;
        return problem.Length == 0 ? (T)record : null;
    }

    private object ReadRecord(Type type, object? initial, Value value, string path)
    {
        var schema = RecordSchema.Of(type);
        var record = schema.Create(initial);
        if (value is ObjectValue fields)
            foreach (var (name, field) in fields.Fields) ReadField(schema, record, name, field, $"{path}.{name}");
        else if (value is not NullValue) Report(path, $"expected a map, got {value.TypeName}");
        var names = (value as ObjectValue)?.Fields.Select(field => field.Key).ToList() ?? [];
        foreach (var slot in schema.Arguments.Values)
            if (slot.Required && !names.Contains(slot.Name)) Report(path, $"{slot.Name} is missing");
        if (_problem.Length > 0) return record;
        foreach (var part in schema.Parts(record).OfType<IValidated>())
        {
            var problems = new OptionProblems();
            part.Validate(problems);
            foreach (var (name, message, _) in problems.Items)
                Report(name is null ? path : $"{path}.{name}", message);
        }

        return record;
    }

    private void ReadField(RecordSchema schema, object record, string name, Value field, string path)
    {
        if (schema.Arguments.TryGetValue(name, out var argument))
        {
            ReadArgument(argument, record, field, path);
            if (name == "http_headers" && field is ObjectValue headers)
                ReadArgument(schema.Arguments["http_header_files"], record, SelectHeaderFiles(headers), path);
        }
        else if (!schema.Blocks.TryGetValue(name, out var block))
        {
            var known = schema.Arguments.Keys.Concat(schema.Blocks.Keys).ToList();
            var hint = Suggestion.DidYouMean(name, known);
            if (_isSecret) Report(path[..^(name.Length + 1)], $"unknown key, expected {string.Join(", ", known)}");
            else if (name.IndexOfAny([':', ' ', '=']) is >= 0 and var end) // the rest is a value, perhaps a password
                Report(path[..^(name.Length - end)], "expected a colon and a space after the key");
            else if (field is NullValue && hint is null) // perhaps the part of a password after a comma
                Report(path[..^(name.Length + 1)], "unknown key without a value; put values with a comma in quotes");
            else Report(path, "unknown key" + (hint is null ? "" : $"; {hint}"));
        }
        else if (ValueTypes.ListElement(block.Type) is not { } element)
        {
            block.Set(record, ReadRecord(block.Type, block.Get(record), field, path));
        }
        else if (field is ArrayValue { Elements: var items })
        {
            var list = Array.CreateInstance(element, items.Count);
            for (var i = 0; i < items.Count; i++)
                list.SetValue(ReadRecord(element, null, items[i], $"{path}[{i}]"), i);
            block.Set(record, list);
        }
        else if (field is not NullValue)
        {
            Report(path, $"expected a list, got {field.TypeName}");
        }
    }

    private void ReadArgument(OptionSlot slot, object record, Value field, string path)
    {
        if (EmptyIsDefaultAttribute.AppliesTo(slot, field)) return;
        if (_isSecret && slot.Type == typeof(bool) && field is StringValue text && bool.TryParse(text.Text, out var on))
            field = on ? BoolValue.True : BoolValue.False;
        if (slot.Name == "http_headers" && field is ObjectValue headers)
            field = new ObjectValue(headers.Fields.ToDictionary(one => one.Key, one => ReadHeader(one.Value, path)));
        var found = new DiagnosticBag();
        if (!new ValueBinder(found).TryBind(field, slot.Type, new LiteralSyntax(Nowhere, field), out var value))
            Report(path, found.Items[0].Message);
        else if (slot.Range is { } range && value is not null
            && RangeCheck.Problem(range, Nullable.GetUnderlyingType(slot.Type) ?? slot.Type, value) is { } problem)
            Report(path, problem);
        else
            slot.Set(record, value);
    }

    /// <summary>Returns a header's values as one list. Prometheus' YAML groups them under <c>values</c>, <c>secrets</c>
    /// and <c>files</c>; files are read separately.</summary>
    private Value ReadHeader(Value header, string path)
    {
        if (header is not ObjectValue origins) return header;
        var values = new List<Value>();
        foreach (var (origin, list) in origins.Fields.OrderBy(field => field.Key != "values"))
        {
            if (list is NullValue or ArrayValue { Elements.Count: 0 }) continue;
            if (origin is "values" or "secrets") values.AddRange((list as ArrayValue)?.Elements ?? [list]);
            else if (origin != "files") Report(path, "expected values, secrets or files");
        }

        return new ArrayValue(values);
    }

    private static ObjectValue SelectHeaderFiles(ObjectValue headers) => new(
        from header in headers.Fields
        from origin in (header.Value as ObjectValue)?.Fields ?? []
        where origin.Key == "files" && origin.Value is not NullValue
        select KeyValuePair.Create(header.Key, origin.Value));

    private void Report(string path, string problem)
    {
        if (_problem.Length == 0) _problem = $"{path}: {problem}";
    }
}
