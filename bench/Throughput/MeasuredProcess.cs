using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Weir.Bench.Throughput;

/// <summary>One process under measurement.</summary>
internal class MeasuredProcess(string program, IEnumerable<string> arguments) : IDisposable
{
    private readonly Process _process = Process.Start(new ProcessStartInfo(program, arguments))!;

    public Task Exited => _process.WaitForExitAsync();

    public ProcessCost Cost => ProcessCost.Of(_process.Id);

    /// <summary>The context switches of each running thread, by its folder in <c>/proc</c>.</summary>
    public Dictionary<string, long> ReadContextSwitches()
    {
        Dictionary<string, long> switches = [];
        foreach (var thread in Directory.GetDirectories($"/proc/{_process.Id}/task"))
        {
            try
            {
                switches[thread] = File.ReadLines($"{thread}/status")
                    .Where(line => line.Contains("ctxt_switches:", StringComparison.Ordinal))
                    .Sum(line => long.Parse(line.Split(':')[1], CultureInfo.InvariantCulture));
            }
            catch (IOException)
            {
                // The thread has ended.
            }
        }

        return switches;
    }

    public async Task StopAsync()
    {
        _ = Kill(_process.Id, 15);
        await _process.WaitForExitAsync();
    }

    public void Dispose() => _process.Dispose();

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int process, int signal);
}

/// <param name="CpuSeconds">Of user and system, all threads.</param>
/// <param name="PeakMebibytes">Resident at the most.</param>
/// <param name="Mebibytes">Resident now.</param>
/// <param name="PrivateMebibytes">Of that, what is not a file that the kernel can read again.</param>
internal readonly record struct ProcessCost(
    double CpuSeconds, long PeakMebibytes, long Mebibytes, long PrivateMebibytes)
{
    /// <summary>By the process's clock: <c>/proc</c> counts in steps of 10 ms, which a quiet node takes in a minute.
    /// </summary>
    public static ProcessCost Of(int process)
    {
        var status = File.ReadAllLines($"/proc/{process}/status");
        var time = new long[2];
        if (GetClock(process, out var clock) != 0 || GetTime(clock, time) != 0) throw new IOException("it has ended");
        return new ProcessCost(
            time[0] + time[1] / 1e9, MebibytesOf("VmHWM", status), MebibytesOf("VmRSS", status),
            MebibytesOf("RssAnon", status));
    }

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static extern int GetClock(int process, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, [Out] long[] secondsAndNanoseconds);

    private static long MebibytesOf(string name, string[] status)
    {
        var line = status.First(line => line.StartsWith(name, StringComparison.Ordinal));
        return Number(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]) / 1024;
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
