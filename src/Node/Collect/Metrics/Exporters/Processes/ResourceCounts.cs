namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>The usage counters of a process, thread or group.</summary>
internal record struct ResourceCounts
{
    /// <summary>CPU time in ticks of 1/<see cref="TicksPerSecond"/> s.</summary>
    public long UserTicks;

    public long SystemTicks;

    public long ReadBytes;

    public long WrittenBytes;

    public long MajorFaults;

    public long MinorFaults;

    /// <summary>Context switches in which the task gave up the CPU.</summary>
    public long VoluntarySwitches;

    /// <summary>Context switches in which the task was preempted.</summary>
    public long InvoluntarySwitches;

    /// <summary>USER_HZ, which is the same on every Linux that .NET supports.</summary>
    public const int TicksPerSecond = 100;

    public void Add(in ResourceCounts more)
    {
        UserTicks += more.UserTicks;
        SystemTicks += more.SystemTicks;
        ReadBytes += more.ReadBytes;
        WrittenBytes += more.WrittenBytes;
        MajorFaults += more.MajorFaults;
        MinorFaults += more.MinorFaults;
        VoluntarySwitches += more.VoluntarySwitches;
        InvoluntarySwitches += more.InvoluntarySwitches;
    }

    /// <summary>Returns the increase since <paramref name="before"/>. It is never negative, because counters must not
    /// decrease.</summary>
    public readonly ResourceCounts Since(in ResourceCounts before) => new()
    {
        UserTicks = Math.Max(UserTicks - before.UserTicks, 0),
        SystemTicks = Math.Max(SystemTicks - before.SystemTicks, 0),
        ReadBytes = Math.Max(ReadBytes - before.ReadBytes, 0),
        WrittenBytes = Math.Max(WrittenBytes - before.WrittenBytes, 0),
        MajorFaults = Math.Max(MajorFaults - before.MajorFaults, 0),
        MinorFaults = Math.Max(MinorFaults - before.MinorFaults, 0),
        VoluntarySwitches = Math.Max(VoluntarySwitches - before.VoluntarySwitches, 0),
        InvoluntarySwitches = Math.Max(InvoluntarySwitches - before.InvoluntarySwitches, 0),
    };
}
