using System.Reflection;
using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Recovery;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>The block or option that a piece of text belongs to.</summary>
internal readonly record struct Scope(string Name, OptionKind Kind)
{
    public static readonly Scope Root = new("", OptionKind.Block);

    public bool IsReadable => Kind <= OptionKind.Plain;

    public bool IsSensitive => Kind >= OptionKind.Url;

    public bool IsSecret => Kind >= OptionKind.Header;
}

/// <summary>Gives the <see cref="OptionKind"/> of every option and block, which decides how much of its value is shown.
/// Alloy syntax and YAML each have their own schema. A name in the wrong block, as after a missing brace, gets the
/// strictest kind that it has anywhere.</summary>
internal sealed partial class DisplaySchema
{
    /// <summary>Stands for any block, or for any name in a block.</summary>
    public const string Any = "*";

    private const int TypingErrorsMax = 2;

    private readonly Dictionary<(string Block, string Name), OptionKind> _kinds = [];
    private readonly Dictionary<string, OptionKind> _strictest = new(StringComparer.Ordinal);
    private readonly Dictionary<string, OptionKind> _blocks = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Name, Type Record), OptionKind> _records = [];

    public static DisplaySchema ForAlloy(params Assembly[] assemblies)
    {
        var schema = new DisplaySchema();
        var catalog = ComponentCatalog.Scan(assemblies);
        foreach (var name in catalog.Names)
            if (catalog.TryFind(name, out var block)) schema.AddRecord("", name, block.Options);
        schema.AddRecord("", ModuleBlocks.ImportString, typeof(ImportStringOptions));
        schema.AddRecord("", ModuleBlocks.Argument, typeof(ArgumentOptions));
        schema.AddRecord("", ModuleBlocks.Foreach, typeof(ForeachOptions));
        foreach (var name in (string[])[ModuleBlocks.Declare, ModuleBlocks.Argument, ModuleBlocks.Foreach])
            schema.Add("", name, OptionKind.Block);
        // These values may be secrets, depending on where they are used, so they are hidden by default.
        schema.Add(ModuleBlocks.Argument, "default", OptionKind.Unknown);
        schema.Add(ModuleBlocks.Foreach, "collection", OptionKind.Unknown);
        schema.Add("", ModuleBlocks.Export, OptionKind.Unknown);
        // Weir accepts these with a warning that quotes them. They are paths, durations and labels.
        foreach (var foreign in ForeignStatement.All.Where(foreign => foreign.Verdict != ForeignVerdict.Refused))
        {
            var kind = foreign.Verdict == ForeignVerdict.Ignored ? OptionKind.Plain
                : schema._kinds.GetValueOrDefault((foreign.Block, foreign.Hint), OptionKind.Unknown);
            if (kind <= OptionKind.Plain) schema._kinds.TryAdd((foreign.Block, foreign.Name), kind);
        }

        return schema;
    }

    public static OptionKind Stricter(OptionKind first, OptionKind second) => first > second ? first : second;

    public void Add(string block, string name, OptionKind kind)
    {
        _kinds[(block, name)] = Stricter(kind, _kinds.GetValueOrDefault((block, name)));
        _strictest[name] = Stricter(kind, _strictest.GetValueOrDefault(name));
        if (kind is OptionKind.Open or OptionKind.Block)
            _blocks[name] = Stricter(kind, _blocks.GetValueOrDefault(name));
    }

    /// <summary>Adds a block with all its options and nested blocks.</summary>
    public OptionKind AddRecord(string parent, string name, Type record)
    {
        // Visit each record only once, because a stage can contain itself.
        if (_records.TryAdd((name, record), OptionKind.Open))
        {
            var schema = RecordSchema.Of(record);
            var kinds = new List<OptionKind>();
            foreach (var argument in schema.Arguments.Values)
            {
                kinds.Add(OptionKinds.Classify(argument));
                Add(name, argument.Name, kinds[^1]);
            }

            foreach (var block in schema.Blocks.Values)
                kinds.Add(AddRecord(name, block.Name, ValueTypes.ListElement(block.Type) ?? block.Type));
            foreach (var (member, type) in schema.Members) kinds.Add(AddRecord(name, member, type));
            if (kinds.Exists(kind => kind > OptionKind.Plain)) _records[(name, record)] = OptionKind.Block;
        }

        Add(parent, name, _records[(name, record)]);
        return _records[(name, record)];
    }

    public bool Has(string name) => _strictest.ContainsKey(name);

    public bool Has(Scope block, string name) => _kinds.ContainsKey((block.Name, name));

    /// <summary>Whether a key can be shown. A missing colon or equals sign, or a stray comma, makes a value part of a
    /// key.</summary>
    public bool IsSafeKey(Scope parent, string key) => Has(key) || (!parent.IsSecret && Key().IsMatch(key));

    /// <param name="isNested">Whether the name introduces a block or a map.</param>
    public Scope Enter(Scope parent, string name, bool isNested)
    {
        // The user names the entries of some maps, such as blackbox modules.
        if (isNested && _kinds.TryGetValue((parent.Name, Any), out var kind)) return new Scope(Any + parent.Name, kind);
        return new Scope(name, Classify(parent, name, isNested));
    }

    private OptionKind Classify(Scope parent, string name, bool isNested)
    {
        // Show forward_to even in unknown and custom components, where it also lists receivers.
        if (parent.Kind == OptionKind.Unknown && name == "forward_to") return OptionKind.Plain;
        var entry = OptionKinds.ClassifyEntry(parent.Kind, name);
        if (parent.IsSensitive || entry != parent.Kind) return entry;
        if (_kinds.TryGetValue((parent.Name, name), out var kind))
            return parent.Kind == OptionKind.Open && kind == OptionKind.Plain ? OptionKind.Open : kind;

        var elsewhere = _strictest.GetValueOrDefault(name, OptionKind.Unknown);
        if (isNested && _blocks.GetValueOrDefault(name) == OptionKind.Block) return OptionKind.Block;
        if (isNested && OptionKinds.ClassifyMap(name) != OptionKind.Plain) return OptionKinds.ClassifyMap(name);
        // Treat a name such as X-Api-Key in a plain map as an HTTP header. Label names have no hyphen, so wrong
        // indentation has probably put a header among the labels.
        if (parent.Kind == OptionKind.Plain && HeaderName().IsMatch(name))
            return OptionKinds.ClassifyEntry(OptionKind.Headers, name);
        if (parent.IsReadable)
        {
            var isSecret = OptionKinds.SuggestsSecret(name) && (!isNested || elsewhere == OptionKind.Secret);
            return isSecret ? OptionKind.Secret : parent.Kind;
        }

        if (_kinds.TryGetValue((Any, name), out kind)) return kind;
        if (isNested) return elsewhere == OptionKind.Unknown && IsMistypedOpenBlock(name) ? OptionKind.Open : elsewhere;
        return OptionKinds.SuggestsSecret(name) ? OptionKind.Secret : elsewhere;
    }

    private bool IsMistypedOpenBlock(string name)
    {
        if (!name.AsSpan().ContainsAny('.', '_') || AlloyNames.Components.Contains(name)) return false;
        var closest = Suggestion.Closest(name, _strictest.Keys);
        return closest is not null && _strictest[closest] == OptionKind.Open
            && Suggestion.Distance(name, closest) <= TypingErrorsMax;
    }

    [GeneratedRegex(@"^(?:x|[A-Z]\w*)-[\w-]+$")]
    private static partial Regex HeaderName();

    // Matches a key that is safe to show. It excludes 32 letters or digits in a row, as in a private key, and a
    // secret's name that runs into its value.
    [GeneratedRegex(@"^(?!.*[A-Za-z0-9/]{32})(?!.*(?:password|_token|_secret|credentials)[^\W_]{5})[\w./\[\]-]+\z")]
    private static partial Regex Key();
}
