using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Processes;

/// <summary>Reads what processes use from their folders in <c>/proc</c>; one buffer serves all files.</summary>
internal sealed class ProcessReader(bool gatherSmaps, bool trackThreads)
{
    private const int Kilobyte = 1024;

    /// <summary>For its share of memory the kernel walks through all pages of a process: half of what the exporters of
    /// a busy host cost. It is asked when so small a part of them has changed since it was asked last.</summary>
    private const int SharesPart = 20;

    /// <summary>And in one of so many scans: what others share with it changes, too.</summary>
    private const int SharesEach = 20;

    private readonly byte[] _entries = new byte[32 * 1024];
    private readonly byte[] _threads = new byte[32 * 1024];
    private readonly NameTable _names = new();
    private byte[] _text = new byte[16 * 1024];

    /// <summary>Processes of which a part could not be read, as the I/O of other users'.</summary>
    public long PartialErrors { get; private set; }

    /// <param name="isThere">False when the file is gone: the process has ended.</param>
    /// <returns>False when it says nothing that can be used.</returns>
    public bool TryReadStat(KernelFolder process, out ProcessStat stat, out bool isThere)
    {
        stat = default;
        isThere = process.TryRead("stat"u8, ref _text, out var line) && line.Length > 0;
        return isThere && ProcessStat.TryParse(line, _names, out stat);
    }

    /// <returns>How long ago the host was booted, in the ticks of a process' start; 0 where it is not said.</returns>
    public long ReadUptime(KernelFolder proc)
    {
        // 2532.71 4000.02
        var isSaid = proc.TryRead("uptime"u8, ref _text, out var text)
            & Utf8Parser.TryParse(text, out double seconds, out _);
        return isSaid ? (long)(seconds * ResourceCounts.TicksPerSecond) : 0;
    }

    /// <summary>Reads what tells processes apart.</summary>
    /// <param name="bootTime">Unix seconds.</param>
    public ProcessIdentity ReadIdentity(
        KernelFolder process, int id, in ProcessStat stat, UserNames users, long bootTime)
    {
        var start = DateTimeOffset.FromUnixTimeSeconds(bootTime)
            .AddSeconds((double)stat.StartTicks / ResourceCounts.TicksPerSecond);
        var user = 0L;
        if (process.TryRead("status"u8, ref _text, out var status) && status.IndexOf("\nUid:"u8) is >= 0 and var at)
        {
            // Real, effective, saved, of the file system.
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

    /// <summary>Reads what a process uses.</summary>
    /// <param name="scan">The number of this scan; its threads that are not seen in it have ended.</param>
    /// <param name="isBaseline">What a process used before it was seen first does not count.</param>
    /// <returns>False when it has ended meanwhile.</returns>
    public bool TryReadUsage(
        KernelFolder folder, in ProcessStat stat, TrackedProcess process, int scan, bool isBaseline)
    {
        var isNew = process.SeenIn == 0;
        var switches = default(ResourceCounts);
        if (stat.ThreadCount < 2) process.Threads = null;
        // Most processes of a host only wait: nothing that they use changes.
        var isAtRest = stat.ThreadCount < 2
            ? !HasRun(folder, process)
            : !ReadThreads(folder, process, scan, isNew && isBaseline, out switches);
        if (isAtRest && !isNew && stat.ResidentBytes == process.ResidentBytes) process.Growth = default;
        else if (!TryReadChanges(folder, stat, process, isNew && isBaseline)) return false;
        if (process.Threads is not null)
        {
            // The kernel counts the switches of each thread alone: those of the process are their sum.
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

    /// <summary>Whether a task has run since it was asked last. Where the kernel does not count that, it has.</summary>
    private bool HasRun(KernelFolder folder, TrackedTask task)
    {
        // 1065125 111438 1: nanoseconds on a CPU and waiting for one, and how often it got one.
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
        // What cannot be read has not grown.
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

    /// <param name="switches">By how much those of all threads grew.</param>
    /// <returns>Whether one of them has run, began or ended since the last scan.</returns>
    private bool ReadThreads(
        KernelFolder folder, TrackedProcess process, int scan, bool isBaseline, out ResourceCounts switches)
    {
        switches = default;
        if (!folder.TryOpen("task"u8, out var tasks)) return true;
        var hasRun = false;
        using (tasks)
        {
            // With one thread the process was that thread.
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

    /// <returns>Whether it has run since the last scan.</returns>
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
