using System.Globalization;

namespace Weir.Node.Tests.Collect.Metrics.Exporters;

/// <summary>A folder that looks like <c>/proc</c>, in one that looks like a host's root.</summary>
internal sealed class ProcTree : IDisposable
{
    /// <summary>When its machine started.</summary>
    public const long BootTime = 1_700_000_000;

    public ProcTree()
    {
        Write("stat", $"cpu  1 2 3\nbtime {BootTime}\nprocesses 9\n");
        Write("uptime", "60.25 110.00\n"); // 6025 ticks
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("weir-proc-").FullName;

    public string Folder => Path.Combine(Root, "proc");

    public void Dispose() => Directory.Delete(Root, recursive: true);

    /// <param name="path">Below <see cref="Folder"/>.</param>
    public void Write(string path, string text)
    {
        var file = Path.Combine(Folder, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }

    public void End(int id) => Directory.Delete(Path.Combine(Folder, $"{id}"), recursive: true);

    /// <summary>Writes a process, or writes it again with other counts.</summary>
    /// <param name="command">The arguments with spaces between them.</param>
    public void Run(int id, string name, string command = "", FakeUse? use = null, int parent = 1, int threads = 1)
    {
        use ??= new FakeUse();
        WriteTask($"{id}", id, name, use, parent, threads);
        Write($"{id}/cmdline", command.Length == 0 ? "" : command.Replace(' ', '\0') + "\0");
        Write($"{id}/cgroup", "0::/system.slice/x.service\n");
        Write($"{id}/limits",
            "Limit                     Soft Limit           Hard Limit           Units\n"
            + "Max open files            100                  4096                 files\n");
        Write($"{id}/smaps_rollup",
            "55-7f ---p 00000000 00:00 0 [rollup]\nRss: 9 kB\nPss:  5 kB\nPss_Anon: 1 kB\nSwapPss: 2 kB\n");
        for (var i = 0; i < use.OpenFiles; i++) Write($"{id}/fd/{i}", "");
    }

    public void RunThread(int id, int thread, string name, FakeUse use) =>
        WriteTask($"{id}/task/{thread}", thread, name, use, parent: 1, threads: 1);

    private void WriteTask(string folder, int id, string name, FakeUse use, int parent, int threads)
    {
        Write($"{folder}/stat", string.Create(CultureInfo.InvariantCulture,
            $"{id} ({name}) {use.State} {parent} 1 1 0 -1 4194560 {use.Faults} 7 3 7 {use.UserTicks} {use.SystemTicks} "
            + $"9 9 20 0 {threads} 0 {use.StartTicks} 8192000 100 18446744073709551615 1 1 0 0 0 0\n"));
        Write($"{folder}/status",
            $"Name:\t{name}\nUid:\t1000\t0\t0\t0\nVmSwap:\t      3 kB\nvoluntary_ctxt_switches:\t{use.Switches}\n"
            + "nonvoluntary_ctxt_switches:\t1\n");
        Write($"{folder}/io",
            $"rchar: 1\nwchar: 1\nread_bytes: {use.ReadBytes}\nwrite_bytes: 10\ncancelled_write_bytes: 0\n");
        Write($"{folder}/wchan", use.State == 'R' ? "0" : "do_epoll_wait");
    }
}

/// <summary>What a process or thread of a <see cref="ProcTree"/> has used.</summary>
internal sealed record FakeUse(
    long UserTicks = 0, long SystemTicks = 0, long StartTicks = 500, long ReadBytes = 0, long Faults = 0,
    long Switches = 0, int OpenFiles = 0, char State = 'S');
