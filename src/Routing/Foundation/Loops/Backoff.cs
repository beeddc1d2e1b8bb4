namespace Weir.Routing.Foundation.Loops;

/// <summary>Exponential backoff: how long to wait after several failures in a row.</summary>
/// <param name="Min">The delay after the first failure. It doubles with each further failure.</param>
/// <param name="Max">The longest delay.</param>
public readonly record struct Backoff(TimeSpan Min, TimeSpan Max)
{
    private const int DoublingsMax = 30;

    /// <param name="failures">The number of consecutive failures, starting at 1.</param>
    public TimeSpan Delay(int failures)
    {
        var delay = Min * Math.Pow(2, Math.Min(failures - 1, DoublingsMax));
        return delay < Max ? delay : Max;
    }

    /// <summary>Returns a delay with full jitter, so that callers that failed together do not retry together.</summary>
    /// <param name="failures">The number of consecutive failures, starting at 1.</param>
    /// <returns>Between a tenth of the delay and all of it.</returns>
    public TimeSpan Delay(int failures, Random random) =>
        // Wait at least a tenth of the delay, so that a random factor near zero causes no busy loop.
        Delay(failures) * Math.Max(random.NextDouble(), 0.1);
}
