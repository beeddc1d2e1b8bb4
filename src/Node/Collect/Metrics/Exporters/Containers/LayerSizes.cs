using System.Threading.Channels;
using Weir.Node.Collect.Docker;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Tracks the size of each container's writable layer.</summary>
/// <remarks>The engine has to walk all of the containers' files for this. The sizes are therefore requested in the
/// background, and only while scrapes need them.</remarks>
/// <param name="open">Connects to the engine.</param>
internal sealed class LayerSizes(Func<DockerEngine> open, TimeProvider time)
{
    /// <summary>The minimum time between two requests to the Docker engine for the layer sizes.</summary>
    public static readonly TimeSpan PeriodMin = TimeSpan.FromMinutes(1);

    // The pause after a request for the sizes is at least this many times the request's duration, so that the Docker
    // engine spends less than a tenth of its time on these requests.
    private const int PauseFactor = 10;

    private readonly Channel<bool> _wanted = Channel.CreateBounded<bool>(1);
    private IReadOnlyDictionary<string, long> _bytes = new Dictionary<string, long>();

    /// <returns>The size in bytes, or null if it is not known yet. Each call requests a refresh.</returns>
    public long? Find(string id)
    {
        _wanted.Writer.TryWrite(true); // if full, a refresh is already pending
        return Volatile.Read(ref _bytes).TryGetValue(id, out var bytes) ? bytes : null;
    }

    /// <summary>Refreshes the sizes on demand, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _wanted.Reader.ReadAsync(cancel);
            var started = time.GetTimestamp();
            try
            {
                using var engine = open();
                var containers = await engine.ListSizesAsync(cancel);
                var bytes = containers.ToDictionary(container => container.ID, container => container.SizeRw ?? 0);
                Volatile.Write(ref _bytes, bytes);
            }
            catch (DockerException)
            {
                // The scrape reports the unreachable engine. The previous sizes stay in use.
            }

            var pause = time.GetElapsedTime(started) * PauseFactor;
            await Task.Delay(pause > PeriodMin ? pause : PeriodMin, time, cancel);
        }
    }
}
