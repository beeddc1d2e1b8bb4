using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Recovery;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Loading;

/// <summary>A block of the configuration that does not run.</summary>
/// <param name="Id">The block's id, as other blocks would refer to it.</param>
/// <param name="Name">The block's name.</param>
/// <param name="Place">The location of the block's name and label.</param>
/// <param name="Reason">Why the block does not run.</param>
public sealed record DisabledBlock(string Id, string Name, SourcePlace Place, string Reason);

/// <summary>The module context of the bodies that are being pruned.</summary>
/// <param name="Shown">The prefix of ids in messages.</param>
/// <param name="Path">The prefix of the ids of running components, without the trailing slash.</param>
/// <param name="Kind">The kind of module that the bodies belong to.</param>
/// <param name="Declared">The imports and declarations of the enclosing modules.</param>
internal sealed record PruningPlace(
    string Shown, string Path, ModuleKind Kind, IReadOnlyCollection<string> Declared)
{
    /// <summary>The files that the node was started with.</summary>
    public static PruningPlace Configuration { get; } = new("", "", ModuleKind.Configuration, []);

    /// <summary>The number of imports that the module is nested in.</summary>
    public int Depth { get; init; }

    /// <summary>The files of an imported module.</summary>
    public static PruningPlace OfModule(string path) => new(path + "/", path, ModuleKind.Import, []);
}

/// <summary>Removes the Alloy blocks that Weir does not support from a configuration, together with the blocks that
/// depend on them. If a list such as <c>forward_to</c> refers to a removed block, only that element is dropped. A
/// component is removed too if such a list becomes empty, or if it refers to a removed block outside a list.</summary>
/// <param name="load">The catalog, and the exports of the components that are already running.</param>
/// <param name="diagnostics">Receives a warning for everything that is removed.</param>
/// <param name="place">The module context of the bodies.</param>
internal sealed class UnsupportedPruning(LoadContext load, DiagnosticBag diagnostics, PruningPlace place)
{
    private const string Code = "disabled";

    // The same limit as for modules. A module that imports itself is rejected when it is instantiated.
    private const int DepthMax = Module.DepthMax;

    // An upper bound on the dot-separated parts of a block's id, including its label.
    private const int PartsMax = 8;

    private static readonly string[] Joining = ["array.concat", "concat"];

    private readonly Dictionary<string, DisabledBlock> _disabled = new(StringComparer.Ordinal);
    private readonly List<DisabledBlock> _inModules = [];

    // The imports and declarations in scope. Their custom components may have the same name as an Alloy component.
    private readonly HashSet<string> _declared = new(place.Declared, StringComparer.Ordinal);

    // For each custom component, by its name: the exports that were removed because they depend on a removed block.
    private readonly Dictionary<string, List<string>> _lostExports = new(StringComparer.Ordinal);

    // The removed exports of each instance of a custom component, as id.export.
    private readonly HashSet<string> _missing = new(StringComparer.Ordinal);

    /// <summary>The removed blocks, in order of discovery.</summary>
    public IReadOnlyList<DisabledBlock> Disabled =>
        [.. _disabled.Values.Where(block => block.Name != ModuleBlocks.Export), .. _inModules];

    /// <param name="trees">Files that together are one configuration.</param>
    public IReadOnlyList<SyntaxTree> Prune(IReadOnlyList<SyntaxTree> trees)
    {
        var bodies = Prune([.. trees.Select(tree => tree.Body)]);
        return [.. trees.Zip(bodies, (tree, body) => tree with { Body = body })];
    }

    /// <param name="bodies">Bodies that together are one scope.</param>
    public IReadOnlyList<BodySyntax> Prune(IReadOnlyList<BodySyntax> bodies)
    {
        var blocks = bodies.SelectMany(body => body.Blocks).ToList();
        _declared.UnionWith(blocks.Where(IsNamed).Select(block => block.Label!.Text));
        foreach (var block in blocks.Where(block => IsNamed(block) && block.Name != ModuleBlocks.Declare))
            FindLostExports(block, bodies);
        bodies = [.. bodies.Select(body => PruneModules(body, blocks))];
        blocks = [.. bodies.SelectMany(body => body.Blocks)];
        foreach (var block in blocks) FindUnsupported(block);
        FindImported(blocks);
        foreach (var block in blocks)
            foreach (var export in _lostExports.GetValueOrDefault(block.Name, []))
                _missing.Add($"{ConfiguredBlock.IdOf(block)}.{export}");
        if (_disabled.Count + _missing.Count == 0) return bodies;
        for (var before = -1; before != _disabled.Count;)
        {
            before = _disabled.Count;
            foreach (var block in blocks)
                if (!_disabled.ContainsKey(ConfiguredBlock.IdOf(block))) Rewrite(block, isReported: false);
        }

        return [.. bodies.Select(Pruned)];
    }

    // Whether the block's label becomes the name or namespace of custom components.
    private static bool IsNamed(BlockSyntax block) => block.Label is not null
        && (block.Name == ModuleBlocks.Declare
            || block.Name.StartsWith(ModuleBlocks.ImportPrefix, StringComparison.Ordinal));

    // Finds the exports that pruning removes from the custom components of an imported module. It reports nothing: the
    // module's own blocks are removed and reported when the module is instantiated.
    private void FindLostExports(BlockSyntax import, IReadOnlyList<BodySyntax> bodies)
    {
        var scratch = load.Scratch;
        var around = new Module(scratch, new ModuleDefinition(place.Kind, bodies, scratch), place.Path);
        var path = around.IdOf(ConfiguredBlock.IdOf(import));
        if (place.Depth == DepthMax || !scratch.TryCountModule(import.NamePlace, isCheck: true)
            || around.FilesOf(import) is not { } files) return;
        var inside = new UnsupportedPruning(scratch, scratch.Found, PruningPlace.OfModule(path) with
        {
            Depth = place.Depth + 1,
        });
        inside.Prune(scratch.Read(files));
        foreach (var (name, lost) in inside._lostExports) _lostExports[$"{import.Label!.Text}.{name}"] = lost;
    }

    // Prunes the bodies of declare and foreach blocks. This is done first, because it can remove exports that other
    // blocks refer to.
    private BodySyntax PruneModules(BodySyntax body, IReadOnlyList<BlockSyntax> around) => new(body.Place,
    [
        .. body.Statements.Select(statement => statement is BlockSyntax block ? PruneModule(block, around) : statement),
    ]);

    private BlockSyntax PruneModule(BlockSyntax block, IReadOnlyList<BlockSyntax> around)
    {
        if (block.Name == ModuleBlocks.Declare)
        {
            var name = block.Label?.Text ?? "";
            // The ids of the imports inside a declaration begin with the id of an instance. Use the first instance,
            // because all instances import the same modules.
            var made = around.FirstOrDefault(other => other.Name == name);
            return PruneInside(block, name, made is null ? block.Name + "." + name : ConfiguredBlock.IdOf(made));
        }

        if (block.Name != ModuleBlocks.Foreach) return block;
        return SyntaxRecovery.With(block, new BodySyntax(block.Body.Place,
        [
            .. block.Body.Statements.Select(statement =>
                statement is BlockSyntax { Name: ModuleBlocks.Template } template
                    ? PruneInside(template, ConfiguredBlock.IdOf(block), ConfiguredBlock.IdOf(block)) : statement),
        ]), block.Name);
    }

    private BlockSyntax PruneInside(BlockSyntax block, string name, string id)
    {
        var kind = block.Name == ModuleBlocks.Template ? ModuleKind.Template : ModuleKind.Declaration;
        var inside = new UnsupportedPruning(load, diagnostics, new PruningPlace(
            $"{place.Shown}{name}/", place.Path.Length == 0 ? id : $"{place.Path}/{id}", kind, _declared)
        {
            Depth = place.Depth,
        });
        var body = inside.Prune([block.Body])[0];
        _inModules.AddRange(inside.Disabled);
        _lostExports[name] =
        [
            .. inside._disabled.Values.Where(lost => lost.Name == ModuleBlocks.Export)
                .Select(lost => lost.Id[(lost.Id.LastIndexOf('.') + 1)..]),
        ];
        return SyntaxRecovery.With(block, body, block.Name);
    }

    private void FindUnsupported(BlockSyntax block)
    {
        if (load.Catalog.TryFind(block.Name, out _) || _declared.Contains(block.Name.Split('.')[0])) return;
        if (AlloyNames.IsComponent(block.Name) || IsImport(block))
            Disable(block, block.NamePlace, "Weir does not support it");
    }

    // Disables the custom components that a disabled import would have declared.
    private void FindImported(List<BlockSyntax> blocks)
    {
        var missing = blocks.Where(block => IsImport(block) && _disabled.ContainsKey(ConfiguredBlock.IdOf(block)))
            .Select(block => block.Label?.Text).ToList();
        foreach (var block in blocks)
            if (missing.Contains(block.Name.Split('.')[0]))
                Disable(block, block.NamePlace, "the module that it comes from is not imported");
    }

    private static bool IsImport(BlockSyntax block) => block.Name != ModuleBlocks.ImportString
        && block.Name.StartsWith(ModuleBlocks.ImportPrefix, StringComparison.Ordinal);

    private void Disable(BlockSyntax block, SourcePlace at, string reason)
    {
        var id = ConfiguredBlock.IdOf(block);
        if (_disabled.TryAdd(id, new DisabledBlock(place.Shown + id, block.Name, block.HeaderPlace, reason)))
            diagnostics.Warning(at, $"{place.Shown}{id} does not run: {reason}", code: Code);
    }

    private BodySyntax Pruned(BodySyntax body) => new(body.Place,
    [
        .. body.Statements.Where(statement =>
                statement is not BlockSyntax block || !_disabled.ContainsKey(ConfiguredBlock.IdOf(block)))
            .Select(statement => statement is BlockSyntax block ? Rewrite(block, isReported: true) : statement),
    ]);

    /// <summary>Removes references to disabled blocks, and disables the block itself if it cannot work without
    /// them.</summary>
    private BlockSyntax Rewrite(BlockSyntax block, bool isReported) => block.Name == ModuleBlocks.Declare
        ? block : SyntaxRecovery.With(block, Rewrite(block.Body, block, isReported), block.Name);

    private BodySyntax Rewrite(BodySyntax body, BlockSyntax owner, bool isReported)
    {
        var statements = new List<StatementSyntax>(body.Statements.Count);
        foreach (var statement in body.Statements)
        {
            if (statement is BlockSyntax { Name: ModuleBlocks.Template } && owner.Name == ModuleBlocks.Foreach)
            {
                statements.Add(statement); // a template is its own scope, and is pruned separately
                continue;
            }

            if (statement is BlockSyntax nested)
            {
                statements.Add(SyntaxRecovery.With(nested, Rewrite(nested.Body, owner, isReported), nested.Name));
                continue;
            }

            var attribute = (AttributeSyntax)statement;
            if (Rewrite(attribute.Value, isReported) is { } value)
            {
                statements.Add(ReferenceEquals(value, attribute.Value) ? attribute
                    : new AttributeSyntax(attribute.Name, attribute.NamePlace, value));
            }
            // Disable a component that needs a removed block. A settings block such as logging only loses the argument,
            // and still applies.
            else if (!load.Catalog.TryFind(owner.Name, out var description) || description.IsComponent)
            {
                Disable(owner, attribute.Value.Place,
                    $"\"{attribute.Name}\" needs {string.Join(", ", DisabledIn(attribute.Value))}, which does not run");
            }
        }

        return new BodySyntax(body.Place, statements);
    }

    /// <returns>Null if nothing of the expression is left.</returns>
    private ExpressionSyntax? Rewrite(ExpressionSyntax expression, bool isReported)
    {
        if (DisabledIn(expression).Count == 0) return expression;
        switch (expression)
        {
            case ArraySyntax array when Left(array.Elements, isReported) is { Count: > 0 } elements:
                return new ArraySyntax(array.Place, elements, array.Height);
            case CallSyntax call when Joining.Contains(call.Function.Place.Text.ToString())
                && Left(call.Arguments, isReported) is { Count: > 0 } arguments:
                return new CallSyntax(call.Place, call.Function, arguments, call.Height);
            case ParenthesizedSyntax parenthesized when Rewrite(parenthesized.Inside, isReported) is { } inside:
                return new ParenthesizedSyntax(parenthesized.Place, inside);
            default: return null;
        }
    }

    private List<ExpressionSyntax> Left(IReadOnlyList<ExpressionSyntax> expressions, bool isReported)
    {
        var left = new List<ExpressionSyntax>(expressions.Count);
        foreach (var expression in expressions)
        {
            if (Rewrite(expression, isReported) is { } kept) left.Add(kept);
            else if (isReported && expression is not ArraySyntax) // a list's elements are already reported
                diagnostics.Warning(expression.Place,
                    $"this reference is ignored: {string.Join(", ", DisabledIn(expression))} does not run", code: Code);
        }

        return left;
    }

    private List<string> DisabledIn(ExpressionSyntax expression) =>
    [
        .. References.In(expression).Select(reference => DisabledOf(reference.Path)).OfType<string>().Distinct(),
    ];

    private string? DisabledOf(IReadOnlyList<string> path)
    {
        for (var parts = Math.Min(path.Count, PartsMax); parts > 0; parts--)
        {
            var id = string.Join('.', path.Take(parts));
            if (_disabled.ContainsKey(id) || _missing.Contains(id)) return id;
        }

        return null;
    }
}
