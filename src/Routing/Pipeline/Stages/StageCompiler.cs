using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>The validated arguments of a <c>stage.*</c> block.</summary>
public interface IStageOptions
{
    /// <summary>Creates the stage.</summary>
    Stage Compile(StageCompiler compiler);
}

/// <summary>Reads the whole of a file.</summary>
/// <exception cref="IOException">The file cannot be read, or is too large.</exception>
/// <exception cref="UnauthorizedAccessException">Reading the file is not allowed.</exception>
public delegate byte[] FileReader(string path);

/// <summary>The files and environment variables that stages may read.</summary>
/// <param name="Files">Reads a file by its path.</param>
/// <param name="Variable">Returns an environment variable, or null if it is not set.</param>
public sealed record StageProcess(FileReader Files, Func<string, string?> Variable)
{
    /// <summary>Returns the current version of a file, to detect changes. The default reports no changes.</summary>
    internal Func<string, FileVersion> GetFileVersion { get; init; } = _ => default;

    /// <summary>If true, <c>stage.geoip</c> sets no labels with <c>set_labels = "auto"</c>.</summary>
    internal bool OmitsGeoIpLabels { get; init; }
}

/// <summary>Compiles stages, and provides their dependencies: slots for the names that they mention, label sets,
/// metrics and random numbers.</summary>
/// <param name="time">The clock for exposing metrics, and for the local time zone. Stages use the time of their batch
/// instead.</param>
/// <param name="process">Gives stages access to files and the environment, for databases and templates.</param>
public sealed class StageCompiler(
    string component, LabelSets labels, NodeEvents events, Random random, TimeProvider time, StageProcess process)
{
    /// <summary>The maximum nesting depth of <c>stage.match</c>. It is deeper than any real configuration, and safe for
    /// the stack.</summary>
    public const int DepthMax = 32;

    private readonly List<StreamMetric> _streamMetrics = [];
    private int _depth;
    private IEnumerable<IStageOptions> _later = []; // the stages after the one that is being compiled

    public SlotTable Slots { get; } = new();

    public LabelSets Labels { get; } = labels;

    public StageMetrics Metrics { get; } = new(events.Metrics);

    /// <summary>The random generator from which stages seed their own generators.</summary>
    public Random Random { get; } = random;

    /// <summary>The compiled rate limits that apply backpressure.</summary>
    internal List<LimitStage> WaitingLimits { get; } = [];

    internal bool OmitsGeoIpLabels => process.OmitsGeoIpLabels;

    /// <summary>Notes about the compiled stages, for the status.</summary>
    internal List<Fault> Notes { get; } = [];

    /// <summary>Reports a fault that the lines of a batch reveal. A stage calls it at most once per batch.</summary>
    internal Action<Fault> ReportFault { get; init; } = _ => { };

    internal GeoIpDatabases Databases { get; init; } = new(process, inUse: null);

    /// <summary>The time zone of the host.</summary>
    internal TimeZoneInfo LocalZone => time.LocalTimeZone;

    /// <summary>Creates the context for templates at a batch's time: the clock, time zone, environment and random
    /// numbers.</summary>
    public TemplateSurroundings Surroundings(long now) =>
        new(now, time.LocalTimeZone, process.Variable, new TemplateChance(Random));

    public LabelTransitions Transitions(string label) =>
        new(Labels, label) { IsUnused = UnusedLabels.IsUnused(label, _later) };

    /// <summary>The counter of lines that a stage drops on purpose.</summary>
    public DropCounter Dropped(string reason) => new(Metrics.DroppedLines.With(component, reason), reason);

    /// <summary>Records the lines that the stages dropped from a batch in the ledger.</summary>
    internal void NoteDropped(LogBatch batch, string reason, int lines) =>
        events.Ledger.Dropped(batch, component, "", reason, lines, bytes: 0);

    /// <summary>The counter of lines dropped for their label's value.</summary>
    public Metric DroppedByLabel(string label, string value) =>
        Metrics.DroppedLinesByLabel.With(component, label, value);

    /// <summary>Removes a counter that <see cref="DroppedByLabel"/> has created.</summary>
    internal void ForgetDroppedByLabel(string label, string value) =>
        Metrics.DroppedLinesByLabel.Remove(component, label, value);

    /// <summary>The counter of lines that a stage failed to process and passed on.</summary>
    public Metric Failed(string stage, string reason) => Metrics.StageFailures.With(component, stage, reason);

    /// <summary>The counter of texts that were cut, by field.</summary>
    public Metric Truncated(string field) => Metrics.TruncatedFields.With(component, field);

    /// <summary>Returns this component's series of a metric family whose only label is the component's id.</summary>
    public Metric Own(MetricFamily family) => family.With(component);

    /// <exception cref="ComponentException">The file cannot be read.</exception>
    public byte[] ReadFile(string path) => ReadFile(process, path);

    /// <inheritdoc cref="ReadFile(string)"/>
    internal static byte[] ReadFile(StageProcess process, string path)
    {
        try
        {
            return process.Files(path);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            var reason = fault is FileNotFoundException or DirectoryNotFoundException
                ? "there is no such file" : fault.Message;
            throw new ComponentException($"{path} cannot be read: {reason}");
        }
    }

    /// <summary>Creates a metric with one series per stream. Stages of the component that ask for the same name and
    /// buckets share it.</summary>
    /// <exception cref="ComponentException">The name is taken by another kind of metric.</exception>
    public StreamMetric StreamMetric(string name, string help, MetricKind kind, double[] bounds, TimeSpan maxIdle)
    {
        if (_streamMetrics.Exists(metric => metric.Name == name && metric.Kind != kind))
        {
            throw new ComponentException(
                $"stage.metrics: the metric {name} is defined twice, with different types; rename one");
        }

        // Match by buckets as well as name, because two stage.match blocks can define one histogram with different
        // buckets.
        var known = _streamMetrics.Find(metric => metric.Name == name && metric.Bounds.SequenceEqual(bounds));
        if (known is null)
        {
            var bytesEach = MemoryCosts.StreamSeries + MemoryCosts.ExposedLine * (1 + bounds.Length);
            var limit = events.Memory.Room.Fit(Foundation.Metrics.StreamMetric.SeriesMax, bytesEach);
            known = new StreamMetric(name, help, kind, component, bounds, time) { MaxIdle = maxIdle, Limit = limit };
            if (!events.Metrics.TryAdd(known, out var problem))
                throw new ComponentException($"stage.metrics: {problem}; choose another name or prefix");
            _streamMetrics.Add(known);
            return known;
        }

        if (maxIdle > known.MaxIdle) known.MaxIdle = maxIdle;
        return known;
    }

    /// <summary>Removes the pipeline's metrics from the node's registry.</summary>
    public void RemoveMetrics()
    {
        foreach (var metric in _streamMetrics) events.Metrics.Remove(metric);
    }

    /// <exception cref="ComponentException">Nested too deep.</exception>
    public StageChain Compile(IReadOnlyList<IStageOptions> stages)
    {
        if (_depth == DepthMax)
            throw new ComponentException($"stage.match: nested more than {DepthMax} deep; join selectors instead");
        _depth++;
        var compiled = new Stage[stages.Count];
        for (var i = 0; i < compiled.Length; i++)
        {
            _later = stages.Skip(i + 1);
            compiled[i] = stages[i].Compile(this);
        }

        _later = [];
        _depth--;
        return new StageChain(compiled);
    }
}
