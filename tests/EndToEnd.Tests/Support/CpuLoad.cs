using System.Globalization;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>The CPU time of this machine since its start, in ticks.</summary>
/// <param name="Spare">Idle, or used by processes of low priority, which give way to the tests.</param>
internal readonly record struct CpuLoad(long Total, long Spare)
{
    public static CpuLoad Read() => Parse(File.ReadLines("/proc/stat").First());

    /// <param name="line">"cpu", then user, nice, system, idle, iowait, irq, softirq and steal time.</param>
    public static CpuLoad Parse(string line)
    {
        long[] ticks = [.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9]
            .Select(field => long.Parse(field, CultureInfo.InvariantCulture))];
        return new CpuLoad(ticks.Sum(), ticks[1] + ticks[3] + ticks[4]);
    }

    /// <returns>The busy share of the time in between, from 0 to 1.</returns>
    public double Since(CpuLoad earlier) => 1 - ((double)(Spare - earlier.Spare) / Math.Max(1, Total - earlier.Total));
}
