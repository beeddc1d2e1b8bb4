using System.Diagnostics;

namespace Weir.Cluster.Tests.Support;

/// <summary>Waits for what other processes do in their own time.</summary>
internal static class Eventually
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <returns>What was seen last.</returns>
    public static async Task<T> SeeAsync<T>(string what, Func<Task<T>> look, Func<T, bool> holds)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause))
        {
            var seen = await look();
            if (holds(seen)) return seen;
            Assert.True(Stopwatch.GetElapsedTime(began) < Patience, $"still missing: {what}; seen: {seen}");
        }
    }
}
