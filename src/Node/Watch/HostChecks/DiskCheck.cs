using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Measures the space and inodes of the file systems, and notices those that hang.</summary>
internal sealed class DiskCheck(HostMachine machine, HostFiles files, TimeProvider time)
{
    /// <summary>While a file system's used percentage stays the same, a change of its free space or free inodes below
    /// this fraction is not reported to the writers.</summary>
    private const double NoisePart = 0.02;

    /// <summary>How long to wait for a file system. One that hangs causes this delay only once, because it is not
    /// queried again until it has responded.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly MountStates _states = new(machine.ReadFileSystem, Patience, time);
    private readonly PoolSizes _pools = new(machine.PoolSizesPath);
    private Dictionary<string, long> _hangingSince = [];
    private Dictionary<(HostCheck, string), HostReading> _last = [];

    public async Task<HostReport> LookAsync(CancellationToken cancel)
    {
        var report = new HostReport();
        var own = ReadMounts($"{machine.Proc}/self/mountinfo");
        if (own.Count == 0)
        {
            report.Unsettled.Add([HostCheck.Disk, HostCheck.Inodes, HostCheck.Hang]);
            report.Gaps.Add(new HostGap { Subject = "/", Reason = $"cannot read {machine.Proc}/self/mountinfo" });
            return report;
        }

        var selection = new MountSelection(own, ReadMounts($"{machine.HostProc}/1/mountinfo"), machine.Root);
        var answers = await _states.ReadAsync(selection.Mounts.ConvertAll(mount => mount.Path), cancel);
        var hangingSince = new Dictionary<string, long>();
        foreach (var (mount, answer) in selection.Mounts.Zip(answers))
        {
            if (answer.Problem.Length == 0) AddUsage(report, mount, answer.State);
            else AddFailure(report, mount, answer.IsTimedOut ? "it hangs" : $"cannot measure it: {answer.Problem}");
            if (!answer.IsTimedOut) continue;
            var since = hangingSince[mount.Path] = _hangingSince.GetValueOrDefault(mount.Path, time.GetTimestamp());
            report.Readings.Add(Create(HostCheck.Hang, mount, (long)time.GetElapsedTime(since).TotalSeconds));
        }

        // Report read-only file systems as unknown, so that their findings stay open. btrfs turns read-only when it is
        // full, and ext4 after an error.
        foreach (var name in selection.ReadOnly) AddUnknown(report, name);
        _hangingSince = hangingSince;
        _last = report.Readings.ToDictionary(reading => (reading.Check, reading.Subject));
        report.Gaps.Add(selection.Gaps);
        return report;
    }

    private static HostReading Create(HostCheck check, CheckedMount mount, long value) =>
        new() { Check = check, Subject = mount.Name, Device = mount.Device, Value = value };

    private static void AddFailure(HostReport report, CheckedMount mount, string reason)
    {
        AddUnknown(report, mount.Name);
        report.Gaps.Add(new HostGap { Subject = mount.Name, Reason = reason });
    }

    /// <summary>Adds unknown readings for a file system. They keep an existing finding open, and raise no new
    /// one.</summary>
    private static void AddUnknown(HostReport report, string name)
    {
        report.Readings.Add(new HostReading { Check = HostCheck.Disk, Subject = name, IsUnknown = true });
        report.Readings.Add(new HostReading { Check = HostCheck.Inodes, Subject = name, IsUnknown = true });
    }

    /// <summary>Adds the space and inode readings. As in <c>df</c>, the blocks reserved for root count as neither used
    /// nor available.</summary>
    private void AddUsage(HostReport report, CheckedMount mount, LinuxHost.FileSystemState state)
    {
        var usedBlocks = (double)state.Blocks - state.FreeBlocks;
        if (mount.TopDataset is { } dataset && state.FragmentSize > 0)
            usedBlocks += (double)_pools.Note(dataset, (long)state.Blocks * state.FragmentSize) / state.FragmentSize;
        Add(HostCheck.Disk, usedBlocks, state.AvailableBlocks, state.FragmentSize);
        if (state.Files > 0) Add(HostCheck.Inodes, (double)state.Files - state.FreeFiles, state.FreeFiles, 1);

        void Add(HostCheck check, double used, double available, long unit)
        {
            if (used < 0 || used + available == 0) return;
            var reading = Create(check, mount, (long)(100 * used / (used + available)));
            reading.Free = (long)(available * unit);
            // Without the host's root, a volume has only its path in the container.
            if (machine.Root.Length == 0 && mount.Name == mount.Path) reading.MountedIn = machine.OwnContainer;
            var last = _last.GetValueOrDefault((check, mount.Name));
            if (last?.Value == reading.Value && Math.Abs(last.Free - reading.Free) < NoisePart * last.Free)
                reading.Free = last.Free;
            report.Readings.Add(reading);
        }
    }

    /// <returns>Empty if the table cannot be read.</returns>
    private List<Mount> ReadMounts(string path)
    {
        var mounts = new List<Mount>();
        try
        {
            if (!files.TryReadLines($"{path}", out var lines)) return mounts;
            while (lines.TryTakeLine(out var line)) mounts.Add(Mount.Parse(line, files));
            return mounts;
        }
        catch (InvalidDataException)
        {
            return [];
        }
    }
}
