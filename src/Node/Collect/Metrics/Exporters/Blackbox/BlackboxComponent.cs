using System.Net.Sockets;
using Weir.Node.Collect.Discovery;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary><c>prometheus.exporter.blackbox</c>: probes servers over HTTP, TCP, ICMP and DNS. Each scrape of a target
/// runs one probe.</summary>
/// <param name="createSocket">Creates the sockets of ICMP probes. If null, real sockets are used.</param>
internal sealed class BlackboxComponent(
    IComponentHost host, ExporterPages pages,
    Func<AddressFamily, SocketType, ProtocolType, Socket>? createSocket = null)
    : Component<BlackboxOptions>(host), ILoadedOptions
{
    private readonly Lock _reporting = new();
    private IcmpSockets? _icmp;
    private int _targets;
    private BlackboxProber? _prober;
    private IDisposable? _page;

    /// <inheritdoc/>
    public override object? Status => _prober?.Statuses;

    /// <inheritdoc/>
    public IEnumerable<object> LoadedOptions { get; private set; } = [];

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        _page?.Dispose();
        return base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(BlackboxOptions options, CancellationToken cancel)
    {
        var text = await TextOf(options, cancel);
        var modules = ProbeModule.ReadAll(text, out var problem, options.UsesModule);
        if (problem.Length > 0)
            throw new ComponentException($"{options.ConfigurationFile}: {YamlCharacters.Explain(text, problem)}");
        if (YamlCharacters.Describe(text) is { } damage)
            Log.Write(LogSeverity.Warn, Id, damage, new LogField("file", options.ConfigurationFile));
        var targets = options.AllTargets().ToList();
        if (targets.Find(target => target.Name.Length == 0 || target.Address.Length == 0) is { } half)
            throw new ComponentException($"a target has no {(half.Name.Length == 0 ? "name" : "address")}");
        var addresses = targets.Select(target => target.Address).ToHashSet(StringComparer.Ordinal);
        var icmp = new IcmpSockets(createSocket ?? ((family, type, protocol) => new(family, type, protocol)), Report);
        lock (_reporting) (_icmp, _targets) = (icmp, targets.Count);
        var prober = new BlackboxProber(modules, addresses, options.TimeoutMargin, icmp, Time);
        if (_prober is not null) prober.Succeed(_prober);
        _prober = prober;
        LoadedOptions = modules.Values;
        var before = _page;
        _page = pages.Add(Id, _prober);
        before?.Dispose();
        Host.Export(new DiscoveredTargets([.. targets.Select(LabelsOf)]));
        Report();
    }

    /// <summary>Reports the component's health. A failed probe is a result, and not a fault of this
    /// component.</summary>
    private void Report()
    {
        lock (_reporting)
        {
            Host.Report(_icmp!.IsDenied ? [OwnInstallation.Fit(ExporterFaults.IcmpDenied.Create())] : [],
                _targets == 1 ? "1 target" : $"{_targets} targets");
        }
    }

    private static async ValueTask<string> TextOf(BlackboxOptions options, CancellationToken cancel)
    {
        if (options.ConfigurationFile.Length == 0) return options.Configuration?.Reveal() ?? "";
        try
        {
            return await File.ReadAllTextAsync(options.ConfigurationFile, cancel);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new ComponentException($"config_file: {fault.Message}");
        }
    }

    /// <summary>Builds a target's labels. The exporter's own labels override the configured ones.</summary>
    private Dictionary<string, string> LabelsOf(ProbeTarget target)
    {
        var labels = new Dictionary<string, string>(target.Labels, StringComparer.Ordinal);
        foreach (var (name, value) in ExporterPages.TargetOf(Id, "integrations/blackbox/" + target.Name))
            labels[name] = value;
        labels["instance"] = pages.Instance;
        labels["__param_target"] = target.Address;
        if (target.Module.Length > 0) labels["__param_module"] = target.Module;
        return labels;
    }
}
