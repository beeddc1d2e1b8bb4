using Weir.Node.Collect.Discovery;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>The base of <c>prometheus.exporter.…</c> components that export one target, whose metrics this process
/// generates itself.</summary>
/// <param name="job">The target's <c>job</c> label, such as <c>integrations/unix</c>.</param>
internal abstract class ExporterComponent<TOptions>(IComponentHost host, ExporterPages pages, string job)
    : Component<TOptions>(host)
    where TOptions : class
{
    private IDisposable? _page;

    /// <summary>The value of the <c>instance</c> label on the exported scrape target.</summary>
    protected virtual string Instance => pages.Instance;

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _page?.Dispose();
        return base.DisposeAsync();
    }

    /// <summary>Makes the exporter for these arguments.</summary>
    /// <exception cref="ComponentException">The arguments are unusable.</exception>
    protected abstract IMetricsExporter Create(TOptions options);

    /// <summary>Reports the health of the exporter that <see cref="Create"/> made last.</summary>
    protected virtual void Report() => Host.Report(HealthState.Healthy, "");

    /// <inheritdoc/>
    protected override ValueTask ApplyAsync(TOptions options, CancellationToken cancel)
    {
        var before = _page;
        _page = pages.Add(Id, Create(options));
        before?.Dispose();
        var target = ExporterPages.TargetOf(Id, job);
        target["instance"] = Instance;
        Host.Export(new DiscoveredTargets([target]));
        Report();
        return ValueTask.CompletedTask;
    }
}
