using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Loading;

/// <summary>Traverses a module and all modules that it instantiates. It checks every block, and lists those that will
/// run.</summary>
internal sealed class ModuleWalk(LoadContext load)
{
    private readonly HashSet<ModuleDefinition> _checked = new(ReferenceEqualityComparer.Instance);

    private List<ConfiguredBlock> _examined = [];

    /// <summary>The blocks that will run. For each module, its imports come first, then its own blocks in file order,
    /// and then the blocks of its custom components and <c>foreach</c> items.</summary>
    public List<ConfiguredBlock> Blocks { get; } = [];

    /// <summary>The blocks in templates whose collection is empty or not known yet.</summary>
    public List<ConfiguredBlock> Templates { get; } = [];

    public void Walk(Module module)
    {
        var definition = module.Definition;
        if (!module.IsCheck) load.Use.Mark(definition, module.Maker());
        foreach (var (name, declaration) in definition.Declarations)
            if (_checked.Add(declaration))
                Walk(module.Inner(declaration, $"{ModuleBlocks.Declare}.{name}", null, isCheck: true));
        foreach (var (name, block) in definition.Imports) WalkImport(module, name, block);
        foreach (var (description, syntax) in definition.Blocks)
        {
            Add(module, description, syntax);
            if (description.Exports == typeof(ServedConfiguration)) WalkServed(module.IdOf(syntax.Name));
        }

        foreach (var (id, call) in definition.Calls) WalkCall(module, id, call);
        foreach (var argument in definition.Arguments.Values) Check(module, typeof(ArgumentOptions), argument);
        foreach (var export in definition.Exports.Values) Check(module, typeof(ExportOptions), export);
        foreach (var loop in definition.Loops) WalkLoop(module, loop);
    }

    private void Add(Module module, BlockDescription description, BlockSyntax syntax)
    {
        var evaluation = Check(module, description.Options, syntax);
        (module.IsCheck ? _examined : Blocks).Add(
            new ConfiguredBlock(description, syntax, module, evaluation.Read, evaluation.MetUnknownModule));
    }

    /// <summary>Type-checks a block against the exports that it refers to. Their values are only known at run
    /// time.</summary>
    private Evaluation Check(Module module, Type options, BlockSyntax syntax)
    {
        var problems = new DiagnosticBag();
        var evaluation = new Evaluation(static _ => null, isStrict: false, problems);
        if (load.Syntax.CountIn(syntax) == 0)
            new Binder(new ModuleScope(module, evaluation), problems).Bind(options, syntax);
        module.Report(problems, load.Found);
        return evaluation;
    }

    private void WalkImport(Module module, string name, BlockSyntax block)
    {
        if (block.Name == ModuleBlocks.ImportString) Check(module, typeof(ImportStringOptions), block);
        else if (load.Catalog.TryFind(block.Name, out var description)) Add(module, description, block);
        else load.Unsupported(block, module.Definition);
        if (module.Namespace(name) is { } imported) Walk(imported);
    }

    // Walks the configuration that a server has sent, if there is one yet. Until then, the rest runs without it.
    private void WalkServed(string id)
    {
        if (load.ReadBy<ServedConfiguration>(id) is not { } served) return;
        Walk(new Module(load, load.Parse([served.File], id, isCheck: false, ModuleKind.Served), id));
    }

    private void WalkCall(Module module, string id, BlockSyntax call)
    {
        if (!module.Declares(call.Name))
        {
            load.Unsupported(call, module.Definition);
            return;
        }

        if (call.Label is null)
            load.Found.Error(call.NamePlace, $"\"{call.Name}\" needs a label", $"{call.Name} \"default\" {{ … }}");
        if (call.Label is null || load.Syntax.CountIn(call) > 0) return;
        var problems = new DiagnosticBag();
        var evaluation = new Evaluation(static _ => null, isStrict: false, problems);
        foreach (var attribute in call.Body.Attributes) evaluation.Evaluate(module, attribute.Value);
        if (module.Custom(id) is { } made)
        {
            CheckArguments(made, call, evaluation, problems);
            module.Report(problems, load.Found);
            Walk(made);
        }
        else
        {
            module.Report(problems, load.Found);
        }
    }

    private static void CheckArguments(Module made, BlockSyntax call, Evaluation evaluation, DiagnosticBag problems)
    {
        var arguments = made.Definition.Arguments;
        var given = new HashSet<string>(StringComparer.Ordinal);
        foreach (var attribute in call.Body.Attributes)
        {
            if (!given.Add(attribute.Name))
                problems.Error(attribute.NamePlace, $"attribute \"{attribute.Name}\" may only be given once");
            else if (!arguments.ContainsKey(attribute.Name))
                problems.Error(attribute.NamePlace, $"unrecognized attribute \"{attribute.Name}\" in {call.Name}",
                    Suggestion.DidYouMean(attribute.Name, arguments.Keys)
                    ?? $"declare it with argument \"{attribute.Name}\" {{ }}");
        }

        foreach (var block in call.Body.Blocks)
            problems.Error(block.NamePlace, $"unrecognized block \"{block.Name}\" in {call.Name}",
                "a custom component accepts only arguments");
        foreach (var (name, declared) in arguments)
        {
            if (given.Contains(name)) continue;
            var optional = Evaluation.Find(declared.Body, "optional") is { } value
                ? evaluation.Evaluate(made, value) : null;
            if (optional is not BoolValue { Value: true })
                problems.Error(call.HeaderPlace, $"missing required attribute \"{name}\" in {call.Name}");
        }
    }

    private void WalkLoop(Module module, Loop loop)
    {
        var id = ConfiguredBlock.IdOf(loop.Arguments);
        Check(module, typeof(ForeachOptions), loop.Arguments);
        if (load.BindShape<ForeachOptions>(module, loop.Arguments) is not { } options) return;
        if (!StringLiteral.IsIdentifier(options.Variable))
            load.Found.Error(loop.Arguments.HeaderPlace,
                $"var: \"{options.Variable}\" is not a name that expressions can use",
                "use letters, digits and underscores");
        var collection = Evaluation.Find(loop.Arguments.Body, "collection");
        var isKnown = !module.IsCheck && collection is not null
            && load.Shape(module, collection) is not UnknownValue;
        var hasItems = isKnown && options.Collection.Count > 0;
        if (_checked.Add(loop.Template) || !hasItems)
        {
            var examined = Examine(module.Inner(
                loop.Template, id, new(options.Variable, UnknownValue.Untyped), isCheck: true));
            if (!hasItems && !module.IsCheck) Templates.AddRange(examined);
        }

        if (module.IsCheck) return;
        if (!isKnown)
        {
            load.Use.Mark(loop.Template, module.Maker());
            load.Awaited.Add($"{loop.Arguments.HeaderPlace}: the collection of {module.IdOf(id)} is not known");
        }

        if (!hasItems) return;
        foreach (var (name, item) in LoopItems.Of(options))
            if (load.TryCountModule(loop.Arguments.HeaderPlace, isCheck: false))
                Walk(module.Inner(loop.Template, $"{id}/{name}", new(options.Variable, item), isCheck: false));
    }

    /// <summary>Checks a template with an unknown item, and returns its blocks.</summary>
    private List<ConfiguredBlock> Examine(Module template)
    {
        var outside = _examined;
        _examined = [];
        Walk(template);
        var examined = _examined;
        _examined = outside;
        return examined;
    }
}
