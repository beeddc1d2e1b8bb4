using System.Text;
using Weir.Node.Wiring;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Tests.Reference;

/// <summary>Writes the reference of components, blocks and stages from their option records and doc comments.</summary>
internal sealed class ComponentPages
{
    public static readonly ComponentCatalog Catalog =
        ComponentCatalog.Scan(typeof(Parser).Assembly, typeof(ComponentFactory).Assembly);

    private static readonly SortedDictionary<string, Type> Records = FindRecords();

    private readonly DocComments _comments = new();
    private readonly MetricTexts _metrics = new();

    /// <summary>Components, blocks of the node and of the language, and stages.</summary>
    public static IEnumerable<string> Names => Records.Keys;

    public static Type RecordOf(string name) => Records[name];

    /// <summary>What it does, in a sentence.</summary>
    public string PurposeOf(string name) => _comments.Of(Records[name]);

    /// <summary>The generated part of a page: arguments, blocks, exports and metrics.</summary>
    public string Describe(string name)
    {
        var text = new StringBuilder();
        DescribeBody(text, "", Records[name]);
        if (Catalog.TryFind(name, out var block) && block is { IsComponent: true, Exports: { } exports }
            && exports != typeof(ModuleExports))
        {
            DescribeExports(text, exports);
        }

        var metrics = _metrics.Of(name).ToList();
        if (metrics.Count == 0) return text.ToString();
        text.Append("## Metrics\n\n| metric | meaning |\n|---|---|\n");
        foreach (var (metric, meaning) in metrics) text.Append($"| `{metric}` | {meaning} |\n");
        return text.Append('\n').ToString();
    }

    private static SortedDictionary<string, Type> FindRecords()
    {
        var records = new SortedDictionary<string, Type>(StringComparer.Ordinal)
        {
            [ModuleBlocks.Foreach] = typeof(ForeachOptions),
            [ModuleBlocks.ImportString] = typeof(ImportStringOptions),
        };
        foreach (var name in Catalog.Names)
            if (Catalog.TryFind(name, out var block)) records.Add(name, block.Options);
        foreach (var (name, stage) in RecordSchema.Of(typeof(ProcessOptions)).Members) records.Add(name, stage);
        return records;
    }

    /// <param name="path">The block with those around it, as in <c>endpoint > oauth2</c>; "" for the page itself.
    /// </param>
    private void DescribeBody(StringBuilder text, string path, Type type)
    {
        var schema = RecordSchema.Of(type);
        var initial = schema.Create();
        text.Append(path.Length == 0 ? "## Arguments\n\n" : $"## `{path}`\n\n{_comments.Of(type)}\n\n");
        if (schema.Arguments.Count == 0) text.Append("It has no arguments.\n\n");
        else
        {
            text.Append("| argument | type | default | meaning |\n|---|---|---|---|\n");
            foreach (var slot in schema.Arguments.Values.OrderByDescending(slot => slot.Required))
            {
                text.Append($"| `{slot.Name}` | {TypeOf(slot)} | ")
                    .Append(slot.Required ? "required" : DefaultOf(ProgramValues.ToValue(slot.Get(initial))))
                    .Append($" | {CommentOf(slot)} |\n");
            }

            text.Append('\n');
        }

        if (schema.Sequence is { } sequence && ValueTypes.ListElement(sequence.Type) == typeof(IStageOptions))
            text.Append("Any number of [stages](README.md#stages) can follow. They run in the order of the file.\n\n");
        DescribeBlocks(text, path, schema);
    }

    private void DescribeBlocks(StringBuilder text, string path, RecordSchema schema)
    {
        if (schema.Blocks.Count > 0)
        {
            text.Append("| block | | meaning |\n|---|---|---|\n");
            foreach (var slot in schema.Blocks.Values)
            {
                var count = ValueTypes.ListElement(slot.Type) is null ? "" : "any number";
                text.Append($"| `{slot.Name}` | {(slot.Required ? "required" : count)} | {CommentOf(slot)} |\n");
            }

            text.Append('\n');
        }

        var prefix = path.Length == 0 ? "" : $"{path} > ";
        foreach (var slot in schema.Blocks.Values)
            DescribeBody(text, prefix + slot.Name, ValueTypes.ListElement(slot.Type) ?? slot.Type);
        foreach (var (name, member) in schema.Members)
            if (!Records.ContainsKey(name)) DescribeBody(text, prefix + name, member);
    }

    private void DescribeExports(StringBuilder text, Type exports)
    {
        text.Append("## Exports\n\n| export | type | meaning |\n|---|---|---|\n");
        foreach (var (name, property) in ExportsSchema.Of(exports).Properties)
        {
            var comment = Cell(_comments.Of(property.DeclaringType!, property.Name));
            text.Append($"| `{name}` | {TypeNames.Of(property.PropertyType)} | {comment} |\n");
        }

        text.Append('\n');
    }

    private string CommentOf(OptionSlot slot) => Cell(_comments.Of(slot.Property.DeclaringType!, slot.Property.Name));

    private static string TypeOf(OptionSlot slot)
    {
        var type = Nullable.GetUnderlyingType(slot.Type) ?? slot.Type;
        if (type.IsEnum) return string.Join(", ", EnumSpelling.For(type).Keys.Select(word => $"`\"{word}\"`"));
        var name = type == typeof(ByteSize) ? "size" : TypeNames.Of(type);
        return (slot.Range?.Min, slot.Range?.Max) switch
        {
            (null, null) => name,
            ({ } min, null) => $"{name}, at least {min}",
            (null, { } max) => $"{name}, at most {max}",
            var (min, max) => $"{name}, {min} to {max}",
        };
    }

    /// <returns>As the configuration writes it; "" for nothing.</returns>
    private static string DefaultOf(Value value) => WriteValue(value) is { Length: > 0 } text ? $"`{Cell(text)}`" : "";

    public static string WriteValue(Value value) => value switch
    {
        StringValue { Text.Length: > 0 } text => $"\"{text.Text}\"",
        BoolValue truth => truth.Value ? "true" : "false",
        NumberValue number => number.ToText(),
        ArrayValue { Elements.Count: > 0 } list => $"[{string.Join(", ", list.Elements.Select(WriteValue))}]",
        _ => "",
    };

    private static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal);
}
