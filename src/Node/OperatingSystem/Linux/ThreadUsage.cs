using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>What the kernel has counted for a thread, from <c>getrusage</c>.</summary>
/// <param name="Sleeps">Voluntary context switches, as in a wait for a disk or a server.</param>
/// <param name="Preemptions">Involuntary context switches, after which the thread waited for a CPU.</param>
internal readonly partial record struct ThreadUsage(TimeSpan Cpu, long Sleeps, long Preemptions)
{
    private const int OfThread = 1;

    // struct rusage on 64-bit Linux: two timevals, then 14 counters, of which the switches are the last.
    private const int Fields = 18;

    /// <returns>The usage of the calling thread; zero if the kernel does not tell.</returns>
    public static unsafe ThreadUsage Read()
    {
        var fields = stackalloc long[Fields];
        if (GetUsage(OfThread, fields) != 0) return default;
        var user = TimeSpan.FromSeconds(fields[0], microseconds: fields[1]);
        var system = TimeSpan.FromSeconds(fields[2], microseconds: fields[3]);
        return new ThreadUsage(user + system, Sleeps: fields[Fields - 2], Preemptions: fields[Fields - 1]);
    }

    public ThreadUsage Subtract(ThreadUsage earlier) =>
        new(Cpu - earlier.Cpu, Sleeps - earlier.Sleeps, Preemptions - earlier.Preemptions);

    [LibraryImport("libc", EntryPoint = "getrusage")]
    private static unsafe partial int GetUsage(int who, long* usage);
}
