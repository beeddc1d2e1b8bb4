using System.Diagnostics;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Waits for what other processes do in their own time.</summary>
internal static class Eventually
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private const double PauseMillisecondsMin = 100;
    private const double PauseMillisecondsMax = 400;

    /// <returns>What was seen last.</returns>
    public static async Task<T> SeeAsync<T>(string what, Func<Task<T>> look, Func<T, bool> holds)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(GetPause(began)))
        {
            var seen = await look();
            if (holds(seen)) return seen;
            Assert.True(Stopwatch.GetElapsedTime(began) < Patience, $"still missing: {what}; seen: {seen}");
        }
    }

    /// <summary>A tenth of the wait so far. Each look costs CPU time, and many start a process.</summary>
    private static TimeSpan GetPause(long began) => TimeSpan.FromMilliseconds(Math.Clamp(
        Stopwatch.GetElapsedTime(began).TotalMilliseconds / 10, PauseMillisecondsMin, PauseMillisecondsMax));
}
