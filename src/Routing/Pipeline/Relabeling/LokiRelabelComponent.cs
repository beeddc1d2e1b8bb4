using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary><c>loki.relabel</c> changes the labels of lines, and drops lines.</summary>
[Component("loki.relabel", Exports = typeof(LokiRelabelExports))]
public sealed record LokiRelabelOptions
{
    /// <summary>Receivers of the lines. It can be empty when only the rules are used.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Maximum number of cached label sets per source.</summary>
    [Argument("max_cache_size")]
    [Range(Min = "0", Max = "1000000"), Clamped]
    public int MaxCacheSize { get; init; } = 10_000;

    /// <summary>A rule. Rules are applied in order.</summary>
    [Block("rule")]
    public IReadOnlyList<RuleOptions> Rules { get; init; } = [];
}

/// <summary>Exports of <c>loki.relabel</c>.</summary>
public sealed record LokiRelabelExports
{
    /// <summary>Receiver for lines.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }

    /// <summary>The rules, for other components.</summary>
    [Export("rules")]
    public required RelabelRules Rules { get; init; }
}

/// <summary>
/// Component <c>loki.relabel</c>: changes or drops entries by their labels, on the sender's loop.
/// </summary>
public sealed class LokiRelabelComponent(IComponentHost host) : Component<LokiRelabelOptions>(host), ILogsReceiver
{
    private RelabelSetting _setting = new(RelabelRules.Empty, 0);
    private IReadOnlyList<ILogsReceiver> _receivers = [];

    public ILogsInlet Open() => new LogRelabelInlet(
        () => Volatile.Read(ref _setting), Host, new FanOut(() => Volatile.Read(ref _receivers)));

    int ILogsReceiver.GetLinesMax() => FanOut.GetLinesMax(Volatile.Read(ref _receivers));

    protected override ValueTask ApplyAsync(LokiRelabelOptions options, CancellationToken cancel)
    {
        var setting = new RelabelSetting(new RelabelRules(options.Rules), options.MaxCacheSize);
        if (setting != _setting) Volatile.Write(ref _setting, setting);
        Volatile.Write(ref _receivers, options.ForwardTo);
        Host.Export(new LokiRelabelExports { Receiver = this, Rules = setting.Rules });
        return ValueTask.CompletedTask;
    }
}
