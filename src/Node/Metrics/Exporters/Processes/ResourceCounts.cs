namespace Weir.Node.Metrics.Exporters.Processes;

/// <summary>What a process, a thread or a group has used.</summary>
internal record struct ResourceCounts
{
    /// <summary>CPU time in ticks of 1/<see cref="TicksPerSecond"/> s.</summary>
    public long UserTicks;

    public long SystemTicks;

    public long ReadBytes;

    public long WrittenBytes;

    public long MajorFaults;

    public long MinorFaults;

    /// <summary>How often it gave the CPU away.</summary>
    public long VoluntarySwitches;

    /// <summary>How often the CPU was taken from it.</summary>
    public long InvoluntarySwitches;

    /// <summary>USER_HZ, the same on every machine that the framework runs on.</summary>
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

    /// <summary>What was used since; never below zero, because a counter must not fall.</summary>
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
