using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>Tracks the host's processes across scans, and sums the resource usage of their groups.</summary>
internal sealed class ProcessTracker
{
    private readonly ProcessExporterOptions _options;
    private readonly TimeProvider _time;
    private readonly List<ProcessMatcher> _matchers;
    private readonly ProcessReader _reader;
    private readonly UserNames _users = new();
    private readonly byte[] _entries = new byte[32 * 1024];
    private readonly Dictionary<int, TrackedProcess> _processes = [];
    private readonly SortedDictionary<string, ProcessGroup> _groups = new(StringComparer.Ordinal);
    private int _scan;

    // The time of the last scan, in clock ticks since boot. If a newly seen process started before this time, only its
    // usage from now on is counted. The initial value applies this to all processes in the first scan.
    private long _lastScanTicks = long.MaxValue;

    /// <exception cref="ComponentException">A matcher is invalid.</exception>
    public ProcessTracker(ProcessExporterOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _matchers = [.. options.Matchers.Select(matcher => new ProcessMatcher(matcher))];
        _reader = new ProcessReader(options.GatherSmaps, options.TrackThreads);
    }

    /// <summary>The host's boot time in Unix seconds, or 0 before the first scan.</summary>
    public long BootTime { get; private set; }

    /// <summary>The groups, sorted by name.</summary>
    public IReadOnlyCollection<ProcessGroup> Groups => _groups.Values;

    /// <summary>Scans that could not list the processes.</summary>
    public long ScanErrors { get; private set; }

    /// <summary>How often a process's <c>stat</c> file could not be parsed. A process that exits while it is read is
    /// not an error.</summary>
    public long ReadErrors { get; private set; }

    /// <summary>Processes that could not be read completely.</summary>
    public long PartialErrors => _reader.PartialErrors;

    /// <summary>Reads all processes once.</summary>
    public void Scan()
    {
        if (!KernelFolder.TryOpen(_options.ProcPath, out var proc))
        {
            ScanErrors++;
            return;
        }

        _scan++;
        _users.Refresh();
        using (proc)
        {
            if (BootTime == 0) BootTime = ReadBootTime(proc);
            var now = _reader.ReadUptime(proc);
            foreach (var name in proc.ReadNames(_entries))
            {
                if (!KernelFields.TryParse(name, out var id) || !proc.TryOpen((int)id, out var process)) continue;
                using (process) Look(process, (int)id);
            }

            _lastScanTicks = now;
        }

        AddUp();
    }

    private static long ReadBootTime(KernelFolder proc)
    {
        var text = new byte[16 * 1024];
        return proc.TryRead("stat"u8, ref text, out var stat) && KernelFields.TryFind(stat, "btime"u8, out var boot)
            ? boot : 0;
    }

    private void Look(KernelFolder folder, int id)
    {
        if (!_reader.TryReadStat(folder, out var stat, out var isThere))
        {
            if (isThere) ReadErrors++;
            return;
        }

        if (!_processes.TryGetValue(id, out var process) || process.StartTicks != stat.StartTicks)
            process = new TrackedProcess(id, stat.StartTicks);
        process.Parent = stat.Parent;
        if (process.IsIgnored)
        {
            process.SeenIn = _scan;
            return;
        }

        if (process.Group is null && FindMatcher(folder, id, stat, out var name) is { } matcher)
        {
            process.Group = GetGroup(name);
            process.Group.IsNamed |= !matcher.IsWildcard;
        }

        if (process.Group is null && !_options.TrackChildren && !_options.RecheckOnScrape)
        {
            process.IsIgnored = true;
            process.SeenIn = _scan;
        }
        else if (!_reader.TryReadUsage(folder, stat, process, _scan, stat.StartTicks <= _lastScanTicks)) return;

        _processes[id] = process;
    }

    private ProcessMatcher? FindMatcher(KernelFolder folder, int id, in ProcessStat stat, out string name)
    {
        name = "";
        if (_matchers.Count == 0) return null;
        var identity = _reader.ReadIdentity(folder, id, stat, _users, BootTime);
        var surroundings = new TemplateSurroundings(
            _time.GetUtcNow().ToUnixTimeMilliseconds() * UnixNanoseconds.PerMillisecond, TimeZoneInfo.Utc,
            Environment.GetEnvironmentVariable, new TemplateChance(Random.Shared));
        foreach (var matcher in _matchers)
            if (matcher.TryName(identity, surroundings, out name)) return matcher;
        return null;
    }

    private void AddUp()
    {
        foreach (var (id, process) in _processes)
            if (process.SeenIn != _scan) _processes.Remove(id);
        foreach (var group in _groups.Values) group.Begin();
        foreach (var process in _processes.Values)
        {
            if (process.IsIgnored) continue;
            if (process.Group is null && _options.TrackChildren) process.Group = GroupOfAncestor(process);
            if (process.Group is not null) process.Group.Add(process);
            else if (!_options.RecheckOnScrape) (process.IsIgnored, process.Threads) = (true, null);
        }

        foreach (var group in _groups.Values) group.End();
        if (!_options.RemoveEmptyGroups) return;
        foreach (var group in _groups.Values.Where(group => group.ProcessCount == 0).ToList())
            _groups.Remove(group.Name);
    }

    /// <returns>The group of the closest ancestor that has one; null when none has.</returns>
    private ProcessGroup? GroupOfAncestor(TrackedProcess process)
    {
        // PID reuse during the scan could create a cycle, so limit the steps to the number of processes.
        for (var steps = _processes.Count; steps > 0; steps--)
        {
            if (!_processes.TryGetValue(process.Parent, out var parent) || parent.IsIgnored) return null;
            if (parent.Group is not null) return parent.Group;
            process = parent;
        }

        return null;
    }

    private ProcessGroup GetGroup(string name)
    {
        if (!_groups.TryGetValue(name, out var group)) _groups[name] = group = new ProcessGroup(name);
        return group;
    }
}
