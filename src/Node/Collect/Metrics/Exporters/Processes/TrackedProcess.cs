using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>The values of a process that other users need special permission to read: its I/O counters, its open files,
/// and its proportional set size (<see cref="Shares"/>).</summary>
[Flags]
internal enum PrivateValues : byte
{
    None = 0,
    Io = 1,
    OpenFiles = 2,
    Shares = 4,
}

/// <summary>The state of a process or thread as of its last scan.</summary>
/// <param name="id">The PID or thread id, which the kernel may reuse after the task exits.</param>
/// <param name="startTicks">The start time in ticks since boot. Together with the id, it is unique.</param>
internal class TrackedTask(int id, long startTicks)
{
    public int Id => id;

    public long StartTicks => startTicks;

    /// <summary>The number of the last scan that saw the task.</summary>
    public int SeenIn { get; set; }

    /// <summary>The kernel's name for the task.</summary>
    public string Name { get; set; } = "";

    /// <summary>The state letter, such as R, S, D or Z.</summary>
    public byte State { get; set; }

    /// <summary>The kernel function in which the task waits. It is "" if the task is running, or the kernel hides
    /// it.</summary>
    public string Wait { get; set; } = "";

    /// <summary>Nanoseconds on a CPU, and the number of time slices. While both are unchanged, the task has not
    /// run.</summary>
    public (long Nanoseconds, long Times) Runs { get; set; }

    /// <summary>The values that Weir was not permitted to read at the last attempt.</summary>
    public PrivateValues Denied { get; private set; }

    /// <summary>The cumulative usage since the task started.</summary>
    public ResourceCounts Counts;

    /// <summary>The increase in usage since the previous scan.</summary>
    public ResourceCounts Growth;

    /// <summary>Updates <see cref="Denied"/> after an attempt to read the given values. Call it directly after the
    /// read, because it checks the last errno.</summary>
    /// <returns><paramref name="isRead"/>.</returns>
    public bool NoteRead(PrivateValues values, bool isRead)
    {
        // A zombie's files in /proc belong to root, whoever ran it, so a failed read does not count as denied.
        Denied = !isRead && AccessErrors.WasDenied && State != 'Z' ? Denied | values : Denied & ~values;
        return isRead;
    }
}

/// <summary>A process that the tracker has seen, with its group and resource usage.</summary>
internal sealed class TrackedProcess(int id, long startTicks) : TrackedTask(id, startTicks)
{
    /// <summary>The process's group, or null if it has none yet.</summary>
    public ProcessGroup? Group { get; set; }

    /// <summary>Whether the process belongs to no group, and will not be matched again. Only its existence is then
    /// tracked.</summary>
    public bool IsIgnored { get; set; }

    public int Parent { get; set; }

    /// <summary>The threads by id, or null while the process has only one.</summary>
    public Dictionary<int, TrackedTask>? Threads { get; set; }

    public long ThreadCount { get; set; }

    public long ResidentBytes { get; set; }

    public long VirtualBytes { get; set; }

    public long SwappedBytes { get; set; }

    /// <summary>Bytes of memory that were added, freed or faulted in since <see cref="ProportionalBytes"/> was last
    /// read.</summary>
    public long MovedBytes { get; set; }

    /// <summary>Whether all of the process's files in <c>/proc</c> could be read.</summary>
    public bool IsWhole { get; set; }

    /// <summary>False if the last attempt to read the process's PSS failed.</summary>
    public bool HasShares { get; set; } = true;

    /// <summary>The proportional set size (PSS), in which shared pages count fractionally.</summary>
    public long ProportionalBytes { get; set; }

    public long ProportionalSwapBytes { get; set; }

    /// <summary>The number of open file descriptors, or -1 if they cannot be read.</summary>
    public int OpenFiles { get; set; }

    /// <summary>The soft limit for open files, or 0 if there is none.</summary>
    public long OpenFilesMax { get; set; }
}
