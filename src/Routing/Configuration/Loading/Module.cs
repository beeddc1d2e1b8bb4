using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Loading;

/// <summary>The loop variable of a <c>foreach</c>, with the current item.</summary>
internal sealed record LoopVariable(string Name, Value Value);

/// <summary>An instance of a module definition: the configuration itself, a custom component, an imported namespace, or
/// an item of a <c>foreach</c>. Its custom components and namespaces are instantiated on first use.</summary>
/// <param name="path">The prefix of the ids of the module's components; empty for the configuration itself.</param>
internal sealed class Module(LoadContext load, ModuleDefinition definition, string path)
{
    // Limits nesting, because a module that imports itself would recurse forever.
    public const int DepthMax = 32;

    private readonly Dictionary<string, Module?> _custom = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Module?> _namespaces = new(StringComparer.Ordinal);

    public LoadContext Load => load;

    public ModuleDefinition Definition => definition;

    /// <summary>The lexically enclosing module, whose declarations and imports are visible here. Null at the top level
    /// of a file.</summary>
    public Module? Outer { get; init; }

    /// <summary>The module that instantiated this one; null for the configuration itself, and for a configuration from
    /// a server.</summary>
    public Module? Parent { get; init; }

    /// <summary>The block that instantiates the module, with its arguments; null unless it is a custom
    /// component.</summary>
    public BlockSyntax? Call { get; init; }

    /// <summary>The loop variable with its item; null unless this module is an instance of a <c>foreach</c>
    /// template.</summary>
    public LoopVariable? Variable { get; init; }

    /// <summary>Whether the module is only instantiated to find errors. Its components never run.</summary>
    public bool IsCheck { get; init; }

    private int Depth { get; init; }

    /// <summary>Returns the configuration-wide id of a block of this module.</summary>
    public string IdOf(string id) => path.Length == 0 ? id : $"{path}/{id}";

    /// <summary>Returns the module of the custom component with this local id.</summary>
    /// <returns>Null if its module is not known yet or has an error.</returns>
    public Module? Custom(string id)
    {
        if (_custom.TryGetValue(id, out var known)) return known;
        return _custom[id] = Make(id, definition.Calls[id]);
    }

    /// <summary>Creates a nested module that sees this module's declarations: a template, or a declaration that is
    /// being checked.</summary>
    public Module Inner(ModuleDefinition inner, string id, LoopVariable? variable, bool isCheck) =>
        new(load, inner, IdOf(id))
        {
            Outer = this, Parent = this, Variable = variable, IsCheck = IsCheck || isCheck, Depth = Depth + 1,
        };

    /// <summary>Returns the module that is imported under a namespace.</summary>
    /// <returns>Null if the module is not known yet or has an error.</returns>
    public Module? Namespace(string name)
    {
        if (_namespaces.TryGetValue(name, out var known)) return known;
        var block = definition.Imports[name];
        if (FilesOf(block) is not { } files || IsTooDeep(block) || !load.TryCountModule(block.NamePlace, IsCheck))
            return _namespaces[name] = null;
        return _namespaces[name] = new Module(
            load, load.Parse(files, IdOf(ConfiguredBlock.IdOf(block)), IsCheck), IdOf(ConfiguredBlock.IdOf(block)))
            {
                Parent = this, IsCheck = IsCheck, Depth = Depth + 1,
            };
    }

    /// <summary>Whether a block name begins with an import or declaration that is visible in this module.</summary>
    public bool Declares(string name)
    {
        var first = name.Split('.')[0];
        for (var at = this; at is not null; at = at.Outer)
            if (at.Definition.Imports.ContainsKey(first) || at.Definition.Declarations.ContainsKey(first)) return true;
        return false;
    }

    /// <summary>Copies errors to <paramref name="found"/>. Those in a custom component get its instance name, because
    /// the same text may work in another instance.</summary>
    public void Report(DiagnosticBag problems, DiagnosticBag found)
    {
        foreach (var problem in problems.Items)
        {
            if (!found.Items.Any(item => (item.WithoutInstance ?? item) == problem))
                found.Add(problem.WithInstance(Maker()));
        }
    }

    /// <summary>Returns the message suffix that names this instance; empty outside a custom component.</summary>
    public string Maker() => MadeBy() is { } block ? $" (in {path}, instantiated at {block.HeaderPlace})" : "";

    private BlockSyntax? MadeBy()
    {
        var at = this;
        while (at is { Call: null }) at = at.Parent;
        return at?.Call;
    }

    private Module? Make(string id, BlockSyntax call)
    {
        if (!TryFind(call, out var home, out var declared) || IsTooDeep(call)) return null;
        for (var at = this; at is not null; at = at.Parent)
        {
            if (!ReferenceEquals(at.Definition, declared)) continue;
            load.Found.Error(call.NamePlace, $"\"{call.Name}\" contains itself", "a module cannot instantiate itself");
            return null;
        }

        if (!load.TryCountModule(call.NamePlace, IsCheck)) return null;
        return new Module(load, declared, IdOf(id))
        {
            Outer = home, Parent = this, Call = call, IsCheck = IsCheck, Depth = Depth + 1,
        };
    }

    private bool TryFind(BlockSyntax call, out Module home, out ModuleDefinition declared)
    {
        (home, declared) = (this, definition);
        string[] parts = call.Name.Split('.');
        for (var at = this; at is not null; at = at.Outer)
        {
            home = at;
            if (parts.Length == 1 && at.Definition.Declarations.TryGetValue(parts[0], out declared!)) return true;
            if (!at.Definition.Imports.ContainsKey(parts[0])) continue;
            if (at.Namespace(parts[0]) is not { } imported) return false;
            home = imported;
            if (parts.Length == 2 && imported.Definition.Declarations.TryGetValue(parts[1], out declared!)) return true;
            load.Found.Error(call.NamePlace, $"module \"{parts[0]}\" declares no \"{string.Join('.', parts[1..])}\"",
                Suggestion.DidYouMean(parts[^1], imported.Definition.Declarations.Keys));
            return false;
        }

        return false;
    }

    private bool IsTooDeep(BlockSyntax block)
    {
        if (Depth < DepthMax) return false;
        load.Found.Error(block.NamePlace, $"modules are nested more than {DepthMax} levels deep",
            "does a module import itself?");
        return true;
    }

    /// <summary>Returns the files that an <c>import</c> block of this module loads.</summary>
    /// <returns>Null when they are not known yet.</returns>
    public IReadOnlyList<SourceFile>? FilesOf(BlockSyntax block)
    {
        if (block.Name != ModuleBlocks.ImportString)
        {
            if (!load.Catalog.TryFind(block.Name, out _)) return null; // already reported
            if (load.ReadBy<ModuleExports>(IdOf(ConfiguredBlock.IdOf(block))) is { } module) return module.Files;
        }
        else if (Evaluation.Find(block.Body, "content") is { } content)
        {
            var name = $"{block.Place.File}:{ConfiguredBlock.IdOf(block)}";
            var value = load.Shape(this, content);
            if (value is StringValue text) return [new SourceFile(name, text.Text)];
            if (value is SecretValue secret) return [new SourceFile(name, secret.Reveal()) { IsSecret = true }];
        }

        if (!IsCheck)
            load.Awaited.Add($"{block.HeaderPlace}: the module {IdOf(ConfiguredBlock.IdOf(block))} is not known");
        return null;
    }
}
