using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Combines the evidence about one component's health: its own reports, its crashes, its rejected arguments
/// and its progress. Logs each change. Thread-safe.</summary>
internal sealed class ComponentHealth(string id, TimeProvider time, NodeEvents events)
{
    /// <summary>How long a limit is shown after it was last reached.</summary>
    private static readonly TimeSpan LimitShownFor = TimeSpan.FromMinutes(15);

    private readonly Lock _gate = new();
    private readonly ReadLag _lag = new();
    private Health _reported = new(HealthState.Unknown, "not started", time.GetUtcNow());
    private IReadOnlyList<Fault> _rejected = [], _crashed = [], _limited = [];
    private ITimer? _limitTimer;
    private volatile Health? _combined;
    private volatile ProgressReview? _progress;

    public Health Current => _combined ?? _reported;

    /// <summary>Null until the first review, and for components that are not sources.</summary>
    public ProgressReview? Progress => _progress;

    public bool HasCrashed => _crashed.Count > 0;

    public void Report(HealthState state, string message) => Report(new Health(state, message, time.GetUtcNow()));

    public void Report(IEnumerable<Fault> faults, string activity) =>
        Report(Health.Create(AddStartTimes(faults), activity, time.GetUtcNow()));

    /// <param name="error">Null once the arguments are applied.</param>
    public void SetArgumentError(string? error)
    {
        lock (_gate)
        {
            _rejected = error is null
                ? [] : AddStartTimes([ComponentFaults.ArgumentsRejected.Create().With("error", error)]);
            Combine();
        }
    }

    /// <summary>Sets or clears the fault for a crash. A component's own reports do not clear it, because in a crash
    /// loop each run starts healthy.</summary>
    public void SetCrashed(bool hasCrashed)
    {
        lock (_gate)
        {
            _crashed = hasCrashed ? AddStartTimes([ComponentFaults.Crashed.Create()]) : [];
            Combine();
        }
    }

    public void ReportLimit(Fault fault)
    {
        lock (_gate)
        {
            _limitTimer ??= time.CreateTimer(_ => EndLimits(), null, LimitShownFor, Timeout.InfiniteTimeSpan);
            _limitTimer.Change(LimitShownFor, Timeout.InfiniteTimeSpan);
            if (_limited.Contains(fault)) return;
            _limited = AddStartTimes([fault, .. _limited.Where(known => known.Kind != fault.Kind)]);
            Combine();
        }
    }

    public void StopTimers()
    {
        lock (_gate) _limitTimer?.Dispose();
    }

    public void Review(SourceProgress progress)
    {
        lock (_gate)
        {
            var review = _lag.Review(progress, time.GetElapsedTime(0));
            var hadFaults = _progress is { Faults.Count: > 0 };
            _progress = review with { Faults = AddStartTimes(review.Faults) };
            if (hadFaults || review.Faults.Count > 0) Combine();
        }
    }

    private void EndLimits()
    {
        lock (_gate)
        {
            _limited = [];
            Combine();
        }
    }

    private void Report(Health health)
    {
        lock (_gate)
        {
            if (health.State == _reported.State && health.Message == _reported.Message
                && health.Faults.SequenceEqual(_reported.Faults)) return;
            _reported = health;
            Combine();
        }
    }

    /// <summary>Sets the start time of each fault. A fault of a kind that is already reported keeps its earlier start
    /// time, even if its facts have changed.</summary>
    private List<Fault> AddStartTimes(IEnumerable<Fault> faults) =>
    [
        .. Fault.Merge(faults).Select(fault => fault with
        {
            Since = fault.Since ?? Current.Faults.FirstOrDefault(known => known.Kind == fault.Kind)?.Since
                ?? time.GetUtcNow(),
        }),
    ];

    private void Combine()
    {
        var before = _combined;
        _combined = _reported.Add([.. _rejected, .. _crashed, .. _limited, .. _progress?.Faults ?? []],
            time.GetUtcNow());
        events.ComponentHealthChanged(id, before?.Faults ?? [], _combined);
    }
}
