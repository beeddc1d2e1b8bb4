using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Reviews a source's progress periodically until it is disposed. The timers of all sources fire together, so
/// that an idle node wakes only once.</summary>
internal sealed class ProgressTimer : IAsyncDisposable
{
    private readonly ComponentHealth _health;
    private readonly ITimer _timer;

    public ProgressTimer(IProgressSource source, ComponentHealth health, TimeProvider time)
    {
        _health = health;
        _timer = time.CreateTimer(_ => Review(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Schedule();

        void Review()
        {
            health.Review(source.ReadProgress());
            Schedule();
        }

        // The timer fires once and is set again after each review, so that reviews never overlap.
        void Schedule() => _timer!.Change(CommonPeriod.Rest(ReadLag.ReviewEvery, time), Timeout.InfiniteTimeSpan);
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _health.Review(SourceProgress.None);
    }
}
