using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the kernel's available entropy and pool size.</summary>
internal sealed class EntropyCollector(HostPaths host) : ICollector
{
    private static readonly Family Available = Family.Gauge(
        "node_entropy_available_bits", "Bits of available entropy.");

    private static readonly Family PoolSize = Family.Gauge("node_entropy_pool_size_bits", "Bits of entropy pool.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadNumber($"{host.Proc}/sys/kernel/random/entropy_avail", out var available)) return false;
        page.Add(Available, available);
        if (files.TryReadNumber($"{host.Proc}/sys/kernel/random/poolsize", out var size)) page.Add(PoolSize, size);
        return true;
    }
}
