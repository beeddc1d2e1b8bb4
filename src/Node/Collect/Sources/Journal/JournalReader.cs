using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Reads one journal of a component: its main journal, or that of a namespace. While the journal cannot be
/// read, it reports the cause and retries.</summary>
/// <param name="current">The component's options. A reload can change labels and receivers while the reader runs.
/// </param>
/// <param name="report">Called with the journal's faults whenever they may have changed.</param>
internal sealed class JournalReader(
    JournalContext context, Func<JournalSourceOptions> current, Action<IReadOnlyList<Fault>> report)
{
    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly HangWatch _hangs = new(context.Host.Time);
    private volatile JournalFollower? _follower;
    private JournalSourceOptions? _formed;
    private JournalForm? _form;

    /// <summary>Null for the main journal.</summary>
    public JournalNamespace? Namespace { get; init; }

    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>The running pumps. Thread-safe.</summary>
    public IReadOnlyList<JournalPump> Pumps => _follower?.Pumps ?? [];

    /// <summary>Returns a fault if a call into the journal hangs. Thread-safe.</summary>
    public IReadOnlyList<Fault> FindHangs() => _hangs.FindFaults(Namespace?.Folder ?? current().Path);

    /// <summary>Runs until cancelled.</summary>
    /// <param name="since">As in <see cref="JournalPositions"/>.</param>
    public async Task RunAsync(JournalSourceOptions options, long since, CancellationToken cancel)
    {
        var failures = 0;
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            try
            {
                using var journal = _hangs.Watch(() => context.Open(options));
                failures = 0;
                var setting = CreateSetting(options);
                var positions = new JournalPositions(setting, Alloy, since, isNamespace: Namespace is not null);
                using var follower = new JournalFollower(setting, journal, positions, report);
                _follower = follower;
                await follower.RunAsync(cancel);
            }
            catch (JournalException failed)
            {
                report([failed.Fault]);
                await Task.Delay(Retries.Delay(++failures), context.Host.Time, cancel);
            }
        }
    }

    private JournalSetting CreateSetting(JournalSourceOptions options) => new(
        context.Host, context.Positions, options, context.Metrics, context.Losses, _hangs, GetForm,
        () => new FanOut(() => current().ForwardTo) { Source = context.Host }, () => context.Open(options));

    /// <summary>Returns this reader's own <see cref="JournalForm"/>. It cannot be shared, because it caches label sets
    /// without a lock.</summary>
    private JournalForm GetForm()
    {
        var options = current();
        if (_form is not null && ReferenceEquals(options, _formed)) return _form;
        _formed = options;
        var labels = new JournalLabels(Namespace?.Apply(options) ?? options, context.Host.Id, context.Host.Labels);
        return _form = new JournalForm(labels, options.FormatAsJson);
    }
}

/// <summary>What the journals of one component share.</summary>
/// <param name="Open">Opens the journal that the options name.</param>
internal sealed record JournalContext(
    IComponentHost Host, ISourcePositions Positions, Func<JournalSourceOptions, IJournal> Open)
{
    public JournalMetrics Metrics { get; } = new(Host.Events, Host.Id);

    public JournalLosses Losses { get; } = new(Host, Positions, new JournalMetrics(Host.Events, Host.Id));
}
