using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Recovery;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Loading;

/// <summary>Reads a configuration, and checks everything that can be known before it runs: names, labels, arguments,
/// the types of references, and cycles. The errors of all files are reported together.</summary>
/// <remarks>Modules are flattened here into components, each of which resolves names in its own module. The set of
/// components may depend on running components, as with imported files and the collections of <c>foreach</c>. The
/// configuration is then loaded again with the new exports.</remarks>
/// <param name="catalog">The blocks that this program supports.</param>
/// <param name="library">Resolves the names that are not components. See <see cref="StandardLibrary.For"/>.</param>
/// <param name="least">The minimum stability level. Less stable components are rejected.</param>
/// <param name="skipsUnsupported">Whether Alloy blocks that Weir does not support are skipped instead of
/// rejected.</param>
public sealed class ConfigurationLoader(
    IComponentCatalog catalog, IScope library, Stability least = Stability.GenerallyAvailable,
    bool skipsUnsupported = false)
{
    /// <summary>Loads files that together are one configuration.</summary>
    /// <param name="files">The files, in the order in which their errors are listed.</param>
    /// <param name="diagnostics">Receives the errors. Its existing content does not affect the result.</param>
    /// <returns>Null if there is an error.</returns>
    public LoadedConfiguration? Load(IEnumerable<SourceFile> files, DiagnosticBag diagnostics) =>
        Load([.. files.Select(Parser.Parse)], diagnostics, static _ => null, out _);

    /// <summary>Loads parsed files that together are one configuration.</summary>
    /// <param name="trees">The parsed files, in the order in which their errors are listed.</param>
    /// <param name="diagnostics">Receives the errors, including those of the parser.</param>
    /// <param name="exportsOf">Returns the exports of a component that is already running, and null for others.</param>
    /// <param name="understood">The components and settings blocks that would run, including those with errors in their
    /// arguments, followed by the blocks in <c>foreach</c> templates without items. It is set even if the result is
    /// null.</param>
    /// <returns>Null if there is an error.</returns>
    public LoadedConfiguration? Load(
        IReadOnlyList<SyntaxTree> trees, DiagnosticBag diagnostics, Func<string, object?> exportsOf,
        out IReadOnlyList<ConfiguredBlock> understood)
    {
        var found = new DiagnosticBag();
        var load = new LoadContext(catalog, library, least, exportsOf, found, skipsUnsupported);
        foreach (var tree in trees)
        {
            found.AddRange(tree.Diagnostics);
            load.Syntax.Add(tree);
        }

        var mended = SyntaxRecovery.Recover(trees, found);
        var pruning = new UnsupportedPruning(load, found, PruningPlace.Configuration);
        if (skipsUnsupported) mended = pruning.Prune(mended);
        var walk = new ModuleWalk(load);
        var bodies = mended.Select(tree => tree.Body).ToList();
        walk.Walk(new Module(load, new ModuleDefinition(ModuleKind.Configuration, bodies, load), ""));
        understood = [.. walk.Blocks, .. walk.Templates];
        var components = DependencyOrder.Sort([.. walk.Blocks.Where(block => block.Description.IsComponent)], found);
        // An error in a declaration is found once for each use, so remove the duplicates.
        var different = found.Items.Select(item => load.Syntax.Contains(item) ? item : load.Use.Settle(item))
            .Distinct().ToList();
        foreach (var source in trees.Select(tree => tree.Source).Concat(load.Imported))
            diagnostics.AddRange(different.Where(item => ReferenceEquals(item.Place.Source, source))
                .OrderBy(item => item.Place.Offset));
        if (different.Exists(item => item.Severity == DiagnosticSeverity.Error)) return null;
        var settings = walk.Blocks.Where(block => !block.Description.IsComponent);
        var awaiting = new HashSet<string>(StringComparer.Ordinal);
        IReadOnlyList<ConfiguredBlock> known = [.. components.Where(block => !IsAwaiting(block, awaiting))];
        return new LoadedConfiguration(
            [.. settings.Where(block => !IsAwaiting(block, awaiting))], known, load.ShapedBy, load.Awaited)
        {
            Disabled = [.. pruning.Disabled, .. load.Disabled],
        };
    }

    // Whether the block, or one that it refers to, needs a module that is not known yet. Call it in dependency order.
    private static bool IsAwaiting(ConfiguredBlock block, HashSet<string> awaiting) =>
        (block.IsAwaiting || block.References.Any(awaiting.Contains)) && awaiting.Add(block.Id);
}
