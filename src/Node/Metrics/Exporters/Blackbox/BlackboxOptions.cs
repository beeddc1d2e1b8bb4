using Weir.Node.Discovery;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Metrics.Exporters.Blackbox;

/// <summary><c>prometheus.exporter.blackbox</c> probes services over HTTP, TCP, ICMP and DNS, with the metrics of
/// blackbox_exporter.</summary>
[Component("prometheus.exporter.blackbox", Exports = typeof(DiscoveredTargets))]
public sealed record BlackboxOptions : IValidated
{
    /// <summary>A file with modules, as blackbox_exporter has it; read when the configuration loads.</summary>
    [Argument("config_file")]
    public string ConfigurationFile { get; init; } = "";

    /// <summary>The modules themselves, as YAML.</summary>
    [Argument("config")]
    public Secret? Configuration { get; init; }

    /// <summary>A probe ends this long before the scrape that wants it. Default 0.5 s.</summary>
    [Argument("probe_timeout_offset")]
    [Range(Min = "0s")]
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
            problems.Add("config_file", "config and config_file exclude each other");
        if (!isInline && ConfigurationFile.Length == 0)
            problems.AddToBlock("it has no modules", "give them with config, or a file with config_file");
        if (Targets.Count > 0 && Discovered.Count > 0)
            problems.Add("targets", "it excludes target blocks", "concat(…) joins lists of targets");
        if (!isInline) return;
        _ = ProbeModule.ReadAll(Configuration!.Reveal(), out var problem);
        if (problem.Length > 0) problems.Add("config", problem);
    }

    /// <summary>All targets, from wherever they come.</summary>
    public IEnumerable<ProbeTarget> AllTargets() => Targets.Concat(Discovered.Select(ProbeTarget.From));
}

/// <summary>Block <c>target</c>.</summary>
public sealed record ProbeTarget
{
    /// <summary>Ends the label <c>job</c> of its metrics.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>A URL, a host, or a host and port, as the module wants it.</summary>
    [Argument("address", Required = true)]
    public string Address { get; init; } = "";

    /// <summary>"" for <c>http_2xx</c>.</summary>
    [Argument("module")]
    public string Module { get; init; } = "";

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
