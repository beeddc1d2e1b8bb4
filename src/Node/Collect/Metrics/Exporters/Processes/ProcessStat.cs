using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>The line of <c>/proc/PID/stat</c>, of a process or of one of its threads.</summary>
internal readonly record struct ProcessStat
{
    public string Name { get; private init; }

    /// <summary>The state letter, such as R, S, D or Z.</summary>
    public byte State { get; private init; }

    public int Parent { get; private init; }

    /// <summary>The CPU time and page fault counters. The other counters are 0, because <c>stat</c> does not contain
    /// them.</summary>
    public ResourceCounts Counts { get; private init; }

    public long ThreadCount { get; private init; }

    public long StartTicks { get; private init; }

    public long VirtualBytes { get; private init; }

    public long ResidentBytes { get; private init; }

    /// <param name="names">Interns the process name.</param>
    /// <returns>False if the line is malformed.</returns>
    public static bool TryParse(ReadOnlySpan<byte> line, NameTable names, out ProcessStat stat)
    {
        stat = default;
        // A name may contain spaces and parentheses, so it ends at the last closing parenthesis.
        var (open, close) = (line.IndexOf((byte)'('), line.LastIndexOf((byte)')'));
        if (open < 0 || close < open) return false;
        var fields = new KernelFields(line[(close + 1)..]);
        var state = fields.Next();
        if (state.Length != 1) return false;
        var parent = (int)fields.NextNumber();
        fields.Skip(5);
        var minorFaults = fields.NextNumber();
        fields.Skip(1);
        var majorFaults = fields.NextNumber();
        fields.Skip(1);
        var (user, system) = (fields.NextNumber(), fields.NextNumber());
        fields.Skip(4);
        var threads = fields.NextNumber();
        fields.Skip(1);
        if (!KernelFields.TryParse(fields.Next(), out var start)) return false;
        stat = new ProcessStat
        {
            Name = names.Get(line[(open + 1)..close]),
            State = state[0],
            Parent = parent,
            Counts = new ResourceCounts
            {
                UserTicks = user, SystemTicks = system, MinorFaults = minorFaults, MajorFaults = majorFaults,
            },
            ThreadCount = threads,
            StartTicks = start,
            VirtualBytes = fields.NextNumber(),
            ResidentBytes = fields.NextNumber() * Environment.SystemPageSize,
        };
        return true;
    }
}
