using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration;

/// <summary>Checks a file that will run on other hosts. It reads no local module or environment variable, so an error
/// cannot reveal them to the file's author. Each host applies its own stability level later.</summary>
internal sealed class ForeignConfigurationReader
{
    private readonly ConfigurationLoader _loader = new(
        ComponentCatalog.Scan(typeof(Graph).Assembly, typeof(ConfigurationReader).Assembly),
        StandardLibrary.For(ConfigurationReader.FactsOfHost(isChecking: true) with { Environment = _ => null }),
        Stability.Experimental, false);

    public (IReadOnlyList<ConfiguredBlock> Components, IReadOnlyList<string> Errors) Read(SourceFile file)
    {
        var diagnostics = new DiagnosticBag();
        var loaded = _loader.Load([Parser.Parse(file)], diagnostics, _ => null, out _);
        if (loaded?.Settings.FirstOrDefault(block => block.Name == "alerting") is { } alerting)
        {
            diagnostics.Error(alerting.Place, "a revision cannot have an alerting block",
                "put it in the writers' configuration, or in the host's local file");
        }

        return (loaded?.Components ?? [], ReadConfiguration.Of(null, diagnostics.Sorted()).ToStrict().Errors);
    }
}
