using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary><c>prometheus.relabel</c> changes the labels of samples, and drops samples.</summary>
[Component("prometheus.relabel", Exports = typeof(PrometheusRelabelExports))]
public sealed record PrometheusRelabelOptions
{
    /// <summary>Receivers of the samples. It can be empty when only the rules are used.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ISamplesReceiver> ForwardTo { get; init; } = [];

    /// <summary>Maximum number of cached label sets per source. A memory limit can lower it.</summary>
    [Argument("max_cache_size")]
    [Range(Min = "0", Max = "2000000"), Clamped]
    public int MaxCacheSize { get; init; } = 2_000_000;

    /// <summary>How long a result is cached; 0 for no limit.</summary>
    [Argument("cache_ttl")]
    [Range(Min = "0s")]
    public TimeSpan CacheTtl { get; init; }

    /// <summary>A rule. Rules are applied in order.</summary>
    [Block("rule")]
    public IReadOnlyList<RuleOptions> Rules { get; init; } = [];
}

/// <summary>Exports of <c>prometheus.relabel</c>.</summary>
public sealed record PrometheusRelabelExports
{
    /// <summary>Receiver for samples.</summary>
    [Export("receiver")]
    public required ISamplesReceiver Receiver { get; init; }

    /// <summary>The rules, for other components.</summary>
    [Export("rules")]
    public required RelabelRules Rules { get; init; }
}

/// <summary>Component <c>prometheus.relabel</c>: changes or drops samples by their labels, on the sender's
/// loop.</summary>
public sealed class PrometheusRelabelComponent(IComponentHost host)
    : Component<PrometheusRelabelOptions>(host), ISamplesReceiver
{
    private RelabelSetting _setting = new(RelabelRules.Empty, 0);
    private IReadOnlyList<ISamplesReceiver> _receivers = [];

    public ISamplesInlet Open() => new SampleRelabelInlet(
        () => Volatile.Read(ref _setting), Host, new SamplesFanOut(() => Volatile.Read(ref _receivers)));

    protected override ValueTask ApplyAsync(PrometheusRelabelOptions options, CancellationToken cancel)
    {
        var setting = new RelabelSetting(new RelabelRules(options.Rules), options.MaxCacheSize, options.CacheTtl);
        if (setting != _setting) Volatile.Write(ref _setting, setting);
        Volatile.Write(ref _receivers, options.ForwardTo);
        Host.Export(new PrometheusRelabelExports { Receiver = this, Rules = setting.Rules });
        return ValueTask.CompletedTask;
    }
}
