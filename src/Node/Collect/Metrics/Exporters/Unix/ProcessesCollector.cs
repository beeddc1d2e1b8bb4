using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How many processes and threads there are, by state.</summary>
internal sealed class ProcessesCollector(HostPaths host) : ICollector
{
    private const int NameBytes = 32 * 1024; // the buffer size for folder listings

    private static readonly Family Threads = Family.Gauge("node_processes_threads", "Allocated threads in system");
    private static readonly Family Pids = Family.Gauge("node_processes_pids", "Number of PIDs");

    private static readonly FileValue[] Limits =
    [
        new("threads-max", Family.Gauge("node_processes_max_threads", "Limit of threads in the system")),
        new("pid_max", Family.Gauge("node_processes_max_processes", "Number of max PIDs limit")),
    ];

    private static readonly Family State = Family.Gauge(
        "node_processes_state", "Number of processes in each state.");

    private static readonly Family ThreadState = Family.Gauge(
        "node_processes_threads_state", "Number of threads in each state.");

    private readonly byte[] _processNames = new byte[NameBytes];
    private readonly byte[] _threadNames = new byte[NameBytes];
    private readonly int[] _processes = new int[128]; // indexed by the state letter
    private readonly int[] _threads = new int[128];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!KernelFolder.TryOpen(host.Proc, out var folder)) return false;
        Array.Clear(_processes);
        Array.Clear(_threads);
        using (folder)
        {
            foreach (var name in folder.ReadNames(_processNames))
                if (name[0] is >= (byte)'0' and <= (byte)'9') Count(files, files.ToText(name));
        }

        page.Add(Threads, _threads.Sum());
        page.Add(Pids, _processes.Sum());
        FileValue.AddAll(Limits, $"{host.Proc}/sys/kernel", files, page);
        for (var state = 0; state < _processes.Length; state++)
            if (_processes[state] > 0) page.Add(State, _processes[state], ("state", ((char)state).ToString()));
        for (var state = 0; state < _threads.Length; state++)
            if (_threads[state] > 0) page.Add(ThreadState, _threads[state], ("thread_state", ((char)state).ToString()));
        return true;
    }

    private void Count(HostFiles files, string process)
    {
        if (ReadState(files, $"{host.Proc}/{process}/stat", out var threads) is not { } state) return;
        _processes[state]++;
        if (threads == 1 || !KernelFolder.TryOpen($"{host.Proc}/{process}/task", out var tasks))
        {
            _threads[state]++;
            return;
        }

        using (tasks)
        {
            foreach (var thread in tasks.ReadNames(_threadNames))
            {
                if (ReadState(files, $"{host.Proc}/{process}/task/{files.ToText(thread)}/stat", out _) is { } itsState)
                    _threads[itsState]++;
            }
        }
    }

    /// <returns>The state letter, or null if the task has exited meanwhile.</returns>
    private static int? ReadState(HostFiles files, string path, out double threads)
    {
        threads = 0;
        if (!files.TryRead($"{path}", out var text)) return null;
        // The name is in parentheses, and may itself contain parentheses.
        var fields = new TextFields(text[(text.LastIndexOf((byte)')') + 1)..]);
        var state = fields.Take();
        fields.Skip(16);
        return state.Length == 1 && fields.TryTakeNumber(out threads) ? state[0] & 127 : null;
    }
}
