namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>A named group of processes, with their current and cumulative resource usage.</summary>
internal sealed class ProcessGroup(string name)
{
    /// <summary>The names of the process and thread states, in the order of <see cref="States"/>.</summary>
    public static readonly string[] StateNames = ["Running", "Sleeping", "Waiting", "Zombie", "Other"];

    private readonly Dictionary<string, ThreadGroup> _threads = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _waits = new(StringComparer.Ordinal);
    private PrivateValues _denied;
    private PrivateValues _read;

    public string Name => name;

    /// <summary>Whether a specific matcher selects the group's processes, rather than a catch-all.</summary>
    public bool IsNamed { get; set; }

    /// <summary>The cumulative usage. It includes processes that have exited, so it never decreases.</summary>
    public ResourceCounts Total;

    public int ProcessCount { get; private set; }

    /// <summary>The number of processes with values that Weir is not permitted to read.</summary>
    public int DeniedCount { get; private set; }

    /// <summary>The values that are denied for all of the group's processes. Their sum is unknown, not 0.</summary>
    public PrivateValues Unknown => _denied & ~_read;

    public long ThreadCount { get; private set; }

    public long ResidentBytes { get; private set; }

    public long VirtualBytes { get; private set; }

    public long SwappedBytes { get; private set; }

    public long ProportionalBytes { get; private set; }

    public long ProportionalSwapBytes { get; private set; }

    public long OpenFiles { get; private set; }

    /// <summary>The highest ratio of open files to their limit among the group's processes.</summary>
    public double WorstFilesRatio { get; private set; }

    /// <summary>The start time of the oldest process, in ticks since boot. 0 if the group is empty.</summary>
    public long OldestStartTicks { get; private set; }

    /// <summary>How many processes and threads are in each state.</summary>
    public int[] States { get; } = new int[StateNames.Length];

    /// <summary>How many processes and threads wait in each function of the kernel.</summary>
    public IReadOnlyDictionary<string, int> Waits => _waits;

    /// <summary>The threads by name. Only multithreaded processes contribute.</summary>
    public IReadOnlyDictionary<string, ThreadGroup> Threads => _threads;

    /// <summary>Resets the gauges for a new scan, and keeps the counters.</summary>
    public void Begin()
    {
        (ProcessCount, ThreadCount, OldestStartTicks) = (0, 0, 0);
        (ResidentBytes, VirtualBytes, SwappedBytes) = (0, 0, 0);
        (ProportionalBytes, ProportionalSwapBytes) = (0, 0);
        (OpenFiles, WorstFilesRatio) = (0, 0);
        (DeniedCount, _denied, _read) = (0, PrivateValues.None, PrivateValues.None);
        Array.Clear(States);
        _waits.Clear();
        foreach (var threads in _threads.Values) threads.Count = 0;
    }

    public void Add(TrackedProcess process)
    {
        ProcessCount++;
        if (process.Denied != PrivateValues.None) DeniedCount++;
        _denied |= process.Denied;
        if (process.State != 'Z') _read |= ~process.Denied;
        ThreadCount += process.ThreadCount;
        ResidentBytes += process.ResidentBytes;
        VirtualBytes += process.VirtualBytes;
        SwappedBytes += process.SwappedBytes;
        ProportionalBytes += process.ProportionalBytes;
        ProportionalSwapBytes += process.ProportionalSwapBytes;
        OpenFiles += Math.Max(process.OpenFiles, 0);
        if (process.OpenFilesMax > 0)
            WorstFilesRatio = Math.Max(WorstFilesRatio, (double)process.OpenFiles / process.OpenFilesMax);
        if (ProcessCount == 1 || process.StartTicks < OldestStartTicks) OldestStartTicks = process.StartTicks;
        Total.Add(process.Growth);
        AddTask(process);
        if (process.Threads is null) return;
        foreach (var thread in process.Threads.Values)
        {
            // As in process-exporter, a multithreaded process counts once for itself, and once for each thread.
            AddTask(thread);
            if (!_threads.TryGetValue(thread.Name, out var threads))
                _threads[thread.Name] = threads = new ThreadGroup();
            threads.Count++;
            threads.Total.Add(thread.Growth);
        }
    }

    /// <summary>Removes thread names that are no longer in use, because their number is unbounded.</summary>
    public void End()
    {
        foreach (var (threadName, threads) in _threads)
            if (threads.Count == 0) _threads.Remove(threadName);
    }

    private void AddTask(TrackedTask task)
    {
        States[task.State switch { (byte)'R' => 0, (byte)'S' => 1, (byte)'D' => 2, (byte)'Z' => 3, _ => 4 }]++;
        if (task.Wait.Length > 0) _waits[task.Wait] = _waits.GetValueOrDefault(task.Wait) + 1;
    }
}

/// <summary>The threads of one name in a group.</summary>
internal sealed class ThreadGroup
{
    public int Count { get; set; }

    public ResourceCounts Total;
}
