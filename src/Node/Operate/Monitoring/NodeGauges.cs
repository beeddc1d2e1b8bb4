using System.Diagnostics;
using System.Globalization;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Metrics of the process, the host's network and the health of components, read at each collection. The
/// process metrics have the names that Prometheus's client libraries use.</summary>
internal sealed class NodeGauges
{
    private static readonly string[] HealthTypes = ["healthy", "unhealthy", "unknown", "exited"];

    private readonly Func<IReadOnlyList<ComponentState>> _components;
    private readonly Metric _processorTime;
    private readonly Metric _residentBytes;
    private readonly Metric _virtualBytes;
    private readonly Metric _openDescriptors;
    private readonly Metric _received;
    private readonly Metric _transmitted;
    private readonly MetricFamily _health;
    private readonly MetricFamily _running;
    private HashSet<(string Id, string State)> _shown = [];

    private NodeGauges(MetricRegistry metrics, Func<IReadOnlyList<ComponentState>> components)
    {
        _components = components;
        _processorTime = metrics.Counter(
            "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.").With();
        _residentBytes = metrics.Gauge("process_resident_memory_bytes", "Resident memory size in bytes.").With();
        _virtualBytes = metrics.Gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.").With();
        _openDescriptors = metrics.Gauge("process_open_fds", "Number of open file descriptors.").With();
        _received = metrics.Counter("alloy_resources_machine_rx_bytes_total",
            "Bytes that all network interfaces of the host have received.").With();
        _transmitted = metrics.Counter("alloy_resources_machine_tx_bytes_total",
            "Bytes that all network interfaces of the host have sent.").With();
        _health = metrics.Gauge("weir_component_health",
            "1 for the state that the component is in: healthy, unhealthy, …", "component_id", "state");
        _running = metrics.Gauge("alloy_component_controller_running_components",
            "Components by health, in the four states that Alloy has.",
            "controller_path", "controller_id", "health_type");
        using var self = Process.GetCurrentProcess();
        metrics.Gauge("process_start_time_seconds", "Start time of the process since unix epoch in seconds.").With()
            .Set(new DateTimeOffset(self.StartTime.ToUniversalTime()).ToUnixTimeMilliseconds() / 1000.0);
        metrics.Gauge("process_max_fds", "Maximum number of open file descriptors.").With().Set(ReadDescriptorsMax());
    }

    /// <summary>Registers the metrics for the lifetime of the process.</summary>
    public static void Register(MetricRegistry metrics, Func<IReadOnlyList<ComponentState>> components) =>
        metrics.OnCollect(new NodeGauges(metrics, components).Collect);

    private void Collect()
    {
        using var self = Process.GetCurrentProcess();
        _processorTime.Set(Environment.CpuUsage.TotalTime.TotalSeconds);
        _residentBytes.Set(Environment.WorkingSet);
        _virtualBytes.Set(self.VirtualMemorySize64);
        _openDescriptors.Set(Directory.EnumerateFileSystemEntries("/proc/self/fd").Count());
        CollectTraffic();
        CollectComponents();
    }

    // /proc/net/dev has two heading lines, then rows such as "eth0: 1500 10 0 0 0 0 0 0 900 8 0 0 0 0 0 0".
    private void CollectTraffic()
    {
        var interfaces = File.ReadLines("/proc/self/net/dev").Skip(2) // ProcSubset=pid hides /proc/net
            .Select(line => line[(line.IndexOf(':') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries)).ToList();
        _received.Set(interfaces.Sum(columns => double.Parse(columns[0], CultureInfo.InvariantCulture)));
        _transmitted.Set(interfaces.Sum(columns => double.Parse(columns[8], CultureInfo.InvariantCulture)));
    }

    private void CollectComponents()
    {
        var components = _components();
        var shown = components
            .Select(component => (component.Id, component.Health.State.ToString().ToLowerInvariant())).ToHashSet();
        foreach (var (id, state) in shown) _health.With(id, state).Set(1);
        foreach (var (id, state) in _shown.Except(shown)) _health.Remove(id, state);
        _shown = shown;
        var running = components.Where(component => component.Health.State != HealthState.Disabled)
            .CountBy(component => AlloyRoutes.HealthOf(component.Health.State)).ToDictionary();
        foreach (var type in HealthTypes) _running.With("/", "", type).Set(running.GetValueOrDefault(type));
    }

    // Parses a row of /proc/self/limits such as "Max open files  1024  524288  files".
    private static double ReadDescriptorsMax()
    {
        const string Name = "Max open files";
        var limit = File.ReadLines("/proc/self/limits").First(line => line.StartsWith(Name, StringComparison.Ordinal));
        var soft = limit[Name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return double.TryParse(soft, CultureInfo.InvariantCulture, out var most) ? most : double.PositiveInfinity;
    }
}
