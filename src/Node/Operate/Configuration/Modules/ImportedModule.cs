using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration.Modules;

/// <summary>The status of an imported module in the admin API.</summary>
public sealed record ModuleStatus(IReadOnlyList<string> Files);

/// <summary>The newest text of a module that could be parsed. Immutable.</summary>
internal sealed record ImportedModule(IReadOnlyList<SourceFile> Files)
{
    public static readonly ImportedModule None = new([]);

    public ModuleStatus Status => new([.. Files.Select(file => file.Name)]);

    /// <summary>Checks the syntax of the files, and exports them if they have changed.</summary>
    /// <exception cref="ComponentException">A file has a syntax error. The previous module stays in use.</exception>
    public ImportedModule Take(IReadOnlyList<SourceFile> files, IComponentHost host)
    {
        foreach (var file in files)
        {
            var tree = Parser.Parse(file);
            if (tree.Diagnostics.FirstOrDefault(item => item.Severity == DiagnosticSeverity.Error) is not { } error)
                continue;
            throw new ComponentException($"the module is invalid: {DiagnosticRenderer.Render(error).TrimEnd()}");
        }

        var isSame = Files.Count == files.Count && Files.Zip(files).All(pair =>
            pair.First.Name == pair.Second.Name && pair.First.Text == pair.Second.Text);
        if (!isSame) host.Export(new ModuleExports(files));
        host.Report(HealthState.Healthy, "the module was loaded");
        return isSame ? this : new ImportedModule(files);
    }
}
