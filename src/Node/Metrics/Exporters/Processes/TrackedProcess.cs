using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Processes;

/// <summary>Values of a process that only its own user may read.</summary>
[Flags]
internal enum PrivateValues : byte
{
    None = 0,
    Io = 1,
    OpenFiles = 2,
    Shares = 4,
}

/// <summary>A process or a thread, as it was when it was read last.</summary>
/// <param name="id">Its number, which is given again some time after it ended.</param>
/// <param name="startTicks">Since boot; with the number it is unique.</param>
internal class TrackedTask(int id, long startTicks)
{
    public int Id => id;

    public long StartTicks => startTicks;

    /// <summary>The scan that saw it last.</summary>
    public int SeenIn { get; set; }

    /// <summary>The kernel's name for it.</summary>
    public string Name { get; set; } = "";

    /// <summary>R, S, D, Z and others.</summary>
    public byte State { get; set; }

    /// <summary>The function of the kernel that it waits in; "" when it runs, or where that is a secret.</summary>
    public string Wait { get; set; } = "";

    /// <summary>Nanoseconds on a CPU, and how often it got one: while they stay, nothing else changes.</summary>
    public (long Nanoseconds, long Times) Runs { get; set; }

    /// <summary>The values that Weir was not permitted to read at the last attempt.</summary>
    public PrivateValues Denied { get; private set; }

    /// <summary>Since it started.</summary>
    public ResourceCounts Counts;

    /// <summary>Since the scan before.</summary>
    public ResourceCounts Growth;

    /// <summary>Records the outcome of the read that has just been made.</summary>
    /// <returns><paramref name="isRead"/>.</returns>
    public bool NoteRead(PrivateValues values, bool isRead)
    {
        // The files of a process that has exited belong to root, whoever ran it.
        Denied = !isRead && AccessErrors.WasDenied && State != 'Z' ? Denied | values : Denied & ~values;
        return isRead;
    }
}

/// <summary>A process that belongs to a group, or may still.</summary>
internal sealed class TrackedProcess(int id, long startTicks) : TrackedTask(id, startTicks)
{
    /// <summary>Null: none, or not yet known.</summary>
    public ProcessGroup? Group { get; set; }

    /// <summary>No matcher takes it, nor an ancestor of it: only its being there is looked at.</summary>
    public bool IsIgnored { get; set; }

    public int Parent { get; set; }

    /// <summary>By number; null while there is only one.</summary>
    public Dictionary<int, TrackedTask>? Threads { get; set; }

    public long ThreadCount { get; set; }

    public long ResidentBytes { get; set; }

    public long VirtualBytes { get; set; }

    public long SwappedBytes { get; set; }

    /// <summary>Memory that came, went or was read again since <see cref="ProportionalBytes"/> was asked.</summary>
    public long MovedBytes { get; set; }

    /// <summary>All of its files could be read.</summary>
    public bool IsWhole { get; set; }

    /// <summary>Its share of memory could be read, or is not asked.</summary>
    public bool HasShares { get; set; } = true;

    /// <summary>Memory that is shared counts by its share.</summary>
    public long ProportionalBytes { get; set; }

    public long ProportionalSwapBytes { get; set; }

    /// <summary>-1: may not be read.</summary>
    public int OpenFiles { get; set; }

    /// <summary>The soft limit; 0 for none.</summary>
    public long OpenFilesMax { get; set; }
}
