using Weir.Protocol.Prometheus;
using static Weir.Node.Collect.Metrics.Exporters.Family;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>The metrics of process-exporter, <c>namedprocess_namegroup_*</c>.</summary>
/// <param name="scanned">Called after each scan.</param>
internal sealed class ProcessExporter(ProcessTracker tracker, ProcessExporterOptions options, Action? scanned = null)
    : IMetricsExporter
{
    private const string Prefix = "namedprocess_namegroup_";

    private static readonly Family Cpu = Counter(Prefix + "cpu_seconds_total", "CPU time used, in seconds.");
    private static readonly Family Read = Counter(Prefix + "read_bytes_total", "Bytes read from storage.");
    private static readonly Family Written = Counter(Prefix + "write_bytes_total", "Bytes written to storage.");
    private static readonly Family MajorFaults = Counter(
        Prefix + "major_page_faults_total", "Page faults that read from storage.");
    private static readonly Family MinorFaults = Counter(
        Prefix + "minor_page_faults_total", "Page faults that needed no storage.");
    private static readonly Family Switches = Counter(
        Prefix + "context_switches_total", "How often the CPU was given away or taken.");
    private static readonly Family Processes = Gauge(Prefix + "num_procs", "Processes in the group.");
    private static readonly Family Threads = Gauge(Prefix + "num_threads", "Threads in the group.");
    private static readonly Family OpenFiles = Gauge(Prefix + "open_filedesc", "Open file descriptors.");
    private static readonly Family FilesRatio = Gauge(
        Prefix + "worst_fd_ratio", "Open files to their limit, of the process closest to it.");
    private static readonly Family Started = Gauge(
        Prefix + "oldest_start_time_seconds", "When the oldest process started, in Unix seconds.");
    private static readonly Family Memory = Gauge(Prefix + "memory_bytes", "Memory in use.");
    private static readonly Family States = Gauge(Prefix + "states", "Processes and threads by what they do.");
    private static readonly Family Waits = Gauge(
        Prefix + "threads_wchan", "Threads by the function of the kernel that they wait in.");

    private static readonly Family ThreadCount = Gauge(Prefix + "thread_count", "Threads of this name.");
    private static readonly Family ThreadCpu = Counter(
        Prefix + "thread_cpu_seconds_total", "CPU time used by threads of this name, in seconds.");
    private static readonly Family ThreadBytes = Counter(
        Prefix + "thread_io_bytes_total", "Bytes read from and written to storage by threads of this name.");
    private static readonly Family ThreadMajorFaults = Counter(
        Prefix + "thread_major_page_faults_total", "Page faults of threads of this name that read from storage.");
    private static readonly Family ThreadMinorFaults = Counter(
        Prefix + "thread_minor_page_faults_total", "Page faults of threads of this name that needed no storage.");
    private static readonly Family ThreadSwitches = Counter(
        Prefix + "thread_context_switches_total", "How often threads of this name gave away or lost the CPU.");

    private static readonly Family ScanErrors = Counter(
        "namedprocess_scrape_errors", "Scans that could not list the processes.");
    private static readonly Family ReadErrors = Counter(
        "namedprocess_scrape_procread_errors", "Processes whose files could not be understood.");
    private static readonly Family PartialErrors = Counter(
        "namedprocess_scrape_partial_errors", "Processes of which a part could not be read.");

    private readonly FamilyPage _families = new();

    /// <inheritdoc/>
    public ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
    {
        _families.Clear(); // a failed scrape may have left samples
        tracker.Scan();
        scanned?.Invoke();
        foreach (var group in tracker.Groups)
        {
            var label = ("groupname", group.Name);
            AddUse(group, label);
            AddState(group, label);
            if (!options.TrackThreads) continue;
            foreach (var (name, threads) in group.Threads)
                AddThreads(threads, Knows(group, PrivateValues.Io), label, ("threadname", name));
        }

        _families.Add(ScanErrors, tracker.ScanErrors);
        _families.Add(ReadErrors, tracker.ReadErrors);
        _families.Add(PartialErrors, tracker.PartialErrors);
        _families.MoveTo(page);
        BuildInfo.Write(page, "process_exporter");
        return ValueTask.CompletedTask;
    }

    private void AddUse(ProcessGroup group, (string, string) label)
    {
        _families.Add(Cpu, Seconds(group.Total.SystemTicks), label, ("mode", "system"));
        _families.Add(Cpu, Seconds(group.Total.UserTicks), label, ("mode", "user"));
        if (Knows(group, PrivateValues.Io))
        {
            _families.Add(Read, group.Total.ReadBytes, label);
            _families.Add(Written, group.Total.WrittenBytes, label);
        }

        _families.Add(MajorFaults, group.Total.MajorFaults, label);
        _families.Add(MinorFaults, group.Total.MinorFaults, label);
        _families.Add(Switches, group.Total.InvoluntarySwitches, label, ("ctxswitchtype", "nonvoluntary"));
        _families.Add(Switches, group.Total.VoluntarySwitches, label, ("ctxswitchtype", "voluntary"));
    }

    private void AddState(ProcessGroup group, (string, string) label)
    {
        _families.Add(Processes, group.ProcessCount, label);
        _families.Add(Threads, group.ThreadCount, label);
        if (Knows(group, PrivateValues.OpenFiles))
        {
            _families.Add(OpenFiles, group.OpenFiles, label);
            _families.Add(FilesRatio, group.WorstFilesRatio, label);
        }

        _families.Add(Started, StartOf(group), label);
        _families.Add(Memory, group.ResidentBytes, label, ("memtype", "resident"));
        _families.Add(Memory, group.VirtualBytes, label, ("memtype", "virtual"));
        _families.Add(Memory, group.SwappedBytes, label, ("memtype", "swapped"));
        if (options.GatherSmaps && Knows(group, PrivateValues.Shares))
        {
            _families.Add(Memory, group.ProportionalBytes, label, ("memtype", "proportionalResident"));
            _families.Add(Memory, group.ProportionalSwapBytes, label, ("memtype", "proportionalSwapped"));
        }

        for (var i = 0; i < ProcessGroup.StateNames.Length; i++)
            _families.Add(States, group.States[i], label, ("state", ProcessGroup.StateNames[i]));
        foreach (var (wait, count) in group.Waits) _families.Add(Waits, count, label, ("wchan", wait));
    }

    private void AddThreads(ThreadGroup threads, bool hasIo, (string, string) group, (string, string) name)
    {
        _families.Add(ThreadCount, threads.Count, group, name);
        _families.Add(ThreadCpu, Seconds(threads.Total.SystemTicks), group, name, ("mode", "system"));
        _families.Add(ThreadCpu, Seconds(threads.Total.UserTicks), group, name, ("mode", "user"));
        if (hasIo)
        {
            _families.Add(ThreadBytes, threads.Total.ReadBytes, group, name, ("iomode", "read"));
            _families.Add(ThreadBytes, threads.Total.WrittenBytes, group, name, ("iomode", "write"));
        }

        _families.Add(ThreadMajorFaults, threads.Total.MajorFaults, group, name);
        _families.Add(ThreadMinorFaults, threads.Total.MinorFaults, group, name);
        _families.Add(
            ThreadSwitches, threads.Total.InvoluntarySwitches, group, name, ("ctxswitchtype", "nonvoluntary"));
        _families.Add(ThreadSwitches, threads.Total.VoluntarySwitches, group, name, ("ctxswitchtype", "voluntary"));
    }

    private static bool Knows(ProcessGroup group, PrivateValues values) => (group.Unknown & values) == 0;

    private static double Seconds(long ticks) => (double)ticks / ResourceCounts.TicksPerSecond;

    private long StartOf(ProcessGroup group) =>
        group.ProcessCount == 0 ? 0 : tracker.BootTime + group.OldestStartTicks / ResourceCounts.TicksPerSecond;
}
