using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Recovery;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Loading;

/// <summary>The state that all modules share while one configuration is loaded.</summary>
/// <param name="exportsOf">Returns the exports of a running component, and null for others.</param>
/// <param name="found">Receives the errors.</param>
/// <param name="skipsUnsupported">Whether Alloy blocks that the catalog lacks are removed from imported
/// modules.</param>
internal sealed class LoadContext(
    IComponentCatalog catalog, IScope library, Stability least, Func<string, object?> exportsOf, DiagnosticBag found,
    bool skipsUnsupported = false)
{
    // The limit on module instances. Modules that each instantiate the next one twice would grow exponentially.
    private const int ModulesMax = 10_000;

    public const string UnsupportedCode = "unsupported";
    private const string Skipping = "weir run --skip-unsupported runs the rest without it";

    private int _modules;
    private int _checks;
    private LoadContext? _scratch;
    private bool _isScratch;

    public IComponentCatalog Catalog => catalog;

    public IScope Library => library;

    public DiagnosticBag Found => found;

    public SyntaxErrors Syntax { get; } = new();

    public DefinitionUse Use { get; } = new();

    /// <summary>The files of imported modules.</summary>
    public List<SourceFile> Imported { get; } = [];

    /// <summary>The components whose exports determine the set of components.</summary>
    public HashSet<string> ShapedBy { get; } = new(StringComparer.Ordinal);

    /// <summary>Messages about the modules and collections that are unknown until some component runs.</summary>
    public List<string> Awaited { get; } = [];

    /// <summary>The unsupported blocks that were removed from imported modules.</summary>
    public List<DisabledBlock> Disabled { get; } = [];

    /// <param name="place">The location of the block that instantiates the module.</param>
    /// <param name="isCheck">Whether the module is only instantiated to find errors. These are counted separately, so
    /// they leave room for those that run.</param>
    /// <returns>False if there are too many modules. The error has been reported.</returns>
    public bool TryCountModule(SourcePlace place, bool isCheck)
    {
        var count = isCheck ? ++_checks : ++_modules;
        if (count == ModulesMax)
            found.Error(place, $"there are more than {ModulesMax} modules",
                "check for modules that instantiate other modules several times");
        return count < ModulesMax;
    }

    public bool IsKnownName(string name) => catalog.TryFind(name, out _);

    /// <summary>Returns the exports of a running block, such as an import, and records that the configuration depends
    /// on them. Null before the block has run.</summary>
    public T? ReadBy<T>(string id)
        where T : class
    {
        ShapedBy.Add(id);
        return exportsOf(id) as T;
    }

    /// <summary>Evaluates an expression that determines the set of components. Returns an unknown value if it cannot be
    /// evaluated yet.</summary>
    public Value Shape(Module module, ExpressionSyntax expression)
    {
        var problems = new DiagnosticBag();
        var evaluation = new Evaluation(exportsOf, isStrict: false, problems);
        var value = evaluation.Evaluate(module, expression);
        ShapedBy.UnionWith(evaluation.Read.Select(reference => reference.Component));
        module.Report(problems, found);
        return Evaluator.IsUnknown(value) ? UnknownValue.Untyped : value;
    }

    /// <summary>Binds a block that determines the set of components.</summary>
    /// <returns>Null if the block has an error, which has been reported.</returns>
    public T? BindShape<T>(Module module, BlockSyntax block)
        where T : class
    {
        if (Syntax.CountIn(block) > 0) return null;
        var problems = new DiagnosticBag();
        var evaluation = new Evaluation(exportsOf, isStrict: false, problems);
        var options = new Binder(new ModuleScope(module, evaluation), problems).Bind<T>(block);
        ShapedBy.UnionWith(evaluation.Read.Select(reference => reference.Component));
        module.Report(problems, found);
        return options;
    }

    /// <summary>A context with the same settings, whose errors and dependencies are kept separate from this
    /// one's.</summary>
    public LoadContext Scratch => _isScratch ? this
        : _scratch ??= new LoadContext(catalog, library, least, exportsOf, new DiagnosticBag()) { _isScratch = true };

    /// <param name="files">The files of one module.</param>
    /// <param name="path">The prefix of the ids of the module's components.</param>
    /// <param name="isCheck">Whether the module is only checked, and never runs.</param>
    public ModuleDefinition Parse(
        IReadOnlyList<SourceFile> files, string path, bool isCheck, ModuleKind kind = ModuleKind.Import)
    {
        var bodies = Read(files);
        if (skipsUnsupported)
        {
            var pruning = new UnsupportedPruning(this, found, PruningPlace.OfModule(path) with { Kind = kind });
            bodies = pruning.Prune(bodies);
            if (!isCheck) Disabled.AddRange(pruning.Disabled);
        }

        return new ModuleDefinition(kind, bodies, this);
    }

    /// <summary>Parses files, and returns their bodies after syntax recovery.</summary>
    public IReadOnlyList<BodySyntax> Read(IReadOnlyList<SourceFile> files)
    {
        SyntaxTree[] trees = [.. files.Select(Parser.Parse)];
        foreach (var tree in trees)
        {
            Imported.Add(tree.Source);
            found.AddRange(tree.Diagnostics);
            Syntax.Add(tree);
        }

        return [.. SyntaxRecovery.Recover(trees, found).Select(tree => tree.Body)];
    }

    public void CheckStability(Stability stability, BlockSyntax block)
    {
        if (stability >= least) return;
        var level = stability == Stability.Experimental ? "experimental" : "public-preview";
        found.Error(block.NamePlace, $"\"{block.Name}\" is {level}", $"allow it with --stability.level={level}");
    }

    /// <summary>Reports an error for a block that is neither supported nor declared.</summary>
    /// <param name="module">The module that has the block.</param>
    public void Unsupported(BlockSyntax block, ModuleDefinition module)
    {
        var name = block.Name;
        if (AlloyNames.ConfigurationBlocks.Contains(name))
            found.Error(block.NamePlace, $"block \"{name}\" is known, but not supported by Weir yet",
                Skipping, UnsupportedCode);
        else if (AlloyNames.Components.Contains(name))
            found.Add(new Diagnostic(DiagnosticSeverity.Error, block.NamePlace,
                $"component \"{name}\" is known, but not supported by Weir yet", AlloySubstitutes.Of(name) + Skipping)
            {
                Code = UnsupportedCode,
                Example = AlloySubstitutes.ScrapeBlockOf(name, block.Label?.Text, FindSampleReceivers(block, module)),
            });
        else if (AlloyNames.IsComponent(name)) // only by its prefix: it may be from another Alloy version
            found.Error(block.NamePlace, $"unrecognized component \"{name}\"",
                AlloySubstitutes.NewNameOf(name) ?? SimilarInFamily(name) ?? $"check the spelling; or {Skipping}",
                UnsupportedCode);
        else
            found.Error(block.NamePlace, $"unrecognized component \"{name}\"",
                Suggestion.DidYouMean(name,
                    catalog.Names.Concat(AlloyNames.Components).Concat(AlloyNames.ConfigurationBlocks)));
    }

    /// <summary>Finds where the samples of an exporter should go: to the receivers of the component that scrapes it,
    /// or else to the first destination for samples.</summary>
    /// <returns>An expression for <c>forward_to</c>; null if the module has neither.</returns>
    private static string? FindSampleReceivers(BlockSyntax exporter, ModuleDefinition module)
    {
        var blocks = module.Blocks.Select(block => block.Syntax).ToList();
        var scrape = blocks.Find(block => block.Name == "prometheus.scrape"
            && ListReferences(block, "targets").Contains($"{ConfiguredBlock.IdOf(exporter)}.targets"));
        var receivers = scrape is null ? [] : ListReferences(scrape, "forward_to");
        if (receivers.Count > 0 && receivers.TrueForAll(path => path.EndsWith(".receiver", StringComparison.Ordinal)))
            return $"[{string.Join(", ", receivers)}]";

        var destination = blocks.Find(
            block => block.Name is "prometheus.remote_write" or "otelcol.receiver.prometheus");
        return destination is null ? null : $"[{ConfiguredBlock.IdOf(destination)}.receiver]";
    }

    private static List<string> ListReferences(BlockSyntax block, string argument) =>
    [
        .. block.Body.Attributes.Where(attribute => attribute.Name == argument)
            .SelectMany(attribute => References.In(attribute.Value))
            .Select(reference => string.Join('.', reference.Path)),
    ];

    /// <summary>Suggests a similar component. Only the last parts are compared, because the common prefix would make
    /// all exporters similar.</summary>
    private static string? SimilarInFamily(string name)
    {
        var family = name[..(name.LastIndexOf('.') + 1)];
        var members = AlloyNames.Components.Where(other => other.StartsWith(family, StringComparison.Ordinal))
            .Select(other => other[family.Length..]);
        return Suggestion.Closest(name[family.Length..], members) is { } closest
            ? $"did you mean \"{family}{closest}\"?" : null;
    }
}
