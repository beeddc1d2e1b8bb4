using static Weir.Node.Collect.Metrics.Exporters.Family;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The cAdvisor metrics that Weir exports, with cAdvisor's names and types.</summary>
internal static class ContainerFamilies
{
    public static readonly Family ScrapeError = Gauge(
        "container_scrape_error", "1 when the engine does not answer any more, which gives containers their names.");
    public static readonly Family LastSeen = Gauge("container_last_seen", "When it was seen last, in Unix seconds.");
    public static readonly Family Health = Gauge(
        "container_health_state", "1 healthy, 0 not yet or not, -1 when nothing checks it.");
    public static readonly Family Started = Gauge(
        "container_start_time_seconds", "When it was started, in Unix seconds.");
    public static readonly Family Created = Gauge(
        "container_creation_time_seconds", "When it was made, in Unix seconds.");
    public static readonly Family SpecPeriod = Gauge(
        "container_spec_cpu_period", "The period of its CPU quota, in microseconds.");
    public static readonly Family SpecQuota = Gauge(
        "container_spec_cpu_quota", "The CPU time it may use in a period, in microseconds.");
    public static readonly Family SpecShares = Gauge(
        "container_spec_cpu_shares", "Its share of CPU time among others.");
    public static readonly Family SpecMemory = Gauge(
        "container_spec_memory_limit_bytes", "Memory that it may use; 0 for no limit.");
    public static readonly Family SpecSwap = Gauge(
        "container_spec_memory_swap_limit_bytes", "The limit with swap; 0 for none.");
    public static readonly Family SpecReserved = Gauge(
        "container_spec_memory_reservation_limit_bytes", "Memory that it keeps when there is little; 0 for none.");

    public static readonly Family CpuUser = Counter(
        "container_cpu_user_seconds_total", "CPU time used by its programs, in seconds.");
    public static readonly Family CpuSystem = Counter(
        "container_cpu_system_seconds_total", "CPU time used by the kernel for it, in seconds.");
    public static readonly Family CpuUsage = Counter("container_cpu_usage_seconds_total", "CPU time used, in seconds.");
    public static readonly Family Periods = Counter(
        "container_cpu_cfs_periods_total", "Periods in which its quota was watched.");
    public static readonly Family ThrottledPeriods = Counter(
        "container_cpu_cfs_throttled_periods_total", "Periods in which it had used up its quota.");
    public static readonly Family ThrottledSeconds = Counter(
        "container_cpu_cfs_throttled_seconds_total", "How long it had to wait for the next period, in seconds.");
    public static readonly Family BurstPeriods = Counter(
        "container_cpu_cfs_burst_periods_total", "Periods in which it used what it had saved of its quota.");
    public static readonly Family BurstSeconds = Counter(
        "container_cpu_cfs_burst_seconds_total", "CPU time used beyond its quota, in seconds.");

    public static readonly Family Memory = Gauge(
        "container_memory_usage_bytes", "Memory in use, files in the page cache included.");
    public static readonly Family MemoryMax = Gauge("container_memory_max_usage_bytes", "The most memory ever in use.");
    public static readonly Family WorkingSet = Gauge(
        "container_memory_working_set_bytes", "Memory in use without files that were not read lately.");
    public static readonly Family Rss = Gauge(
        "container_memory_rss", "Memory of its processes that is no file, in bytes.");
    public static readonly Family Cache = Gauge("container_memory_cache", "Files in the page cache, in bytes.");
    public static readonly Family Swap = Gauge("container_memory_swap", "Memory that is swapped out, in bytes.");
    public static readonly Family Mapped = Gauge("container_memory_mapped_file", "Files mapped into memory, in bytes.");
    public static readonly Family Kernel = Gauge(
        "container_memory_kernel_usage", "Memory of the kernel for it, in bytes.");
    public static readonly Family ActiveFiles = Gauge(
        "container_memory_total_active_file_bytes", "Files in the page cache that were read lately.");
    public static readonly Family InactiveFiles = Gauge(
        "container_memory_total_inactive_file_bytes", "Files in the page cache that were not read lately.");
    public static readonly Family DirtyFiles = Gauge(
        "container_memory_file_dirty_bytes", "Files in the page cache that are not yet on disk.");
    public static readonly Family FilesInWriteback = Gauge(
        "container_memory_file_writeback_bytes", "Files that are being written to disk.");
    public static readonly Family LimitHits = Counter(
        "container_memory_failcnt", "How often memory reached its limit.");
    public static readonly Family Faults = Counter("container_memory_failures_total", "Page faults.");
    public static readonly Family HighEvents = Counter(
        "container_memory_events_high_total", "How often it was slowed down for memory.");
    public static readonly Family MaxEvents = Counter(
        "container_memory_events_max_total", "How often memory was about to exceed its limit.");
    public static readonly Family ScannedPages = Counter(
        "container_memory_pgscan_total", "Pages looked at to free memory.");
    public static readonly Family StolenPages = Counter("container_memory_pgsteal_total", "Pages freed.");
    public static readonly Family FileRefaults = Counter(
        "container_memory_workingset_refault_file_total", "Pages of files read again soon after they were freed.");
    public static readonly Family AnonymousRefaults = Counter(
        "container_memory_workingset_refault_anon_total", "Other pages read again soon after they were freed.");
    public static readonly Family OutOfMemory = Counter(
        "container_oom_events_total", "Processes that were killed for memory.");

    public static readonly Family ReadBytes = Counter("container_fs_reads_bytes_total", "Bytes read from the device.");
    public static readonly Family WrittenBytes = Counter(
        "container_fs_writes_bytes_total", "Bytes written to the device.");
    public static readonly Family Reads = Counter("container_fs_reads_total", "Reads from the device.");
    public static readonly Family Writes = Counter("container_fs_writes_total", "Writes to the device.");
    public static readonly Family DeviceBytes = Counter(
        "container_blkio_device_usage_total", "Bytes read from and written to the device.");

    public static readonly Family ReceivedBytes = Counter("container_network_receive_bytes_total", "Bytes received.");
    public static readonly Family ReceivedPackets = Counter(
        "container_network_receive_packets_total", "Packets received.");
    public static readonly Family ReceiveErrors = Counter(
        "container_network_receive_errors_total", "Packets that came damaged.");
    public static readonly Family ReceiveDropped = Counter(
        "container_network_receive_packets_dropped_total", "Packets dropped that had come.");
    public static readonly Family SentBytes = Counter("container_network_transmit_bytes_total", "Bytes sent.");
    public static readonly Family SentPackets = Counter("container_network_transmit_packets_total", "Packets sent.");
    public static readonly Family SendErrors = Counter(
        "container_network_transmit_errors_total", "Packets that could not be sent.");
    public static readonly Family SendDropped = Counter(
        "container_network_transmit_packets_dropped_total", "Packets dropped before they were sent.");
    public static readonly Family Connections = Gauge("container_network_tcp_usage_total", "TCP sockets over IPv4.");
    public static readonly Family Connections6 = Gauge("container_network_tcp6_usage_total", "TCP sockets over IPv6.");
    public static readonly Family Datagrams = Gauge("container_network_udp_usage_total", "UDP sockets over IPv4.");
    public static readonly Family Datagrams6 = Gauge("container_network_udp6_usage_total", "UDP sockets over IPv6.");

    public static readonly Family ProcessCount = Gauge("container_processes", "Processes in the container.");
    public static readonly Family Threads = Gauge("container_threads", "Threads in the container.");
    public static readonly Family ThreadsMax = Gauge(
        "container_threads_max", "Threads that it may have; 0 for no limit.");
    public static readonly Family OpenFiles = Gauge("container_file_descriptors", "Open file descriptors.");
    public static readonly Family Sockets = Gauge("container_sockets", "Open sockets.");
    public static readonly Family Limits = Gauge(
        "container_ulimits_soft", "Soft limits of its first process; -1 for none.");

    public static readonly Family CpuWaiting = Counter(
        "container_pressure_cpu_waiting_seconds_total", "How long some tasks waited for a CPU.");
    public static readonly Family CpuStalled = Counter(
        "container_pressure_cpu_stalled_seconds_total", "How long all tasks waited for a CPU.");
    public static readonly Family MemoryWaiting = Counter(
        "container_pressure_memory_waiting_seconds_total", "How long some tasks waited for memory.");
    public static readonly Family MemoryStalled = Counter(
        "container_pressure_memory_stalled_seconds_total", "How long all tasks waited for memory.");
    public static readonly Family DeviceWaiting = Counter(
        "container_pressure_io_waiting_seconds_total", "How long some tasks waited for a device.");
    public static readonly Family DeviceStalled = Counter(
        "container_pressure_io_stalled_seconds_total", "How long all tasks waited for a device.");
}
