using System.Globalization;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Discovery;

/// <summary><c>discovery.process</c> discovers the processes on the host and exports a target for each.</summary>
[Component("discovery.process", Exports = typeof(DiscoveredTargets))]
public sealed record ProcessTargetsOptions
{
    /// <summary>Targets of containers, for example from <c>discovery.docker</c>. The processes of a
    /// container get its labels.</summary>
    [Argument("join")]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Join { get; init; } = [];

    /// <summary>How often the processes are listed.</summary>
    [Argument("refresh_interval")]
    [Range(Min = "10ms"), Clamped]
    [Wait]
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Which labels a target gets.</summary>
    [Block("discover_config")]
    public ProcessLabelsOptions Labels { get; init; } = new();
}

/// <summary><c>discover_config</c> chooses the labels of a process.</summary>
public sealed record ProcessLabelsOptions
{
    /// <summary>Adds <c>__meta_process_exe</c>, the path of the program.</summary>
    [Argument("exe")]
    public bool Exe { get; init; } = true;

    /// <summary>Adds <c>__meta_process_cwd</c>, the working directory.</summary>
    [Argument("cwd")]
    public bool WorkingFolder { get; init; } = true;

    /// <summary>Adds <c>__meta_process_commandline</c>.</summary>
    [Argument("commandline")]
    public bool CommandLine { get; init; } = true;

    /// <summary>Adds <c>__meta_process_uid</c>.</summary>
    [Argument("uid")]
    public bool User { get; init; } = true;

    /// <summary>Adds <c>__meta_process_username</c>.</summary>
    [Argument("username")]
    public bool UserName { get; init; } = true;

    /// <summary>Adds <c>__meta_process_cgroup_path</c>: the lines of
    /// <c>/proc/PID/cgroup</c>, joined with <c>|</c>.</summary>
    [Argument("cgroup_path")]
    public bool CgroupPath { get; init; }

    /// <summary>Adds <c>__container_id__</c>.</summary>
    [Argument("container_id")]
    public bool ContainerId { get; init; } = true;
}

/// <summary><c>discovery.process</c>: the processes of the host as targets.</summary>
/// <param name="proc">The mount point of procfs.</param>
public sealed class ProcessTargets(IComponentHost host, string proc = "/proc")
    : PolledDiscovery<ProcessTargetsOptions>(host)
{
    private const string IdLabel = "__process_pid__";
    private const string ContainerLabel = "__container_id__";

    private readonly UserNames _users = new();
    private readonly byte[] _entries = new byte[32 * 1024];
    private byte[] _text = new byte[4096];

    /// <inheritdoc/>
    protected override TimeSpan PeriodOf(ProcessTargetsOptions options) => options.RefreshInterval;

    /// <inheritdoc/>
    protected override ValueTask LookAsync(ProcessTargetsOptions options, CancellationToken cancel)
    {
        if (!KernelFolder.TryOpen(proc, out var processes))
            throw new ComponentException(ExporterFaults.ProcfsMissing.Create(proc));
        _users.Refresh();
        var found = new List<Dictionary<string, string>>();
        var denied = 0;
        using (processes)
        {
            foreach (var name in processes.ReadNames(_entries))
            {
                if (!KernelFields.TryParse(name, out var id) || !processes.TryOpen((int)id, out var process)) continue;
                var target = new Dictionary<string, string>(StringComparer.Ordinal)
                {
                    [IdLabel] = id.ToString(CultureInfo.InvariantCulture),
                };
                using (process)
                {
                    if (TryDescribe(process, options.Labels, target)) found.Add(target);
                    else if (AccessErrors.WasDenied) denied++;
                }
            }
        }

        Publish(new DiscoveredTargets(Join(found, options.Join)));
        Report(found, denied);
        return ValueTask.CompletedTask;
    }

    /// <param name="denied">Processes that are left out for lack of a permission.</param>
    private void Report(List<Dictionary<string, string>> found, int denied)
    {
        var own = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        var seesOthers = found.Exists(target => target[IdLabel] != own);
        var level = seesOthers ? FaultLevel.Note : FaultLevel.Warning;
        Host.Report(
            denied > 0 ? [ExporterFaults.ProcessesDenied.Create() with { Level = level }]
                : seesOthers ? [] : [DiscoveryFaults.ProcessesHidden.Create(proc)],
            $"found {found.Count} processes");
    }

    /// <summary>Adds the labels of their containers to processes. The containers are exported as targets too.</summary>
    private static List<IReadOnlyDictionary<string, string>> Join(
        List<Dictionary<string, string>> processes, IReadOnlyList<IReadOnlyDictionary<string, string>> others)
    {
        // As in Alloy, the last of a container's targets is used.
        var containers = new Dictionary<string, IReadOnlyDictionary<string, string>>(StringComparer.Ordinal);
        var joined = new List<IReadOnlyDictionary<string, string>>(processes.Count + others.Count);
        foreach (var target in others)
        {
            if (ContainerOf(target) is { Length: > 0 } id) containers[id] = target;
            else joined.Add(target);
        }

        foreach (var process in processes)
        {
            if (containers.TryGetValue(process.GetValueOrDefault(ContainerLabel, ""), out var container))
                foreach (var (name, value) in container) process[name] = value;
            joined.Add(process);
        }

        joined.AddRange(containers.Values);
        return joined;
    }

    private static string ContainerOf(IReadOnlyDictionary<string, string> target)
    {
        if (target.GetValueOrDefault(ContainerLabel, "") is { Length: > 0 } own) return own;
        // Strip the runtime's prefix from a value such as docker://ID or containerd://ID.
        if (target.GetValueOrDefault("__meta_kubernetes_pod_container_id", "") is { Length: > 0 } pod)
            return pod[(pod.LastIndexOf('/') + 1)..];
        return target.GetValueOrDefault("__meta_docker_container_id", "");
    }

    /// <returns>False if the process has ended, or a requested detail cannot be read. For example, a kernel thread has
    /// no executable.</returns>
    private bool TryDescribe(KernelFolder process, ProcessLabelsOptions labels, Dictionary<string, string> target)
    {
        if (labels.Exe && !TryAddLink(process, "exe"u8, "__meta_process_exe", target)) return false;
        if (labels.WorkingFolder && !TryAddLink(process, "cwd"u8, "__meta_process_cwd", target)) return false;
        if (labels.CommandLine)
        {
            if (!process.TryRead("cmdline"u8, ref _text, out var arguments)) return false;
            var words = Encoding.UTF8.GetString(arguments).Split('\0', StringSplitOptions.RemoveEmptyEntries);
            if (words.Length > 0) target["__meta_process_commandline"] = string.Join(' ', words);
        }

        if (labels.User || labels.UserName)
        {
            if (!process.TryRead("status"u8, ref _text, out var status)) return false;
            KernelFields.TryFind(status, "Uid:"u8, out var user);
            if (labels.User) target["__meta_process_uid"] = user.ToString(CultureInfo.InvariantCulture);
            if (labels.UserName && _users.Find(user) is { } name) target["__meta_process_username"] = name;
        }

        if (!labels.ContainerId && !labels.CgroupPath) return true;
        if (!process.TryRead("cgroup"u8, ref _text, out var cgroups)) return false;
        if (labels.ContainerId && ContainerIds.Find(cgroups) is { Length: > 0 } container)
            target[ContainerLabel] = container;
        if (labels.CgroupPath && !cgroups.IsEmpty)
            target["__meta_process_cgroup_path"] = Encoding.UTF8.GetString(cgroups).TrimEnd('\n').Replace('\n', '|');
        return true;
    }

    private bool TryAddLink(
        KernelFolder process, ReadOnlySpan<byte> link, string label, Dictionary<string, string> target)
    {
        var path = process.ReadLink(link, _text);
        if (path.IsEmpty) return false;
        target[label] = Encoding.UTF8.GetString(path);
        return true;
    }
}
