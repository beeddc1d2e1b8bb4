using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Support;

/// <summary>A component's host that keeps what the component says, for a test to await.</summary>
public sealed class RecordingHost : IComponentHost
{
    private readonly Signals _signals = new();
    private readonly List<object> _exports = [];
    private readonly List<Health> _health = [];

    /// <param name="log">Null: one that records.</param>
    public RecordingHost(string id, TimeProvider? time = null, IProcessLog? log = null)
    {
        Id = id;
        Time = time ?? TimeProvider.System;
        Metrics = new MetricRegistry();
        Log = new RecordingLog();
        Events = new NodeEvents(log ?? Log, Metrics);
        Supervisor = new Supervisor(id, "component", Events, Time);
    }

    public string Id { get; }

    public TimeProvider Time { get; }

    public NodeEvents Events { get; }

    public Supervisor Supervisor { get; }

    public LabelSets Labels { get; } = new();

    PortTable IComponentHost.Ports { get; } = new();

    public MetricRegistry Metrics { get; }

    public RecordingLog Log { get; }

    /// <summary>What the component said last of its health; "" when it has said nothing.</summary>
    public string LastHealth
    {
        get
        {
            lock (_health) return _health.Count > 0 ? _health[^1].Message : "";
        }
    }

    /// <summary>Null: there was none.</summary>
    public object? LastExport
    {
        get
        {
            lock (_exports) return _exports.Count > 0 ? _exports[^1] : null;
        }
    }

    /// <summary>Called after each export, on its thread.</summary>
    public Action? Exported { get; set; }

    public void Export(object exports)
    {
        lock (_exports) _exports.Add(exports);
        Exported?.Invoke();
        _signals.Raise();
    }

    /// <summary>The codes of the faults in the last report, the worst first.</summary>
    public IReadOnlyList<string> Codes => [.. Faults.Select(fault => fault.Code)];

    internal IReadOnlyList<Fault> Faults { get; private set; } = [];

    public void Report(HealthState state, string message) => Record(new Health(state, message, Time.GetUtcNow()));

    void IComponentHost.Report(IReadOnlyList<Fault> faults, string activity) =>
        Record(Health.Create(faults, activity, Time.GetUtcNow()));

    /// <summary>Waits until the component has reported this code so many times.</summary>
    internal Task<Fault> ReportedAsync(string code, int times = 1) => _signals.UntilAsync($"the fault {code}", () =>
    {
        lock (_health)
            return _health.SelectMany(one => one.Faults).Where(one => one.Code == code).ElementAtOrDefault(times - 1);
    });

    /// <summary>Waits until the last report has exactly these codes.</summary>
    public Task UntilCodesAsync(params string[] codes) => _signals.UntilAsync(
        $"the faults [{string.Join(", ", codes)}]", () => Codes.SequenceEqual(codes), () => string.Join('\n', Faults));

    /// <summary>Waits for an export that fits, and returns it.</summary>
    /// <param name="what">What is waited for, for the message when it does not come.</param>
    public Task<T> ExportedAsync<T>(string what, Func<T, bool> fits)
        where T : class =>
        _signals.UntilAsync(what, () => Find(fits));

    /// <summary>Waits, as long as it takes, for the next export that fits.</summary>
    public Task<T> ExportedAsync<T>(Func<T, bool> fits, CancellationToken cancel)
        where T : class =>
        _signals.UntilAsync(() => Find(fits), cancel);

    /// <summary>Waits until the component reported such a health so many times.</summary>
    public Task<string> ReportedAsync(HealthState state, string part, int times = 1) =>
        _signals.UntilAsync($"health {state} with \"{part}\"", () =>
        {
            lock (_health)
            {
                return _health.Where(health =>
                        health.State == state && health.Message.Contains(part, StringComparison.Ordinal))
                    .Skip(times - 1).FirstOrDefault()?.Message;
            }
        });

    /// <summary>Waits until the last that the component said of its health is this.</summary>
    public Task ReportedLastAsync(string message) =>
        _signals.UntilAsync($"health \"{message}\" as the last", () => LastHealth == message, () => LastHealth);

    private void Record(Health health)
    {
        lock (_health)
        {
            _health.Add(health);
            Faults = health.Faults;
        }

        _signals.Raise();
    }

    private T? Find<T>(Func<T, bool> fits)
        where T : class
    {
        lock (_exports) return _exports.Count > 0 && _exports[^1] is T last && fits(last) ? last : null;
    }
}
