using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Loading;

/// <summary>A <c>foreach</c> block.</summary>
/// <param name="Arguments">The block without its template.</param>
internal sealed record Loop(BlockSyntax Arguments, ModuleDefinition Template);

/// <summary>The statements of a module, grouped by kind, with their names and labels checked. All instances of the
/// module share one definition.</summary>
internal sealed class ModuleDefinition
{
    private readonly LoadContext _load;
    private readonly Dictionary<string, SourcePlace> _ids = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SourcePlace> _names = new(StringComparer.Ordinal);

    public ModuleDefinition(ModuleKind kind, IReadOnlyList<BodySyntax> bodies, LoadContext load)
    {
        (Kind, _load) = (kind, load);
        Folder = bodies.Count == 0 ? "" : Path.GetDirectoryName(bodies[0].Place.File) ?? "";
        foreach (var body in bodies)
        {
            foreach (var attribute in body.Attributes) Add(attribute);
            foreach (var block in body.Blocks) Add(block);
        }
    }

    public ModuleKind Kind { get; }

    /// <summary>The value of <c>module_path</c> in the module.</summary>
    public string Folder { get; }

    /// <summary>The components and, in the configuration itself, the blocks that configure the node; in file
    /// order.</summary>
    public List<(BlockDescription Description, BlockSyntax Syntax)> Blocks { get; } = [];

    /// <summary>The components by their id within the module. Those with errors are included, so that references to
    /// them cause no further errors.</summary>
    public Dictionary<string, BlockDescription> Components { get; } = new(StringComparer.Ordinal);

    /// <summary>The blocks whose name is not in the catalog, by their id within the module. Most are custom
    /// components.</summary>
    public Dictionary<string, BlockSyntax> Calls { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, ModuleDefinition> Declarations { get; } = new(StringComparer.Ordinal);

    /// <summary>The <c>import</c> blocks, by namespace.</summary>
    public Dictionary<string, BlockSyntax> Imports { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, BlockSyntax> Arguments { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, BlockSyntax> Exports { get; } = new(StringComparer.Ordinal);

    public List<Loop> Loops { get; } = [];

    private DiagnosticBag Found => _load.Found;

    private void Add(AttributeSyntax attribute)
    {
        // An attribute with a syntax error may have been meant as a block.
        if (_load.Syntax.CountIn(attribute) > 0) _load.Syntax.MissesStatements = true;
        else if (Kind == ModuleKind.Declaration)
            Found.Error(attribute.NamePlace,
                $"attribute \"{attribute.Name}\" is not allowed in the body of a declaration",
                $"an argument is declared with argument \"{attribute.Name}\" {{ … }}");
        else
            Found.Error(attribute.NamePlace, $"attribute \"{attribute.Name}\" is outside of any block",
                "only blocks are allowed at the top level of a file");
    }

    private void Add(BlockSyntax block)
    {
        switch (block.Name)
        {
            case ModuleBlocks.Declare: AddDeclaration(block); break;
            case ModuleBlocks.Argument: AddPart(block, Arguments); break;
            case ModuleBlocks.Export: AddPart(block, Exports); break;
            case ModuleBlocks.Foreach when IsAllowedHere(block): AddLoop(block); break;
            case ModuleBlocks.Foreach: break;
            case var name when name.StartsWith(ModuleBlocks.ImportPrefix, StringComparison.Ordinal):
                AddImport(block);
                break;
            default: AddComponent(block); break;
        }
    }

    private void AddDeclaration(BlockSyntax block)
    {
        if (!HasLabel(block)) return;
        var name = block.Label!.Text;
        if (_load.IsKnownName(name))
            Found.Error(block.Label.Place, $"\"{name}\" is already the name of a component", "choose another name");
        if (IsFirstOfName(block))
        {
            var declaration = new ModuleDefinition(ModuleKind.Declaration, [block.Body], _load);
            Declarations.Add(name, declaration);
            _load.Use.Add(declaration, block.Body.Place, $"declare \"{name}\"");
        }
    }

    private void AddImport(BlockSyntax block)
    {
        if (HasLabel(block) && IsFirstOfName(block)) Imports.Add(block.Label!.Text, block);
    }

    private void AddPart(BlockSyntax block, Dictionary<string, BlockSyntax> parts)
    {
        if (Kind != ModuleKind.Declaration)
            Found.Error(block.NamePlace, $"block \"{block.Name}\" is outside of a declaration",
                "move it into declare \"name\" { … }");
        else if (HasLabel(block) && IsFirst(ConfiguredBlock.IdOf(block), block)) parts.Add(block.Label!.Text, block);
    }

    private void AddLoop(BlockSyntax block)
    {
        _load.CheckStability(Stability.Experimental, block);
        if (!HasLabel(block) || !IsFirst(ConfiguredBlock.IdOf(block), block)) return;
        var templates = block.Body.Blocks.Where(inner => inner.Name == ModuleBlocks.Template).ToList();
        if (templates is not [var template])
        {
            Found.Error(block.HeaderPlace, $"\"foreach\" requires one \"template\" block, found {templates.Count}",
                "put the components into template { … }");
            return;
        }

        var rest = new BodySyntax(block.Body.Place, [.. block.Body.Statements.Where(part => part != template)]);
        var definition = new ModuleDefinition(ModuleKind.Template, [template.Body], _load);
        _load.Use.Add(definition, template.Body.Place, $"foreach \"{block.Label!.Text}\", which has no items");
        Loops.Add(new Loop(
            new BlockSyntax(block.Name, block.NamePlace, block.Label, rest, block.Open, block.Close), definition));
    }

    private void AddComponent(BlockSyntax block)
    {
        var id = ConfiguredBlock.IdOf(block);
        if (!IsAllowedHere(block)) return;
        if (!_load.Catalog.TryFind(block.Name, out var description))
        {
            if (IsFirst(id, block)) Calls.Add(id, block);
            return;
        }

        if (description.IsComponent) Components[id] = description;
        else if (Kind != ModuleKind.Configuration)
        {
            Found.Error(block.NamePlace, Kind == ModuleKind.Served
                ? $"block \"{block.Name}\" configures the node: it is only allowed in the node's local files"
                : $"block \"{block.Name}\" configures the node: it is not allowed in a module");
            return;
        }

        _load.CheckStability(description.Stability, block);
        if (description.IsRepeatable && block.Label is null && TryAppend(block)) return;
        if (CheckLabel(description, block) & IsFirst(id, block)) Blocks.Add((description, block));
    }

    /// <summary>Appends the block's statements to those of the first block with its name.</summary>
    /// <returns>False if there is no earlier block.</returns>
    private bool TryAppend(BlockSyntax block)
    {
        var index = Blocks.FindIndex(known => known.Syntax.Name == block.Name);
        if (index < 0) return false;
        if (_load.Syntax.CountIn(block) > 0) return true; // its syntax errors are reported, and would cause others
        var (description, first) = Blocks[index];
        var body = new BodySyntax(first.Body.Place, [.. first.Body.Statements, .. block.Body.Statements]);
        var joined = new BlockSyntax(first.Name, first.NamePlace, null, body, first.Open, first.Close);
        Blocks[index] = (description, joined);
        return true;
    }

    private bool IsAllowedHere(BlockSyntax block)
    {
        if (Kind != ModuleKind.Import) return true;
        Found.Error(block.NamePlace, $"block \"{block.Name}\" is in a module outside of any declaration",
            "an imported file may only contain declare and import blocks");
        return false;
    }

    private bool HasLabel(BlockSyntax block)
    {
        if (block.Label is { Text.Length: > 0 }) return true;
        Found.Error(block.NamePlace, $"\"{block.Name}\" needs a label", $"{block.Name} \"name\" {{ … }}");
        return false;
    }

    private bool CheckLabel(BlockDescription description, BlockSyntax block)
    {
        if (description.NeedsLabel == block.Label is not null) return true;
        if (block.Label is { } label)
            Found.Error(label.Place, $"\"{block.Name}\" does not accept a label", "remove it");
        else Found.Error(block.NamePlace, $"\"{block.Name}\" needs a label", $"{block.Name} \"default\" {{ … }}");
        return false;
    }

    private bool IsFirst(string id, BlockSyntax block) => IsFirst(_ids, id, block);

    // Declarations and imports share one set of names.
    private bool IsFirstOfName(BlockSyntax block) => IsFirst(_names, block.Label!.Text, block);

    private bool IsFirst(Dictionary<string, SourcePlace> known, string id, BlockSyntax block)
    {
        if (known.TryAdd(id, block.HeaderPlace)) return true;
        var hint = block.Label is null ? "merge the two blocks" : "give it another label";
        Found.Error(block.HeaderPlace, $"\"{id}\" is already declared at {known[id]}", hint);
        return false;
    }
}
