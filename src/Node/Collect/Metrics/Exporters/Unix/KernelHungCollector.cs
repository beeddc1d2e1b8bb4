using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the number of hung tasks that the kernel has detected. Available since Linux 6.14.</summary>
internal sealed class KernelHungCollector(HostPaths host) : ICollector
{
    private static readonly Family Tasks = Family.Counter(
        "node_kernel_hung_tasks_total", "Total number of tasks that the kernel detected as hung.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadNumber($"{host.Proc}/sys/kernel/hung_task_detect_count", out var tasks)) return false;
        page.Add(Tasks, tasks);
        return true;
    }
}
