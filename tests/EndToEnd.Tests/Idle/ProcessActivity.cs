using System.Globalization;

namespace Weir.EndToEnd.Tests.Idle;

/// <summary>What a process has done so far, as the kernel counts it.</summary>
/// <param name="wakes">By thread: how often it went to sleep by itself.</param>
/// <param name="written">Bytes that it had written to a disk.</param>
internal sealed class ProcessActivity(Dictionary<string, long> wakes, long written)
{
    public static ProcessActivity Of(int process)
    {
        var wakes = new Dictionary<string, long>();
        foreach (var thread in Directory.GetDirectories($"/proc/{process}/task"))
        {
            try
            {
                wakes[thread] = Read(Path.Combine(thread, "status"), "voluntary_ctxt_switches:");
            }
            catch (IOException)
            {
                // It has just ended.
            }
        }

        return new ProcessActivity(wakes, Read($"/proc/{process}/io", "write_bytes:"));
    }

    public (long Wakes, long Written) Since(ProcessActivity before) =>
        (wakes.Sum(thread => thread.Value - before.WakesOf(thread.Key)), written - before.Written);

    private long Written => written;

    private long WakesOf(string thread) => wakes.GetValueOrDefault(thread);

    private static long Read(string path, string name) => long.Parse(
        File.ReadLines(path).First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..],
        CultureInfo.InvariantCulture);
}
