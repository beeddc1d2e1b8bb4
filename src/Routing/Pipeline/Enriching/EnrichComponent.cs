using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Enriching;

/// <summary><c>loki.enrich</c> copies labels of discovered targets to log entries.</summary>
[Component("loki.enrich", Exports = typeof(EnrichExports), Stability = Stability.Experimental)]
public sealed record EnrichOptions : IValidated
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Targets with the labels to copy.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>Label of a target that is compared with a label of the entry.</summary>
    [Argument("target_match_label", Required = true)]
    public string TargetMatchLabel { get; init; } = "";

    /// <summary>Label of the entry that is compared with <c>target_match_label</c>. When it is empty, the label with
    /// the same name.</summary>
    [Argument("logs_match_label")]
    public string LogsMatchLabel { get; init; } = "";

    /// <summary>Labels to copy. When it is empty, all of them.</summary>
    [Argument("labels_to_copy")]
    public IReadOnlyList<string> LabelsToCopy { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (TargetMatchLabel.Length == 0) problems.AddUnusable("target_match_label", "is empty, so no target matches");
    }
}

/// <summary>Exports of <c>loki.enrich</c>.</summary>
public sealed record EnrichExports
{
    /// <summary>Receiver for lines.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }
}

/// <summary>Component <c>loki.enrich</c>: adds a target's labels to the entries whose match label equals that of the
/// target. Other entries pass unchanged. It runs on the sender's loop.</summary>
public sealed class EnrichComponent(IComponentHost host) : Component<EnrichOptions>(host), ILogsReceiver
{
    private EnrichTable _table = new(new EnrichOptions());
    private IReadOnlyList<ILogsReceiver> _receivers = [];

    public ILogsInlet Open() => new EnrichInlet(
        () => Volatile.Read(ref _table), Labels, new FanOut(() => Volatile.Read(ref _receivers)));

    int ILogsReceiver.GetLinesMax() => FanOut.GetLinesMax(Volatile.Read(ref _receivers));

    protected override ValueTask ApplyAsync(EnrichOptions options, CancellationToken cancel)
    {
        var table = new EnrichTable(options);
        Volatile.Write(ref _table, table);
        Volatile.Write(ref _receivers, options.ForwardTo);
        Host.Export(new EnrichExports { Receiver = this });
        Host.Report(HealthState.Healthy, $"{table.Count} targets to match");
        return ValueTask.CompletedTask;
    }
}
