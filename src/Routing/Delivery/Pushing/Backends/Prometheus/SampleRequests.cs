using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Sends parts of one push of samples, and measures how long a request takes.</summary>
internal sealed class SampleRequests(PushEntries entries, IPushPort port, TimeProvider time)
{
    private TimeSpan? _fastest;

    /// <summary>The duration of the fastest request so far. Slower ones can include retries.</summary>
    public TimeSpan RequestTime => _fastest ?? TimeSpan.Zero;

    public async ValueTask<Settlement> SendAsync(int[] part, bool isInDoubt, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        var push = entries.Slice(part) with { IsInDoubt = isInDoubt };
        var answer = await port.SettleAsync(push, RetryPolicy.Endless, cancel);
        var elapsed = time.GetElapsedTime(started);
        if (_fastest is null || elapsed < _fastest) _fastest = elapsed;
        return answer;
    }
}
