using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Follows variables, which are the arguments of modules and the items of <c>foreach</c>, to the options that
/// use them. A variable has the kind of its strictest use in the file.</summary>
internal sealed class ValueFlows
{
    private const string WholeValue = "";

    private readonly Dictionary<(string Variable, string? Field), OptionKind> _uses = [];
    private readonly HashSet<string> _declared = new(StringComparer.Ordinal);
    private readonly HashSet<string> _loopVariables = new(StringComparer.Ordinal);
    private readonly HashSet<string> _namespaces = [.. AlloyNames.Components.Select(name => name.Split('.')[0])];
    private OptionKind _unused = OptionKind.Plain;

    public ValueFlows(BodySyntax file) => CollectNames(file);

    /// <summary>Increases whenever a variable gets a stricter kind.</summary>
    public int Changes { get; private set; }

    /// <summary>From now on, a variable without a known use is hidden.</summary>
    /// <param name="isComplete">False if a use may be missing, as in a line that does not parse.</param>
    public void Finish(bool isComplete)
    {
        _unused = OptionKind.Unknown;
        if (!isComplete) _uses.Clear();
    }

    /// <returns>The variable that an attribute sets; null if it sets an ordinary option.</returns>
    public string? FindVariable(BlockSyntax? block, string attribute, string module) => (block?.Name, attribute) switch
    {
        (ModuleBlocks.Argument, "default") => $"{module}/{block!.Label?.Text}",
        (ModuleBlocks.Foreach, "collection") => AlloyStrings.FindText(block!.Body, "var"),
        _ => block?.Label is not null && _declared.Contains(block.Name) ? $"{block.Name}/{attribute}" : null,
    };

    /// <summary>Whether a path names a variable or an export. Otherwise it can be a password without quotes.</summary>
    public bool IsReference(IReadOnlyList<string> path) =>
        _loopVariables.Contains(path[0]) || (path.Count > 1 && _namespaces.Contains(path[0]));

    public void AddUse(IReadOnlyList<string> path, string module, OptionKind kind)
    {
        var isArgument = path.Count > 1 && path[0] == ModuleBlocks.Argument;
        if (_unused == OptionKind.Unknown || !(isArgument || _loopVariables.Contains(path[0]))) return;
        var variable = isArgument ? $"{module}/{path[1]}" : path[0];
        Add(variable, null, kind);
        Add(variable, path.ElementAtOrDefault(isArgument ? 3 : 1) ?? WholeValue, kind);
    }

    /// <param name="field">Null for the strictest use of any part.</param>
    public OptionKind GetKind(string variable, string? field = null) =>
        _uses.GetValueOrDefault((variable, field), _uses.ContainsKey((variable, null)) ? OptionKind.Plain : _unused);

    public OptionKind GetKindOfWhole(string variable) => GetKind(variable, WholeValue);

    private void Add(string variable, string? field, OptionKind kind)
    {
        if (_uses.TryGetValue((variable, field), out var known) && known >= kind) return;
        _uses[(variable, field)] = kind;
        Changes++;
    }

    private void CollectNames(BodySyntax body)
    {
        foreach (var block in body.Blocks)
        {
            if (block.Label is not null) _namespaces.Add(block.Name.Split('.')[0]);
            if (block.Name == ModuleBlocks.Declare) _declared.Add(block.Label?.Text ?? "");
            if (block.Name == ModuleBlocks.Foreach) _loopVariables.Add(AlloyStrings.FindText(block.Body, "var"));
            CollectNames(block.Body);
        }
    }
}
