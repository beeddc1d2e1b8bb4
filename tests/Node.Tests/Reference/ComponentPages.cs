using System.Text;
using System.Text.RegularExpressions;
using Weir.Node.Application.Wiring;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Tests.Reference;

/// <summary>Writes the reference of components, blocks and stages from their option records and doc comments.</summary>
internal sealed partial class ComponentPages
{
    public static readonly ComponentCatalog Catalog =
        ComponentCatalog.Scan(typeof(Parser).Assembly, typeof(ComponentFactory).Assembly);

    private static readonly SortedDictionary<string, Type> Records = FindRecords();

    private readonly DocComments _comments = new();
    private readonly MetricTexts _metrics = new();
    private readonly Sections _sections = new(Records);

    /// <summary>Components, blocks of the node and of the language, and stages.</summary>
    public static IEnumerable<string> Names => Records.Keys;

    public static Type RecordOf(string name) => Records[name];

    /// <summary>What it does, in a sentence.</summary>
    public string PurposeOf(string name) => _comments.Of(Records[name]);

    /// <summary>The generated part of a page: arguments, blocks, exports and metrics.</summary>
    public string Describe(string name)
    {
        var text = new StringBuilder("## Arguments\n\n");
        var body = new OptionBody(Records[name]);
        if (body.Rows.Count + body.Parts.Count + body.Schema.Members.Count == 0) text.Append("None.\n\n");
        var original = Names.First(other => other == name || HaveSameArguments(name, other));
        if (original == name) DescribeBody(text, name, body);
        else text.Append($"The same as for [`{original}`]({original}.md#arguments).\n\n");
        DescribeSections(text, name);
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

    /// <summary>The page of the blocks that several components have.</summary>
    public string DescribeShared()
    {
        var text = new StringBuilder(
            "# Shared blocks\n\nSeveral [components](README.md) have these blocks and settings.\n\n");
        DescribeSections(text, Sections.SharedPage);
        return text.ToString().TrimEnd() + "\n";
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

    /// <summary>True for records that add nothing to a common base, not for those that match by chance.</summary>
    private bool HaveSameArguments(string page, string other)
    {
        var parent = Records[page].BaseType;
        return parent != typeof(object) && parent == Records[other].BaseType && Render(page) == Render(other);

        string Render(string name)
        {
            var text = new StringBuilder();
            DescribeBody(text, name, new OptionBody(Records[name]));
            return text.ToString();
        }
    }

    private void DescribeSections(StringBuilder text, string page)
    {
        foreach (var section in _sections.On(page))
        {
            text.Append($"## {section.Title}\n\n");
            var comment = _comments.Of(section.Type);
            if (comment.Length > 0 && !OnlyNames().IsMatch(comment)) text.Append($"{comment}\n\n");
            if (!HasNoEffect(section.Type)) DescribeBody(text, page, new OptionBody(section.Type));
        }
    }

    /// <summary>The comment of such a block gives the reason, so its arguments are not listed.</summary>
    private bool HasNoEffect(Type block) => KnownArgument.NoEffect().IsMatch(_comments.Of(block))
        && new OptionBody(block).Rows.All(slot => KnownArgument.NoEffect().IsMatch(MeaningOf(slot)));

    private void DescribeBody(StringBuilder text, string page, OptionBody body)
    {
        var members = body.Schema.Members.Where(member => !Records.ContainsKey(member.Key)).ToList();
        if (body.Rows.Count + members.Count > 0)
        {
            text.Append("| name | type | default | meaning |\n|---|---|---|---|\n");
            DescribeRows(text, page, "", body, null);
            foreach (var (name, member) in members)
            {
                text.Append($"| {Linked(page, name, member)} | blocks |  | {Cell(_comments.Of(member))} |\n");
                if (_sections.Of(member) is null) DescribeRows(text, page, $"{name} > ", new OptionBody(member), null);
            }

            text.Append('\n');
        }

        foreach (var part in body.Parts)
        {
            var section = _sections.Of(part.Type)!;
            var changed = ChangedDefaults(part.Type, part.Defaults);
            text.Append($"It also accepts everything in [{section.Title}]({section.LinkFrom(page)})")
                .Append(changed.Length == 0 ? ".\n\n" : $", by default with {changed}.\n\n");
        }

        if (body.Schema.Sequence is { } sequence && ValueTypes.ListElement(sequence.Type) == typeof(IStageOptions))
            text.Append("Any number of [stages](README.md#stages) can follow. They run in the order written.\n\n");
    }

    /// <param name="prefix">The blocks between the table's own and these rows, as in <c>endpoint > </c>.</param>
    /// <param name="initial">What the block begins with, or null for the defaults of its type.</param>
    private void DescribeRows(StringBuilder text, string page, string prefix, OptionBody body, object? initial)
    {
        for (var index = 0; index < body.Rows.Count; index++)
        {
            var slot = body.Rows[index];
            var ignored = body.Rows.Skip(index).TakeWhile(next => !body.IsBlock(next) && SharesRow(slot, next))
                .Select(next => $"`{prefix}{next.Name}`").ToList();
            if (ignored.Count > 1)
            {
                text.Append($"| {string.Join(", ", ignored)} |  |  | {MeaningOf(slot)} |\n");
                index += ignored.Count - 1;
            }
            else if (body.IsBlock(slot)) DescribeBlock(text, page, prefix, slot, initial ?? body.Defaults);
            else text.Append(ArgumentRow(prefix, slot, initial ?? body.Defaults));
        }
    }

    /// <summary>Neighbours that have no effect for one reason share a row.</summary>
    private bool SharesRow(OptionSlot first, OptionSlot next) =>
        !next.Required && KnownArgument.NoEffect().IsMatch(MeaningOf(first))
        && (MeaningOf(next) == MeaningOf(first) || MeaningOf(next) == "Has no effect, for the same reason.");

    /// <summary>The arguments of a block that has no effect need no comment of their own.</summary>
    private string MeaningOf(OptionSlot slot) => CommentOf(slot) is [_, ..] comment ? comment
        : KnownArgument.NoEffect().IsMatch(_comments.Of(slot.Property.DeclaringType!)) ? "Has no effect." : "";

    private string ArgumentRow(string prefix, OptionSlot slot, object defaults) =>
        $"| `{prefix}{slot.Name}` | {TypeOf(slot)} | "
        + $"{(slot.Required ? "required" : Code(DefaultOf(slot, defaults)))} | {MeaningOf(slot)} |\n";

    private void DescribeBlock(StringBuilder text, string page, string prefix, OptionSlot slot, object defaults)
    {
        var record = OptionBody.RecordOf(slot);
        var initial = record == slot.Type ? slot.Get(defaults) : null;
        var hasSection = _sections.Of(record) is not null;
        var changed = hasSection && initial is not null ? ChangedDefaults(record, initial) : "";
        var (ofSlot, ofRecord) = (CommentOf(slot), Cell(_comments.Of(record)));
        if (hasSection && ofRecord.Length > 0) ofRecord = Summarize(ofRecord);

        // Without a section this row is the only place for a comment: it gets the one that says more.
        var comment = ofSlot.Length == 0 || (!hasSection && ofRecord.Length > ofSlot.Length) ? ofRecord : ofSlot;
        text.Append($"| {Linked(page, prefix + slot.Name, record)} | {(record == slot.Type ? "block" : "blocks")} | ")
            .Append($"{(slot.Required ? "required" : changed)} | {comment} |\n");
        if (hasSection || HasNoEffect(record)) return;
        DescribeRows(text, page, $"{prefix}{slot.Name} > ", new OptionBody(record), initial);
    }

    /// <summary>The first sentence, for a row that links to the whole comment.</summary>
    private static string Summarize(string comment)
    {
        if (!KnownArgument.NoEffect().IsMatch(comment)) return $"{comment.Split(". ")[0].TrimEnd('.')}.";
        var isRejected = comment.Contains("it is rejected", StringComparison.Ordinal);
        return isRejected ? "Not supported. Setting it is a configuration error." : "Has no effect.";
    }

    private string Linked(string page, string name, Type record) =>
        _sections.Of(record) is { } section ? $"[`{name}`]({section.LinkFrom(page)})" : $"`{name}`";

    /// <summary>A section has the defaults of its type. The place that uses it may begin with others.</summary>
    private static string ChangedDefaults(Type type, object initial)
    {
        var schema = RecordSchema.Of(type);
        var usual = schema.Create();
        return string.Join(", ", schema.Arguments.Values
            .Where(slot => !slot.Required && DefaultOf(slot, initial) != DefaultOf(slot, usual))
            .Select(slot => Code($"{slot.Name} = {(DefaultOf(slot, initial) is [_, ..] value ? value : "\"\"")}")));
    }

    private void DescribeExports(StringBuilder text, Type exports)
    {
        text.Append("## Exports\n\n");
        foreach (var (name, property) in ExportsSchema.Of(exports).Properties)
        {
            var comment = _comments.Of(property.DeclaringType!, property.Name);
            text.Append($"- `{name}`, {TypeNames.Of(property.PropertyType)}. {comment}".TrimEnd()).Append('\n');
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
    private static string DefaultOf(OptionSlot slot, object defaults) =>
        WriteValue(ProgramValues.ToValue(slot.Get(defaults)));

    private static string Code(string text) => text.Length == 0 ? "" : $"`{Cell(text)}`";

    public static string WriteValue(Value value) => value switch
    {
        StringValue { Text.Length: > 0 } text => $"\"{text.Text}\"",
        BoolValue truth => truth.Value ? "true" : "false",
        NumberValue number => number.ToText(),
        ArrayValue { Elements.Count: > 0 } list => $"[{string.Join(", ", list.Elements.Select(WriteValue))}]",
        _ => "",
    };

    private static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal);

    /// <summary>A comment that only repeats its heading, such as "Block `grpc`."</summary>
    [GeneratedRegex(@"^Blocks? `[\w.]+`((,| and| of) `[\w.]+`)*\.$")]
    private static partial Regex OnlyNames();
}
