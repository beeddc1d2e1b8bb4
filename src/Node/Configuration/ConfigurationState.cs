using Weir.Routing.Configuration.Loading;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Configuration;

/// <summary>What the API shows of the configuration.</summary>
/// <param name="File">As it was named.</param>
/// <param name="InForceSince">When the one that runs was taken over.</param>
/// <param name="Errors">Why the newest one was not; empty when it was.</param>
/// <param name="Doubts">What loads and likely does not do what is meant.</param>
internal sealed record ConfigurationStatus(
    string File, DateTimeOffset InForceSince, IReadOnlyList<string> Errors, IReadOnlyList<string> Doubts);

/// <summary>How the newest configuration is: shown beside the components while somebody should look at it.</summary>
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

    // Without a cluster's name: its agents and writers differ on purpose, which an alert of Alloy's would call drift.
    private readonly MetricFamily _digest = metrics.Gauge(
        "alloy_config_hash", "Always 1; the label has the hash of the running configuration.", "sha256");

    private string _digestShown = "";
    private volatile ComponentState? _shown;
    private volatile ReadConfiguration? _inForce;
    private DateTimeOffset _since;
    private IReadOnlyList<string> _doubts = [];

    /// <summary>A warning that no reload can resolve; null if there is none.</summary>
    public Fault? StartWarning { get; init; }

    /// <summary>The file of Promtail that is in force, without secrets; "" for others.</summary>
    public string Masked { get; private set; } = "";

    /// <summary>Empty while all is well.</summary>
    public IReadOnlyList<ComponentState> Shown => _shown is { } shown ? [shown] : [];

    /// <summary>Null until there is one.</summary>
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
        // The status shows only the first skipped component, so the sources get a note that names all of them.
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

    /// <param name="errors">Rendered; at least one.</param>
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

    /// <summary>The first line of the first; the rest shows the place in the file.</summary>
    private Fault Summarize(FaultKind kind, IReadOnlyList<string> texts) =>
        kind.Create(file).With("error", texts[0].Split('\n')[0]) with { More = texts.Count - 1 };
}
