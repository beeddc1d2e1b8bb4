using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Fills option records from block bodies, as directed by the records' attributes. All errors in a body are
/// reported together.</summary>
public sealed class Binder
{
    private readonly Evaluator _evaluator;
    private readonly DiagnosticBag _diagnostics;
    private readonly ValueBinder _values;

    /// <param name="scope">Resolves the names in the body.</param>
    /// <param name="diagnostics">Receives the errors.</param>
    public Binder(IScope scope, DiagnosticBag diagnostics)
    {
        _evaluator = new Evaluator(scope, diagnostics);
        _diagnostics = diagnostics;
        _values = new ValueBinder(diagnostics);
    }

    /// <summary>Fills a record from a block.</summary>
    /// <typeparam name="T">A record with a parameterless constructor.</typeparam>
    /// <returns>Null if the block has an error, which has been reported.</returns>
    public T? Bind<T>(BlockSyntax block) where T : class => (T?)Bind(typeof(T), block);

    /// <summary>Fills a record of the given type from a block.</summary>
    /// <returns>Null if the block has an error, which has been reported.</returns>
    public object? Bind(Type type, BlockSyntax block) => Bind(type, null, block.Name, block.HeaderPlace, block.Body);

    /// <summary>Fills a record of the given type from a body.</summary>
    /// <param name="type">A record with a parameterless constructor.</param>
    /// <param name="initial">An instance with the default values, or null to use the type's own defaults.</param>
    /// <param name="name">The name of the body in error messages.</param>
    /// <param name="header">The place of errors that concern the body as a whole.</param>
    private object? Bind(Type type, object? initial, string name, SourcePlace header, BodySyntax body)
    {
        var before = _diagnostics.ErrorCount;
        var unknownBefore = _values.SawUnknown;
        _values.SawUnknown = false;
        var schema = RecordSchema.Of(type);
        var record = schema.Create(initial);
        var links = BindAttributes(schema, record, name, header, body);
        var complete = _diagnostics.ErrorCount == before && !_values.SawUnknown;
        BindBlocks(schema, record, name, header, body);
        // A block with links is validated again once they are known, so it can wait for its nested blocks' values too.
        if (links.Count > 0 && _values.SawUnknown) complete = false;
        if (complete) Validate(schema, record, name, header, body, links, _diagnostics.ErrorCount == before);
        _values.SawUnknown |= unknownBefore;
        return _diagnostics.ErrorCount == before ? record : null;
    }

    /// <returns>The links to other components whose values are unknown, each with its default.</returns>
    private List<(OptionSlot Slot, object? Default)> BindAttributes(
        RecordSchema schema, object record, string name, SourcePlace header, BodySyntax body)
    {
        var links = new List<(OptionSlot, object?)>();
        var seen = new Dictionary<string, SourcePlace>(StringComparer.Ordinal);
        foreach (var attribute in body.Attributes)
        {
            if (!seen.TryAdd(attribute.Name, attribute.NamePlace))
                _diagnostics.Error(attribute.NamePlace, $"attribute \"{attribute.Name}\" may only be given once",
                    $"it is already set in line {seen[attribute.Name].Line}");
            else if (schema.Arguments.TryGetValue(attribute.Name, out var slot))
            {
                var sawUnknown = _values.SawUnknown;
                var initial = slot.Get(record);
                _values.SawUnknown = false;
                BindAttribute(slot, record, attribute);
                var isUnknownLink = _values.SawUnknown && IsLink(slot.Type);
                if (isUnknownLink) links.Add((slot, initial));
                _values.SawUnknown = sawUnknown || (_values.SawUnknown && !isUnknownLink);
            }
            else UnknownAttribute(schema, name, attribute);
        }
        foreach (var slot in schema.Arguments.Values)
        {
            if (slot.Required && body.Statements.All(statement => statement.Name != slot.Name))
                _diagnostics.Error(header, $"missing required attribute \"{slot.Name}\" in {name}");
        }

        return links;
    }

    /// <summary>Whether arguments of this type connect components: receivers, handlers, relabeling rules and lists of
    /// targets. Their values do not decide whether the other arguments are valid.</summary>
    private static bool IsLink(Type type)
    {
        if (ValueTypes.ListElement(type) is { } element) return element.IsInterface;
        var isText = type == typeof(string) || type == typeof(Secret) || TextConversion.IsTextual(type);
        var isStructure = ValueTypes.MapElement(type) is not null || typeof(Value).IsAssignableFrom(type);
        return !type.IsValueType && !isText && !isStructure;
    }

    private void BindAttribute(OptionSlot slot, object record, AttributeSyntax attribute)
    {
        if (_evaluator.Evaluate(attribute.Value) is not { } value) return;
        if (EmptyIsDefaultAttribute.AppliesTo(slot, value)) return;
        if (!_values.TryBind(value, slot.Type, attribute.Value, out var converted)) return;
        if (value is UnknownValue) return;
        if (slot.Range is { } range && converted is not null && value is not NullValue
            && RangeCheck.Problem(range, Nullable.GetUnderlyingType(slot.Type) ?? slot.Type, converted) is { } problem)
            BindOutOfRange(slot, record, converted, attribute.Value.Place, $"\"{slot.Name}\" {problem}");
        else if (converted is TimeSpan wait && wait > WaitAttribute.Max
            && Attribute.IsDefined(slot.Property, typeof(WaitAttribute)))
            slot.Set(record, WaitAttribute.Max);
        else
            slot.Set(record, converted);
    }

    private void BindOutOfRange(OptionSlot slot, object record, object value, SourcePlace place, string problem)
    {
        if (!Attribute.IsDefined(slot.Property, typeof(ClampedAttribute)))
        {
            _diagnostics.Error(place, problem);
            return;
        }

        var limit = RangeCheck.FindLimit(slot.Range!, value.GetType(), value);
        if (limit is not null) slot.Set(record, limit.Value.Value);
        _diagnostics.Warning(place, $"{problem}, so {limit?.Text ?? "the default"} is used", code: Diagnostic.NoEffect);
    }

    private void UnknownAttribute(RecordSchema schema, string name, AttributeSyntax attribute)
    {
        if (schema.Blocks.ContainsKey(attribute.Name) || schema.Members.ContainsKey(attribute.Name))
            _diagnostics.Error(attribute.NamePlace, $"\"{attribute.Name}\" is a block, not an attribute",
                $"write it without \"=\": {attribute.Name} {{ … }}");
        else if (AlloyNames.UnsupportedArguments.Contains($"{name} {attribute.Name}"))
            _diagnostics.Error(attribute.NamePlace,
                $"attribute \"{attribute.Name}\" in {name} is known, but not supported by Weir yet");
        else
            _diagnostics.Error(attribute.NamePlace, $"unrecognized attribute \"{attribute.Name}\" in {name}",
                Suggestion.DidYouMean(attribute.Name, schema.Arguments.Keys.Concat(schema.Blocks.Keys)));
    }

    private void BindBlocks(RecordSchema schema, object record, string name, SourcePlace header, BodySyntax body)
    {
        var bound = new Dictionary<OptionSlot, List<object?>>(ReferenceEqualityComparer.Instance);
        foreach (var block in body.Blocks)
        {
            if (schema.Blocks.TryGetValue(block.Name, out var slot)) BindBlock(slot, record, block, bound);
            else if (schema.Members.TryGetValue(block.Name, out var member))
                AddTo(bound, schema.Sequence!, BindNested(member, null, block));
            else UnknownBlock(schema, name, block);
        }
        foreach (var (slot, records) in bound)
        {
            if (records.Contains(null)) continue; // already reported
            if (ValueTypes.ListElement(slot.Type) is not { } element)
            {
                slot.Set(record, records[0]);
                continue;
            }
            var list = Array.CreateInstance(element, records.Count);
            for (var i = 0; i < records.Count; i++) list.SetValue(records[i], i);
            slot.Set(record, list);
        }
        foreach (var slot in schema.Blocks.Values)
            if (slot.Required && body.Statements.All(statement => statement.Name != slot.Name))
                _diagnostics.Error(header, $"missing required block \"{slot.Name}\" in {name}",
                    $"add {slot.Name} {{ … }}");
    }

    private void BindBlock(
        OptionSlot slot, object record, BlockSyntax block, Dictionary<OptionSlot, List<object?>> bound)
    {
        var element = ValueTypes.ListElement(slot.Type);
        if (element is null && bound.ContainsKey(slot))
        {
            _diagnostics.Error(block.NamePlace, $"block \"{block.Name}\" may only be given once");
            return;
        }
        AddTo(bound, slot, element is null
            ? BindNested(slot.Type, slot.Get(record), block)
            : BindNested(element, null, block));
    }

    private static void AddTo(Dictionary<OptionSlot, List<object?>> bound, OptionSlot slot, object? record)
    {
        if (!bound.TryGetValue(slot, out var records)) bound.Add(slot, records = []);
        records.Add(record);
    }

    private object? BindNested(Type type, object? initial, BlockSyntax block)
    {
        var label = RecordSchema.Of(type).Label;
        if (label is null && block.Label is { } extra)
            _diagnostics.Error(extra.Place, $"block \"{block.Name}\" does not accept a label", "remove it");
        if (label is not null && block.Label is null)
            _diagnostics.Error(block.NamePlace, $"block \"{block.Name}\" needs a label",
                $"{block.Name} \"name\" {{ … }}");
        var record = Bind(type, initial, block.Name, block.HeaderPlace, block.Body);
        if (record is not null && label is not null) label.Set(record, block.Label?.Text ?? "");
        return record;
    }

    private void UnknownBlock(RecordSchema schema, string name, BlockSyntax block)
    {
        if (schema.Arguments.ContainsKey(block.Name))
        {
            _diagnostics.Error(block.NamePlace, $"\"{block.Name}\" is an attribute, not a block",
                $"write {block.Name} = … with a comma after each element");
            return;
        }
        if (schema.Members.Count > 0 && AlloyNames.Stages.Contains(block.Name))
        {
            _diagnostics.Error(block.NamePlace, $"block \"{block.Name}\" is known, but not supported by Weir yet");
            return;
        }
        var known = schema.Blocks.Keys.Concat(schema.Members.Keys).Concat(schema.Arguments.Keys);
        _diagnostics.Error(block.NamePlace, $"unrecognized block \"{block.Name}\" in {name}",
            Suggestion.DidYouMean(block.Name, known)
            ?? (schema.Members.ContainsKey($"stage.{block.Name}") ? $"did you mean \"stage.{block.Name}\"?" : null));
    }

    /// <param name="isWhole">False if a nested block has an error and is missing from the record. Only problems with
    /// attributes that the body sets are reported then.</param>
    private void Validate(
        RecordSchema schema, object record, string block, SourcePlace header, BodySyntax body,
        List<(OptionSlot Slot, object? Default)> links, bool isWhole)
    {
        // A list with unknown elements has nulls, which the rules do not expect.
        var bound = links.ConvertAll(link => link.Slot.Get(record));
        foreach (var (slot, initial) in links) slot.Set(record, initial);
        foreach (var part in schema.Parts(record))
        {
            if (part is not IValidated validated) continue;
            var problems = new OptionProblems();
            validated.Validate(problems);
            foreach (var (name, message, hint) in problems.Items)
            {
                if (!isWhole && body.Attributes.All(attribute => attribute.Name != name)) continue;
                _diagnostics.Error(
                    name is null ? header : PlaceOf(name, header, body), $"{name ?? block}: {message}", hint);
            }

            foreach (var (name, message, hint, code) in problems.Warnings)
                _diagnostics.Warning(PlaceOf(name, header, body), $"{name}: {message}", hint, code);
        }

        foreach (var (link, value) in links.Zip(bound)) link.Slot.Set(record, value);
    }

    private static SourcePlace PlaceOf(string name, SourcePlace header, BodySyntax body) =>
        body.Statements.FirstOrDefault(statement => statement.Name == name) switch
        {
            AttributeSyntax attribute => attribute.Value.Place,
            BlockSyntax block => block.HeaderPlace,
            _ => header,
        };
}
