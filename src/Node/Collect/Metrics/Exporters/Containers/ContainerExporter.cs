using Weir.Node.Collect.Docker;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Faults;
using static Weir.Node.Collect.Metrics.Exporters.Containers.ContainerFamilies;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Exports cAdvisor's metrics: the resource usage of cgroups, labelled with Docker's container
/// names.</summary>
internal sealed class ContainerExporter : IMetricsExporter
{
    // The timeout for listing containers. A scrape must finish within its own timeout, usually 10 s, even if the Docker
    // engine hangs.
    private static readonly TimeSpan EngineTimeout = TimeSpan.FromSeconds(5);

    private readonly ContainerExporterOptions _options;
    private readonly ContainerMetricKinds _kinds;
    private readonly HostFolders _host;
    private readonly EngineContainers _engine;
    private readonly TimeProvider _time;
    private readonly Action<IReadOnlyList<Fault>> _report;
    private readonly Cgroups _cgroups;
    private readonly Machine _machine;
    private readonly FamilyPage _families = new();
    private readonly ProcessSamples _processes;
    private readonly FilesystemSamples _filesystems;
    private readonly LayerSizes _sizes;
    private Fault? _trouble;

    /// <param name="open">Connects to the engine.</param>
    /// <param name="report">Called with the faults of each scrape.</param>
    public ContainerExporter(
        ContainerExporterOptions options, HostFolders host, Func<DockerEngine> open, LayerSizes sizes,
        TimeProvider time, Action<IReadOnlyList<Fault>> report)
    {
        _options = options;
        _kinds = options.Kinds;
        _host = host;
        _engine = new EngineContainers(open, host.Proc);
        _sizes = sizes;
        _time = time;
        _report = report;
        _cgroups = Cgroups.Open(host.Cgroups);
        _machine = new Machine(host);
        _processes = new ProcessSamples(_families, _kinds, host.Proc);
        _filesystems = new FilesystemSamples(_families, _kinds, host);
    }

    /// <inheritdoc/>
    public async ValueTask WriteAsync(ExpositionWriter page, CancellationToken cancel)
    {
        var containers = await ListAsync(cancel);
        _families.Clear(); // a failed scrape may have left samples
        // Report a scrape error only if a Docker engine responded earlier and now fails. A host without Docker is fine.
        var isLost = _trouble is not null && _engine.Info.ServerVersion.Length > 0;
        _families.Add(ScrapeError, isLost ? 1 : 0);
        _machine.Add(_families, _engine.Info.ServerVersion, BuildInfo.Version);
        var devices = ReadDevices();
        _filesystems.Refresh(devices);
        _processes.IsDenied = false;
        var samples = new ContainerSamples(_families, _kinds, devices.NameOf);
        foreach (var path in _cgroups.List())
        {
            var id = ContainerIds.FindOwner(path);
            // A nested container (Docker in Docker) is unknown to the host's engine, so treat its cgroup as an ordinary
            // one.
            if (id.Length > 0 && !containers.ContainsKey(id) && ContainerIds.IsNested(path)) id = "";
            if (!IsCounted(path, id)) continue;
            if (_cgroups.Read(path, _kinds) is not { } usage) continue;
            Add(path, containers.GetValueOrDefault(id), usage, samples);
        }

        _families.MoveTo(page);
        BuildInfo.Write(page, "cadvisor");
        _report([.. FindFaults()]);
    }

    private void Add(string path, EngineContainer? container, CgroupUsage usage, ContainerSamples samples)
    {
        var labels = new SampleLabels([("id", path), .. container is null ? [] : LabelsOf(container)]);
        var isRoot = path == Cgroups.Root;
        if (isRoot)
        {
            _machine.Complete(usage);
            // Discard the root cgroup's I/O counters, and report the host's more complete device statistics instead.
            usage.Devices.Clear();
            _filesystems.AddHost(labels);
            _processes.AddNetwork(labels, id: 1);
        }
        else if (container is { HasNetwork: true }) _processes.AddNetwork(labels, container.Pid);

        if (container is not null && _kinds.HasFlag(ContainerMetricKinds.DiskUse)
            && _sizes.Find(container.Summary.ID) is { } bytes)
            _filesystems.AddLayer(labels, _engine.Info.DockerRootDir, bytes);
        var created = isRoot ? _machine.BootTime : container?.Details.Created.ToMoment().ToUnixTimeSeconds()
            ?? _cgroups.ReadCreated(path);
        _families.Add(LastSeen, _time.GetUtcNow().ToUnixTimeSeconds(), labels.With());
        _families.Add(Created, created, labels.With());
        _families.Add(Started, container?.Details.GetStartedAt().ToUnixTimeSeconds() ?? created, labels.With());
        _families.Add(Health, container?.Health ?? -1, labels.With());
        samples.Add(labels, usage);
        if (_kinds.HasFlag(ContainerMetricKinds.Processes))
            _processes.AddProcesses(labels, _cgroups.ReadProcesses(path));
    }

    private IEnumerable<(string Name, string Value)> LabelsOf(EngineContainer container)
    {
        yield return ("name", container.Details.Name.TrimStart('/'));
        yield return ("image", container.Image);
        foreach (var (name, value) in container.Summary.Labels ?? new Dictionary<string, string>())
        {
            if (_options.StoreLabels || _options.AllowedLabels.Contains(name))
                yield return ("container_label_" + name, value);
        }

        if (_options.StoreLabels && container.Details.RestartCount > 0)
            yield return ("container_label_restartcount", $"{container.Details.RestartCount}");
        foreach (var variable in container.Details.Config?.Env ?? [])
        {
            var equals = variable.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0) continue;
            if (BeginsWithAny(variable, _options.AllowedVariables))
                yield return ("container_env_" + variable[..equals].ToLowerInvariant(), variable[(equals + 1)..]);
        }
    }

    private bool IsCounted(string path, string container)
    {
        if (path == Cgroups.Root) return !_options.DisableRoot;
        if (container.Length > 0) return true;
        // systemd creates a cgroup for each mount unit, and these never have processes.
        if (path.EndsWith(".mount", StringComparison.Ordinal)) return false;
        return _options.AllowedCgroups.Any(prefix => prefix.Length > 0)
            ? BeginsWithAny(path, _options.AllowedCgroups) : !_options.DockerOnly;
    }

    // Empty prefixes are ignored, because cAdvisor and Alloy write an empty list as [""]. An empty prefix would match
    // every environment variable, and expose secrets as labels.
    private static bool BeginsWithAny(string text, IReadOnlyList<string> prefixes) =>
        prefixes.Any(prefix => prefix.Length > 0 && text.StartsWith(prefix, StringComparison.Ordinal));

    private BlockDevices ReadDevices()
    {
        var text = new byte[16 * 1024];
        if (!KernelFolder.TryOpen(_host.Proc, out var proc)) return new BlockDevices([]);
        using (proc) return new BlockDevices(proc.TryRead("diskstats"u8, ref text, out var devices) ? devices : []);
    }

    private async ValueTask<IReadOnlyDictionary<string, EngineContainer>> ListAsync(CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(EngineTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        try
        {
            var containers = await _engine.ListAsync(either.Token);
            _trouble = null;
            return containers;
        }
        catch (DockerException silent)
        {
            var socket = silent.SocketFault;
            _trouble = ExporterFaults.EngineUnavailable.Create().With("error", socket?.Cause ?? silent.Message)
                .With("is_denied", socket?.Kind == DockerFaults.SocketDenied)
                .With("group", socket?["group"]).With("gid", socket?["gid"]);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            _trouble = ExporterFaults.EngineUnavailable.Create()
                .With("error", $"no response within {EngineTimeout.TotalSeconds} s");
        }

        return new Dictionary<string, EngineContainer>();
    }

    private IEnumerable<Fault> FindFaults()
    {
        if (_trouble is not null) yield return _trouble;
        if (_processes.IsDenied) yield return DeniedAccess.ToProcesses();
        if (_filesystems.DeniedPath is not { } path) yield break;
        // An unreadable mount point is reported only as a note, because the configuration does not name it explicitly.
        yield return DeniedAccess.ToFiles("disk").With("path", path) with { Level = FaultLevel.Note };
    }
}
