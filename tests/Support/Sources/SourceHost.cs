using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Support.Sources;

/// <summary>What a component of a test runs in.</summary>
public sealed class SourceHost(string id) : IComponentHost
{
    private readonly Lock _lock = new();
    private readonly Signals _changed = new();

    public string Id { get; } = id;

    public LabelSets Labels { get; } = new();

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public NodeEvents Events { get; } = new(new SilentLog(), new MetricRegistry());

    public Supervisor Supervisor => field ??= new Supervisor(Id, "component", Events, Time);

    public Health Health { get; private set; } = new(HealthState.Unknown, "", default);

    public IReadOnlyList<string> Codes => [.. Health.Faults.Select(fault => fault.Code)];

    public object? Exports { get; private set; }

    /// <summary>The ids of the configured components.</summary>
    public HashSet<string> Components { get; } = [id];

    public Task<IReadOnlySet<string>?> ListComponentsAsync(CancellationToken cancel) =>
        Task.FromResult<IReadOnlySet<string>?>(Components);

    /// <summary>The other running components.</summary>
    public List<IComponent> Others { get; } = [];

    IReadOnlyList<ConfiguredComponent>? IComponentHost.ListConfigured() =>
        Others.Count == 0 ? null : Others.ConvertAll(component => new ConfiguredComponent("other", component, null));

    public void Export(object exports)
    {
        lock (_lock) Exports = exports;
        _changed.Raise();
    }

    public void Report(HealthState state, string message)
    {
        lock (_lock) Health = new Health(state, message, Time.GetUtcNow());
        _changed.Raise();
    }

    void IComponentHost.Report(IReadOnlyList<Fault> faults, string activity)
    {
        lock (_lock) Health = Health.Create(faults, activity, Time.GetUtcNow());
        _changed.Raise();
    }

    /// <summary>Waits until the last report has exactly these codes, the worst first.</summary>
    public Task UntilCodesAsync(params string[] codes) =>
        UntilAsync(() => Codes.SequenceEqual(codes), $"the faults [{string.Join(", ", codes)}]");

    /// <exception cref="TimeoutException">With what was reported instead.</exception>
    public Task UntilAsync(Func<bool> reached, string what) => _changed.UntilAsync(
        what, reached, () => $"the component is {Health.State}: {Health.Message}");

    private sealed class SilentLog : IProcessLog
    {
        public bool IsEnabled(LogSeverity severity) => false;

        public void Write(LogSeverity severity, string component, string message, params ReadOnlySpan<LogField> fields)
        {
        }

        public void Print(string component, string message, params ReadOnlySpan<LogField> fields)
        {
        }
    }
}
