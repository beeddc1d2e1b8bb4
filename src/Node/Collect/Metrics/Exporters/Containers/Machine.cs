using System.Text;
using Weir.Node.OperatingSystem.Linux;
using static Weir.Node.Collect.Metrics.Exporters.Family;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Writes the metrics that describe the host: <c>machine_*</c> and <c>cadvisor_version_info</c>.</summary>
internal sealed class Machine
{
    private const int Kilobyte = 1024;

    private static readonly Family Cores = Gauge("machine_cpu_cores", "Logical CPUs.");
    private static readonly Family PhysicalCores = Gauge("machine_cpu_physical_cores", "Cores.");
    private static readonly Family Sockets = Gauge("machine_cpu_sockets", "Sockets with a CPU.");
    private static readonly Family MemoryBytes = Gauge("machine_memory_bytes", "Memory.");
    private static readonly Family SwapBytes = Gauge("machine_swap_bytes", "Space to swap memory to.");
    private static readonly Family Version = Gauge(
        "cadvisor_version_info", "Always 1; the labels say what runs on this host.");

    private readonly HostFolders _host;
    private readonly (string, string)[] _labels;
    private readonly string _system;
    private readonly string _kernel;
    private byte[] _text = new byte[64 * 1024];

    public Machine(HostFolders host)
    {
        _host = host;
        _labels =
        [
            ("machine_id", ReadLine("/etc/machine-id")), ("system_uuid", ReadLine("/sys/class/dmi/id/product_uuid")),
            ("boot_id", ReadLine("/proc/sys/kernel/random/boot_id")),
        ];
        _kernel = ReadLine("/proc/sys/kernel/osrelease");
        var name = Encoding.UTF8.GetString(Read("/etc/os-release")).Split('\n')
            .FirstOrDefault(line => line.StartsWith("PRETTY_NAME=", StringComparison.Ordinal), "");
        _system = name[(name.IndexOf('=', StringComparison.Ordinal) + 1)..].Trim('"');
        KernelFields.TryFind(Read("/proc/stat"), "btime"u8, out var boot);
        BootTime = boot;
    }

    /// <summary>The host's boot time in Unix seconds.</summary>
    public long BootTime { get; }

    /// <summary>The host's total memory in bytes, as of the last scrape.</summary>
    public long Memory { get; private set; }

    /// <summary>The host's total swap in bytes, as of the last scrape.</summary>
    public long Swap { get; private set; }

    /// <param name="engine">The version of the Docker engine; "" without one.</param>
    public void Add(FamilyPage page, string engine, string weir)
    {
        var memory = Read("/proc/meminfo");
        KernelFields.TryFind(memory, "MemTotal:"u8, out var total);
        KernelFields.TryFind(memory, "SwapTotal:"u8, out var swap);
        (Memory, Swap) = (total * Kilobyte, swap * Kilobyte);
        page.Add(MemoryBytes, Memory, _labels);
        page.Add(SwapBytes, Swap, _labels);
        AddCpus(page, Read("/proc/cpuinfo"));
        page.Add(Version, 1,
            ("kernelVersion", _kernel), ("osVersion", _system), ("dockerVersion", engine), ("cadvisorVersion", weir),
            ("cadvisorRevision", ""));
    }

    /// <summary>Fills in the root cgroup's limits, and its memory usage, which cgroup v2 does not report.</summary>
    public void Complete(CgroupUsage usage)
    {
        usage.Limits = usage.Limits with { Memory = Memory, MemoryAndSwap = Swap };
        if (usage.Memory > 0) return;
        var text = Read("/proc/meminfo");
        KernelFields.TryFind(text, "MemFree:"u8, out var free);
        KernelFields.TryFind(text, "SwapFree:"u8, out var freeSwap);
        usage.Memory = Memory - free * Kilobyte;
        usage.Swap = Swap - freeSwap * Kilobyte;
    }

    private void AddCpus(FamilyPage page, ReadOnlySpan<byte> text)
    {
        var (logical, socket) = (0, 0L);
        var sockets = new HashSet<long>();
        var cores = new HashSet<(long, long)>();
        foreach (var range in text.Split((byte)'\n'))
        {
            // A line looks like "core id : 1".
            var line = text[range];
            var colon = line.IndexOf((byte)':');
            if (colon < 0) continue;
            var value = new KernelFields(line[(colon + 1)..]).NextNumber();
            if (line.StartsWith("processor"u8)) logical++;
            else if (line.StartsWith("physical id"u8)) sockets.Add(socket = value);
            else if (line.StartsWith("core id"u8)) cores.Add((socket, value));
        }

        // On some machines, /proc/cpuinfo lists no core or socket ids. Assume one core per logical CPU and one socket.
        page.Add(Cores, logical, _labels);
        page.Add(PhysicalCores, cores.Count > 0 ? cores.Count : logical, _labels);
        page.Add(Sockets, Math.Max(sockets.Count, 1), _labels);
    }

    private string ReadLine(string path) => Encoding.UTF8.GetString(Read(path)).Trim();

    private ReadOnlySpan<byte> Read(string path)
    {
        if (!KernelFolder.TryOpen(_host.Root, out var root)) return default;
        using (root)
            return root.TryRead(Encoding.UTF8.GetBytes(path[1..]), ref _text, out var text) ? text : default;
    }
}
