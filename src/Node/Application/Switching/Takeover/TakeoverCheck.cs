using Weir.Node.Operate.Configuration;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Finds the data that a stop of Promtail or Alloy would lose. Both store a position as soon as they have read
/// a line, and keep the line only in memory, or in a queue that Weir cannot send.</summary>
/// <param name="readMetrics">Reads the collector's metrics; it returns null if they are not served.</param>
/// <param name="pause">Waits between two looks at the collector.</param>
internal sealed class TakeoverCheck(
    ReadConfiguration read, AlloyStorages storages, Func<Task<CollectorMetrics?>> readMetrics, Func<Task> pause)
{
    /// <summary>How often to look before a batch or a queue counts as stuck. A busy collector has some at any
    /// moment.</summary>
    private const int LooksMax = 40;

    /// <summary>The pause with which the looks take about ten seconds.</summary>
    public static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <returns>A sentence for each cause of a loss.</returns>
    public async Task<List<string>> FindLossesAsync(CancellationToken cancel)
    {
        var losses = await EndpointTrial.RunAsync(read, cancel);
        if (losses.Count == 0) losses = await FindRetriesAsync();
        if (losses.Count == 0) losses = await FindStoredAsync();
        return losses;
    }

    /// <summary>Finds a collector that is still backing off, for up to five minutes, after an outage has
    /// ended.</summary>
    private async Task<List<string>> FindRetriesAsync()
    {
        var stuck = (await readMetrics())?.FindRetrying() ?? [];
        for (var look = 1; look < LooksMax && stuck.Count > 0; look++)
        {
            await pause();
            var metrics = await readMetrics();
            if (metrics is not null) stuck = stuck.Intersect(metrics.FindRetrying()).ToDictionary();
        }

        return [.. stuck.Keys.Select(host => $"a push to {host} has failed, and still waits for its retry")];
    }

    private async Task<List<string>> FindStoredAsync()
    {
        var stuck = storages.FindLosses();
        for (var look = 1; look < LooksMax && stuck.Count > 0; look++)
        {
            await pause();
            stuck = [.. stuck.Intersect(storages.FindLosses())];
        }

        return stuck;
    }
}
