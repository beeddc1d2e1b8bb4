using Weir.Bench.Throughput;

namespace Weir.Bench.Fleet;

/// <summary>Counts lines by the milliseconds from their writing to their arrival. Any thread.</summary>
internal sealed class Latencies
{
    /// <summary>Longer ones count as this.</summary>
    private const int MillisecondsMax = 60_000;

    private int[] _counts = new int[MillisecondsMax + 1];

    public void Note(ReadOnlySpan<byte> line)
    {
        var latency = TimeProvider.System.GetUtcNow().UtcDateTime - LogLines.TimeOf(line);
        Interlocked.Increment(ref _counts[(int)Math.Clamp(latency.TotalMilliseconds, 0, MillisecondsMax)]);
    }

    /// <returns>The median and the 99th of 100 since the last call, in milliseconds.</returns>
    public (int Median, int High) Take()
    {
        var counts = Interlocked.Exchange(ref _counts, new int[MillisecondsMax + 1]);
        var all = counts.Sum(count => (long)count);
        return (Find(all / 2), Find(all * 99 / 100));

        int Find(long rank) => Array.FindIndex(counts, count => (rank -= count) < 0);
    }
}
