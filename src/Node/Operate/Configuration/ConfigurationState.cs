using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration;

/// <summary>The state of the configuration, as the API shows it.</summary>
/// <param name="File">The path of the configuration, as the user gave it.</param>
/// <param name="InForceSince">When the running configuration was loaded.</param>
/// <param name="Errors">Why the newest configuration was rejected. Empty if it was loaded.</param>
/// <param name="Doubts">Warnings about parts that load, but probably do not do what was intended.</param>
internal sealed record ConfigurationStatus(
    string File, DateTimeOffset InForceSince, IReadOnlyList<string> Errors, IReadOnlyList<string> Doubts);

/// <summary>Tracks the running configuration and the result of the latest load. While the configuration has an error or
/// a warning, it appears in the list of components with the id <c>configuration</c>.</summary>
internal sealed class ConfigurationState(string file, MetricRegistry metrics, TimeProvider time)
{
    private const string Id = "configuration";

    private readonly Metric _isInForce = metrics.Gauge(
        "weir_config_last_load_successful", "1 when the latest configuration loaded successfully.").With();

    private readonly Metric _inForceSince = metrics.Gauge(
        "weir_config_last_load_success_timestamp_seconds", "When the running configuration was loaded.").With();

    private readonly Metric _loads =
        metrics.Counter("weir_config_loads_total", "Configurations that were loaded.").With();

    private readonly Metric _failures =
        metrics.Counter("weir_config_load_failures_total", "Configurations that failed to load.").With();

    // Unlike in Alloy, this metric has no label for the cluster's name. Agents and writers have different
    // configurations on purpose, which Alloy's alert would report as drift.
    private readonly MetricFamily _digest = metrics.Gauge(
        "alloy_config_hash", "Always 1; the label has the hash of the running configuration.", "sha256");

    private string _digestShown = "";
    private volatile ComponentState? _shown;
    private volatile ReadConfiguration? _inForce;
    private DateTimeOffset _since;
    private IReadOnlyList<string> _doubts = [];

    /// <summary>A warning that no reload can resolve; null if there is none.</summary>
    public Fault? StartWarning { get; init; }

    /// <summary>The running Promtail file without secrets, or "" for other formats.</summary>
    public string Masked { get; private set; } = "";

    /// <summary>The entry to list beside the components. Empty if the configuration has no fault.</summary>
    public IReadOnlyList<ComponentState> Shown => _shown is { } shown ? [shown] : [];

    /// <summary>The running configuration. Null until the first one is loaded.</summary>
    public ReadConfiguration? InForce => _inForce;

    public DateTimeOffset InForceSince => _since;

    public void Taken(ReadConfiguration read)
    {
        _inForce = read;
        _since = time.GetUtcNow();
        Masked = read.Masked;
        _doubts = [.. read.Doubts.Select(doubt => $"{doubt.Place}: {doubt.Message}")];
        List<Fault> faults = _doubts.Count == 0 ? [] : [Summarize(ConfigurationFaults.Suspect, _doubts)];
        if (StartWarning is { } warning) (faults, _doubts) = ([warning, .. faults], [warning.Message, .. _doubts]);
        foreach (var block in read.Disabled)
            faults.Add(ConfigurationFaults.Skipped.Create(block.Id).With("reason", block.Reason));
        // The status shows only the first skipped component, so add one fault that names all skipped sources.
        var sources = read.Disabled.Where(block => ComponentKinds.IsInput(block.Name)).Select(block => block.Id);
        var sourceList = string.Join(", ", sources);
        if (sourceList.Length > 0) faults.Add(ConfigurationFaults.SourcesSkipped.Create(sourceList));
        _loads.Increment();
        _digest.Remove(_digestShown);
        _digestShown = read.Digest;
        _digest.With(_digestShown).Set(1);
        _isInForce.Set(1);
        _inForceSince.Set(_since.ToUnixTimeSeconds());
        _shown = faults.Count == 0 ? null : StateOf(faults, []);
    }

    /// <param name="errors">The rendered error messages. There must be at least one.</param>
    public void Refused(IReadOnlyList<string> errors)
    {
        _failures.Increment();
        _isInForce.Set(0);
        var fault = Summarize(ConfigurationFaults.LoadFailed, errors)
            .With("at", $"{time.GetUtcNow():s}Z").With("loaded", $"{_since:s}Z");
        _shown = StateOf([fault], errors);
    }

    private ComponentState StateOf(List<Fault> faults, IReadOnlyList<string> errors) => new(
        Id, Id, Health.Create(faults, "loaded", time.GetUtcNow()), [], null, null,
        new ConfigurationStatus(file, _since, errors, _doubts));

    /// <summary>Creates a fault from the first line of the first message, and counts the other messages. The further
    /// lines of a message only quote the file.</summary>
    private Fault Summarize(FaultKind kind, IReadOnlyList<string> texts) =>
        kind.Create(file).With("error", texts[0].Split('\n')[0]) with { More = texts.Count - 1 };
}
