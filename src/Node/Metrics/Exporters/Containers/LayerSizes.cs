using System.Threading.Channels;
using Weir.Node.Docker;

namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>How much containers have written to their own layers.</summary>
/// <remarks>The engine walks through all of their files to know it: it is asked beside the pages, and only while these
/// are read.</remarks>
/// <param name="open">Connects to the engine.</param>
internal sealed class LayerSizes(Func<DockerEngine> open, TimeProvider time)
{
    /// <summary>The shortest time between two questions.</summary>
    public static readonly TimeSpan PeriodMin = TimeSpan.FromMinutes(1);

    // An engine that needs a minute is busy with it a tenth of the time at the most.
    private const int PauseFactor = 10;

    private readonly Channel<bool> _wanted = Channel.CreateBounded<bool>(1);
    private IReadOnlyDictionary<string, long> _bytes = new Dictionary<string, long>();

    /// <returns>Null while it is not known; it will be soon.</returns>
    public long? Find(string id)
    {
        _wanted.Writer.TryWrite(true); // full: it is wanted already
        return Volatile.Read(ref _bytes).TryGetValue(id, out var bytes) ? bytes : null;
    }

    /// <summary>Works until cancelled.</summary>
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
                // The page itself says that the engine does not answer; sizes stay what they were.
            }

            var pause = time.GetElapsedTime(started) * PauseFactor;
            await Task.Delay(pause > PeriodMin ? pause : PeriodMin, time, cancel);
        }
    }
}
