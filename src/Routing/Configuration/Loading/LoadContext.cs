using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Recovery;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Loading;

/// <summary>What all modules of one load share.</summary>
/// <param name="exportsOf">The exports of a component that runs; null when it does not.</param>
/// <param name="found">Gets the mistakes.</param>
/// <param name="skipsUnsupported">What Alloy has and the catalog has not is taken out of imported modules.</param>
internal sealed class LoadContext(
    IComponentCatalog catalog, IScope library, Stability least, Func<string, object?> exportsOf, DiagnosticBag found,
    bool skipsUnsupported = false)
{
    // A module that makes two of the next one, and so on, is a bomb of a few lines.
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

    /// <summary>The components whose exports decide which components there are.</summary>
    public HashSet<string> ShapedBy { get; } = new(StringComparer.Ordinal);

    /// <summary>What cannot be known before something that shapes the configuration runs.</summary>
    public List<string> Awaited { get; } = [];

    /// <summary>What was taken out of imported modules.</summary>
    public List<DisabledBlock> Disabled { get; } = [];

    /// <param name="place">What makes it.</param>
    /// <param name="isCheck">It never runs: those that are made to find mistakes leave room for those that run.</param>
    /// <returns>False when there are too many; it has been reported.</returns>
    public bool TryCountModule(SourcePlace place, bool isCheck)
    {
        var count = isCheck ? ++_checks : ++_modules;
        if (count == ModulesMax)
            found.Error(place, $"there are more than {ModulesMax} modules",
                "check for modules that instantiate other modules several times");
        return count < ModulesMax;
    }

    public bool IsKnownName(string name) => catalog.TryFind(name, out _);

    /// <summary>What a block, running as a component, has read for the configuration; null before.</summary>
    public T? ReadBy<T>(string id)
        where T : class
    {
        ShapedBy.Add(id);
        return exportsOf(id) as T;
    }

    /// <summary>Evaluates what decides which components there are, as far as it is known by now.</summary>
    public Value Shape(Module module, ExpressionSyntax expression)
    {
        var problems = new DiagnosticBag();
        var evaluation = new Evaluation(exportsOf, isStrict: false, problems);
        var value = evaluation.Evaluate(module, expression);
        ShapedBy.UnionWith(evaluation.Read.Select(reference => reference.Component));
        module.Report(problems, found);
        return Evaluator.IsUnknown(value) ? UnknownValue.Untyped : value;
    }

    /// <summary>Binds a block that decides which components there are.</summary>
    /// <returns>Null when it has a mistake; it has been reported.</returns>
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

    /// <summary>The same, with mistakes and what depends on what kept apart.</summary>
    public LoadContext Scratch => _isScratch ? this
        : _scratch ??= new LoadContext(catalog, library, least, exportsOf, new DiagnosticBag()) { _isScratch = true };

    /// <param name="files">A module.</param>
    /// <param name="path">What the ids of its components begin with.</param>
    /// <param name="isCheck">It never runs.</param>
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

    /// <summary>The bodies of files, mended.</summary>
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

    /// <summary>Says what is wrong with a block that is neither known nor declared.</summary>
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
        else if (AlloyNames.IsComponent(name)) // by its beginning alone: it may be of another version of Alloy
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

    /// <summary>Compares the last parts: by their long beginning, all exporters would be similar.</summary>
    private static string? SimilarInFamily(string name)
    {
        var family = name[..(name.LastIndexOf('.') + 1)];
        var members = AlloyNames.Components.Where(other => other.StartsWith(family, StringComparison.Ordinal))
            .Select(other => other[family.Length..]);
        return Suggestion.Closest(name[family.Length..], members) is { } closest
            ? $"did you mean \"{family}{closest}\"?" : null;
    }
}
