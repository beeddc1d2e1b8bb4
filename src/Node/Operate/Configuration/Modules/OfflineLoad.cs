using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Node.Operate.Configuration.Modules;

/// <summary>A configuration as far as it can be known without running it.</summary>
/// <param name="Loaded">Null if the configuration has an error.</param>
/// <param name="Understood">All blocks with known names, including those that have errors.</param>
internal sealed record OfflineConfiguration(
    LoadedConfiguration? Loaded, IReadOnlyList<ConfiguredBlock> Understood, DiagnosticBag Diagnostics);

/// <summary>Loads a configuration without running it, including the modules of <c>import.file</c> and their own
/// imports.</summary>
internal static class OfflineLoad
{
    public static OfflineConfiguration Load(
        ConfigurationLoader loader, IReadOnlyList<SyntaxTree> trees, bool skipsUnreadable)
    {
        var known = new Dictionary<string, object?>(StringComparer.Ordinal);
        while (true)
        {
            var diagnostics = new DiagnosticBag();
            var loaded = loader.Load(trees, diagnostics, known.GetValueOrDefault, out var understood);
            var imports = loaded?.Components.Where(block => block.Description.Options == typeof(ImportFileOptions)
                && !known.ContainsKey(block.Id)).ToList() ?? [];
            foreach (var block in imports)
            {
                // If the options cannot be evaluated, the file's path is known only at run time.
                var options = block.Evaluate(known.GetValueOrDefault, new DiagnosticBag()) as ImportFileOptions;
                var readErrors = skipsUnreadable ? new DiagnosticBag() : diagnostics;
                known[block.Id] = options is null ? null : Read(block, options, readErrors);
            }

            if (diagnostics.HasErrors) return new OfflineConfiguration(null, understood, diagnostics);
            if (imports.Count == 0) return new OfflineConfiguration(loaded, understood, diagnostics);
        }
    }

    private static ModuleExports? Read(ConfiguredBlock block, ImportFileOptions options, DiagnosticBag diagnostics)
    {
        try
        {
            return new ModuleExports(ModuleFiles.Read(options.File.Filename));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            diagnostics.Error(block.Place, $"the module cannot be read: {unreadable.Message}", code: "unreadable");
            return null;
        }
    }
}
