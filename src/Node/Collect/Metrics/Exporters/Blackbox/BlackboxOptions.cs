using Weir.Node.Collect.Discovery;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary><c>prometheus.exporter.blackbox</c> probes services over HTTP, TCP, ICMP and DNS, with the metrics of
/// blackbox_exporter.</summary>
[Component("prometheus.exporter.blackbox", Exports = typeof(DiscoveredTargets))]
public sealed record BlackboxOptions : IValidated
{
    /// <summary>Path of a blackbox_exporter configuration file. It is read when the configuration loads.</summary>
    [Argument("config_file")]
    public string ConfigurationFile { get; init; } = "";

    /// <summary>Inline module configuration, as YAML.</summary>
    [Argument("config")]
    [ShownAs(OptionKind.Yaml)]
    public Secret? Configuration { get; init; }

    /// <summary>Offset subtracted from the scrape timeout to get the probe timeout. Default 0.5 s.</summary>
    [Argument("probe_timeout_offset")]
    [Range(Min = "0s"), Clamped]
    public TimeSpan TimeoutMargin { get; init; } = TimeSpan.FromSeconds(0.5);

    [Block("target")]
    public IReadOnlyList<ProbeTarget> Targets { get; init; } = [];

    /// <summary>Targets of another component, with the labels <c>name</c>, <c>address</c> and <c>module</c>.</summary>
    [Argument("targets")]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Discovered { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        var isInline = Configuration is { IsEmpty: false };
        if (isInline && ConfigurationFile.Length > 0)
            problems.Add("config_file", "config and config_file are mutually exclusive");
        if (!isInline && ConfigurationFile.Length == 0)
            problems.AddToBlock("no modules are defined", "set config or config_file");
        if (Targets.Count > 0 && Discovered.Count > 0)
            problems.Add("targets", "cannot be combined with target blocks", "concat(…) joins lists of targets");
        if (!isInline) return;
        _ = ProbeModule.ReadAll(Configuration!.Reveal(), out var problem, UsesModule);
        if (problem.Length > 0) problems.Add("config", problem);
    }

    /// <summary>Returns the targets from both the <c>target</c> blocks and the <c>targets</c> argument.</summary>
    public IEnumerable<ProbeTarget> AllTargets() => Targets.Concat(Discovered.Select(ProbeTarget.From));

    internal bool UsesModule(string name) => AllTargets().Any(target => name == (target.Module.Length > 0
        ? target.Module : target.Labels.GetValueOrDefault("__param_module", BlackboxProber.DefaultModule)));
}

/// <summary>A target to probe.</summary>
public sealed record ProbeTarget
{
    /// <summary>Name of the target, used as the suffix of its <c>job</c> label.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>A URL, a host, or a host and port, depending on the module.</summary>
    [Argument("address", Required = true)]
    public string Address { get; init; } = "";

    /// <summary>Module to probe with. Defaults to <c>http_2xx</c>.</summary>
    [Argument("module")]
    public string Module { get; init; } = "";

    /// <summary>Labels to add to the target.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    public static ProbeTarget From(IReadOnlyDictionary<string, string> labels) => new()
    {
        Name = labels.GetValueOrDefault("name", ""),
        Address = labels.GetValueOrDefault("address") ?? labels.GetValueOrDefault("__address__", ""),
        Module = labels.GetValueOrDefault("module", ""),
        Labels = labels.Where(label => label.Key is not ("name" or "address" or "module")).ToDictionary(),
    };
}
