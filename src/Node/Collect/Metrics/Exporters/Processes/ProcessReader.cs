using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>Reads the resource usage of processes from <c>/proc</c>, reusing one buffer for all files.</summary>
internal sealed class ProcessReader(bool gatherSmaps, bool trackThreads)
{
    private const int Kilobyte = 1024;

    /// <summary>A process's proportional set size (PSS) is read again once 1/20 of its resident memory has changed. It
    /// is not read in every scan, because the kernel must walk all of the process's pages, which would be half the cost
    /// of the exporters on a busy host.</summary>
    private const int SharesPart = 20;

    /// <summary>A process's proportional set size (PSS) is also read once in this many scans, because it changes when
    /// other processes map or unmap shared pages.</summary>
    private const int SharesEach = 20;

    private readonly byte[] _entries = new byte[32 * 1024];
    private readonly byte[] _threads = new byte[32 * 1024];
    private readonly NameTable _names = new();
    private byte[] _text = new byte[16 * 1024];

    /// <summary>How often a process could be read only in part, for example because its I/O counters belong to another
    /// user.</summary>
    public long PartialErrors { get; private set; }

    /// <param name="isThere">False if the file is gone, which means that the process has exited.</param>
    /// <returns>False if the file is missing or cannot be parsed.</returns>
    public bool TryReadStat(KernelFolder process, out ProcessStat stat, out bool isThere)
    {
        stat = default;
        isThere = process.TryRead("stat"u8, ref _text, out var line) && line.Length > 0;
        return isThere && ProcessStat.TryParse(line, _names, out stat);
    }

    /// <returns>The host's uptime in clock ticks, or 0 if it cannot be read.</returns>
    public long ReadUptime(KernelFolder proc)
    {
        // The file looks like "2532.71 4000.02".
        var isSaid = proc.TryRead("uptime"u8, ref _text, out var text)
            & Utf8Parser.TryParse(text, out double seconds, out _);
        return isSaid ? (long)(seconds * ResourceCounts.TicksPerSecond) : 0;
    }

    /// <summary>Reads the properties that matchers use.</summary>
    /// <param name="bootTime">The host's boot time in Unix seconds.</param>
    public ProcessIdentity ReadIdentity(
        KernelFolder process, int id, in ProcessStat stat, UserNames users, long bootTime)
    {
        var start = DateTimeOffset.FromUnixTimeSeconds(bootTime)
            .AddSeconds((double)stat.StartTicks / ResourceCounts.TicksPerSecond);
        var user = 0L;
        if (process.TryRead("status"u8, ref _text, out var status) && status.IndexOf("\nUid:"u8) is >= 0 and var at)
        {
            // The UIDs are real, effective, saved and file system. Use the effective one.
            var fields = new KernelFields(status[(at + 5)..]);
            fields.Skip(1);
            user = fields.NextNumber();
        }

        var cgroups = process.TryRead("cgroup"u8, ref _text, out var lines)
            ? Encoding.UTF8.GetString(lines)
            : "";
        process.TryRead("cmdline"u8, ref _text, out var arguments);
        return new ProcessIdentity(
            id, stat.Name, arguments, users.Find(user) ?? user.ToString(CultureInfo.InvariantCulture), start, cgroups);
    }

    /// <summary>Updates a process's resource usage.</summary>
    /// <param name="scan">The number of this scan. Threads that are not seen in it have exited.</param>
    /// <param name="isBaseline">Whether to ignore the usage of a new process from before it was first seen.</param>
    /// <returns>False if the process has exited meanwhile.</returns>
    public bool TryReadUsage(
        KernelFolder folder, in ProcessStat stat, TrackedProcess process, int scan, bool isBaseline)
    {
        var isNew = process.SeenIn == 0;
        var switches = default(ResourceCounts);
        if (stat.ThreadCount < 2) process.Threads = null;
        // Most processes are idle. Their usage has not changed, so their other files need not be read.
        var isAtRest = stat.ThreadCount < 2
            ? !HasRun(folder, process)
            : !ReadThreads(folder, process, scan, isNew && isBaseline, out switches);
        if (isAtRest && !isNew && stat.ResidentBytes == process.ResidentBytes) process.Growth = default;
        else if (!TryReadChanges(folder, stat, process, isNew && isBaseline)) return false;
        if (process.Threads is not null)
        {
            // The kernel counts context switches per thread, so use the sum over all threads.
            process.Growth.VoluntarySwitches = switches.VoluntarySwitches;
            process.Growth.InvoluntarySwitches = switches.InvoluntarySwitches;
        }

        var isDue = isNew || process.MovedBytes * SharesPart >= process.ResidentBytes
            || scan % SharesEach == process.Id % SharesEach;
        if (gatherSmaps && isDue && process.ResidentBytes > 0) process.HasShares = ReadShares(folder, process);
        if (!process.IsWhole || !process.HasShares) PartialErrors++;
        process.SeenIn = scan;
        return true;
    }

    private bool TryReadChanges(KernelFolder folder, in ProcessStat stat, TrackedProcess process, bool isBaseline)
    {
        if (!folder.TryRead("status"u8, ref _text, out var status) || status.IsEmpty) return false;
        KernelFields.TryFind(status, "VmSwap:"u8, out var swapped);
        process.SwappedBytes = swapped * Kilobyte;
        var moved = Math.Abs(stat.ResidentBytes - process.ResidentBytes);
        process.ThreadCount = stat.ThreadCount;
        process.ResidentBytes = stat.ResidentBytes;
        process.VirtualBytes = stat.VirtualBytes;
        process.IsWhole = ReadTask(folder, status, stat, process, withIo: true, isBaseline);
        process.IsWhole &= ReadFiles(folder, process);
        process.MovedBytes += Math.Max(
            moved, (process.Growth.MinorFaults + process.Growth.MajorFaults) * Environment.SystemPageSize);
        return true;
    }

    /// <summary>Whether a task has run since the last check. Always true if the kernel has no scheduler
    /// statistics.</summary>
    private bool HasRun(KernelFolder folder, TrackedTask task)
    {
        // The fields are nanoseconds on a CPU, nanoseconds waiting for one, and the number of time slices.
        if (!folder.TryRead("schedstat"u8, ref _text, out var text)) return true;
        var fields = new KernelFields(text);
        var nanoseconds = fields.NextNumber();
        fields.Skip(1);
        var runs = (nanoseconds, fields.NextNumber());
        if (runs == task.Runs && nanoseconds > 0) return false;
        task.Runs = runs;
        return true;
    }

    private bool ReadTask(
        KernelFolder folder, ReadOnlySpan<byte> status, in ProcessStat stat, TrackedTask task, bool withIo,
        bool isBaseline)
    {
        var now = stat.Counts;
        KernelFields.TryFind(status, "voluntary_ctxt_switches:"u8, out now.VoluntarySwitches);
        KernelFields.TryFind(status, "nonvoluntary_ctxt_switches:"u8, out now.InvoluntarySwitches);
        task.Name = stat.Name;
        task.State = stat.State;
        // If the I/O counters cannot be read, they keep their previous values.
        (now.ReadBytes, now.WrittenBytes) = (task.Counts.ReadBytes, task.Counts.WrittenBytes);
        var isWhole = true;
        if (withIo)
        {
            isWhole = task.NoteRead(PrivateValues.Io, folder.TryRead("io"u8, ref _text, out var io));
            if (isWhole)
            {
                KernelFields.TryFind(io, "read_bytes:"u8, out now.ReadBytes);
                KernelFields.TryFind(io, "write_bytes:"u8, out now.WrittenBytes);
            }
        }

        isWhole &= folder.TryRead("wchan"u8, ref _text, out var wait);
        task.Wait = wait.IsEmpty || wait.SequenceEqual("0"u8) ? "" : _names.Get(wait);
        if (isBaseline) task.Counts = now;
        task.Growth = now.Since(task.Counts);
        task.Counts = now;
        return isWhole;
    }

    private bool ReadFiles(KernelFolder folder, TrackedProcess process)
    {
        process.OpenFilesMax = 0;
        if (folder.TryRead("limits"u8, ref _text, out var limits)
            && KernelFields.TryFind(limits, "Max open files"u8, out var most)) process.OpenFilesMax = most;
        process.OpenFiles = -1;
        if (!process.NoteRead(PrivateValues.OpenFiles, folder.TryOpen("fd"u8, out var files))) return false;
        using (files) process.OpenFiles = files.CountNames(_entries);
        return true;
    }

    private bool ReadShares(KernelFolder folder, TrackedProcess process)
    {
        var isRead = folder.TryRead("smaps_rollup"u8, ref _text, out var shares);
        if (!process.NoteRead(PrivateValues.Shares, isRead)) return false;
        KernelFields.TryFind(shares, "Pss:"u8, out var resident);
        KernelFields.TryFind(shares, "SwapPss:"u8, out var swapped);
        process.ProportionalBytes = resident * Kilobyte;
        process.ProportionalSwapBytes = swapped * Kilobyte;
        process.MovedBytes = 0;
        return true;
    }

    /// <param name="switches">The increase in context switches over all threads.</param>
    /// <returns>Whether any thread has run, started or exited since the last scan.</returns>
    private bool ReadThreads(
        KernelFolder folder, TrackedProcess process, int scan, bool isBaseline, out ResourceCounts switches)
    {
        switches = default;
        if (!folder.TryOpen("task"u8, out var tasks)) return true;
        var hasRun = false;
        using (tasks)
        {
            // If the process was single-threaded at the last scan, its previous counters are the baseline for its main
            // thread.
            ResourceCounts? main = process.Threads is null && process.SeenIn > 0 ? process.Counts : null;
            process.Threads ??= [];
            foreach (var name in tasks.ReadNames(_threads))
            {
                if (!KernelFields.TryParse(name, out var id) || !tasks.TryOpen((int)id, out var thread)) continue;
                using (thread) hasRun |= ReadThread(thread, process, (int)id, scan, main, isBaseline);
            }
        }

        foreach (var (id, thread) in process.Threads)
        {
            if (thread.SeenIn != scan)
            {
                process.Threads.Remove(id);
                hasRun = true;
                continue;
            }

            switches.VoluntarySwitches += thread.Growth.VoluntarySwitches;
            switches.InvoluntarySwitches += thread.Growth.InvoluntarySwitches;
        }

        return hasRun;
    }

    /// <returns>Whether the thread has run since the last scan.</returns>
    private bool ReadThread(
        KernelFolder folder, TrackedProcess process, int id, int scan, ResourceCounts? main, bool isBaseline)
    {
        var threads = process.Threads!;
        if (threads.TryGetValue(id, out var thread) && !HasRun(folder, thread))
        {
            thread.Growth = default;
            thread.SeenIn = scan;
            return false;
        }

        if (!TryReadStat(folder, out var stat, out _)) return true;
        if (!folder.TryRead("status"u8, ref _text, out var status)) return true;
        var isNew = thread is null || thread.StartTicks != stat.StartTicks;
        if (isNew)
        {
            thread = new TrackedTask(id, stat.StartTicks);
            if (id == process.Id && main is { } counts) thread.Counts = counts;
            threads[id] = thread;
        }

        ReadTask(folder, status, stat, thread!, withIo: trackThreads, isNew && isBaseline);
        thread!.SeenIn = scan;
        return true;
    }
}
