using System.Text;
using Weir.Node.Collect.Discovery;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary><c>prometheus.exporter.static</c> exposes metrics defined in the configuration.</summary>
[Component("prometheus.exporter.static", Exports = typeof(DiscoveredTargets), Stability = Stability.Experimental)]
public sealed record StaticExporterOptions : IValidated
{
    /// <summary>The metrics, in the text format of Prometheus.</summary>
    [Argument("text", Required = true)]
    public string Text { get; init; } = "";

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var sets = new LabelSets();
        var samples = new TargetSamples(sets, sets.Empty, new ScrapeRules());
        samples.Begin(0);
        if (new PageReader().TryRead(ToPage(), ExpositionFormat.Text, new PageOptions(0), samples, out var problem))
            problem = samples.Problem;
        _ = samples.Fail(); // releases the batches of parsed samples
        if (problem.Length > 0) problems.Add("text", problem, "write one sample per line: name{label=\"value\"} 1");
    }

    internal byte[] ToPage() => Encoding.UTF8.GetBytes(Text.Trim() + "\n");
}

/// <summary><c>prometheus.exporter.static</c>: exports fixed metrics that are written in the configuration.</summary>
internal sealed class StaticExporter(IComponentHost host, ExporterPages pages)
    : ExporterComponent<StaticExporterOptions>(host, pages, "integrations/static")
{
    /// <inheritdoc/>
    protected override string Instance => Id;

    /// <inheritdoc/>
    protected override IMetricsExporter Create(StaticExporterOptions options) => new FixedPage(options.ToPage());

    private sealed class FixedPage(byte[] text) : IMetricsExporter
    {
        public ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
        {
            page.Samples(text);
            return ValueTask.CompletedTask;
        }
    }
}
