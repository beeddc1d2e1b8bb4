using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>The validated arguments of a <c>metric.*</c> block.</summary>
public interface IMetricOptions
{
    /// <summary>Creates the metric, and the rule by which the stage updates it.</summary>
    internal MetricRule Compile(StageCompiler compiler);
}

/// <summary>What a counter does.</summary>
public enum CounterAction
{
    [Spelling("inc")]
    Increment,

    Add,
}

/// <summary>What a gauge does.</summary>
public enum GaugeAction
{
    Set,

    [Spelling("inc")]
    Increment,

    [Spelling("dec")]
    Decrement,

    Add,

    [Spelling("sub")]
    Subtract,
}

/// <summary>The arguments that all metrics share.</summary>
public abstract record MetricOptions : IValidated
{
    public const string DefaultPrefix = "loki_process_custom_";

    private static readonly TimeSpan IdleLeast = TimeSpan.FromSeconds(1);

    /// <summary>Name of the metric.</summary>
    [Argument("name", Required = true)]
    public string Name { get; init; } = "";

    /// <summary>Help text of the metric.</summary>
    [Argument("description")]
    public string Description { get; init; } = "";

    /// <summary>Extracted value to read. When it is empty, the one with the name of the metric.</summary>
    [Argument("source")]
    public string Source { get; init; } = "";

    /// <summary>Prefix of the name. When it is empty, <c>loki_process_custom_</c>.</summary>
    [Argument("prefix")]
    public string Prefix { get; init; } = DefaultPrefix;

    /// <summary>Series that no line changed for this long are removed.</summary>
    [Argument("max_idle_duration")]
    public TimeSpan MaxIdle { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Counts only lines whose extracted value is equal to this.</summary>
    [Argument("value")]
    public string Value { get; init; } = "";

    /// <summary>The metric's name with its prefix. Invalid characters become underscores, which is how Promtail and
    /// Alloy expose them.</summary>
    internal string FullName => string.Concat(GivenName.Select((letter, i) =>
        char.IsAsciiLetter(letter) || letter == ':' || (i > 0 && char.IsAsciiDigit(letter)) ? letter : '_'));

    private string GivenName => (Prefix.Length == 0 ? DefaultPrefix : Prefix) + Name;

    internal MetricKind Kind => this switch
    {
        CounterOptions => MetricKind.Counter,
        GaugeOptions => MetricKind.Gauge,
        _ => MetricKind.Histogram,
    };

    public virtual void Validate(OptionProblems problems)
    {
        if (Name.Length == 0) problems.Add("name", "is empty", "specify the metric name");
        else if (FullName != GivenName)
        {
            problems.Warn("name", $"\"{GivenName}\" is not a valid metric name, and becomes {FullName}",
                "use letters, digits, underscores and colons, and do not start with a digit");
        }

        if (MaxIdle < IdleLeast) problems.Add("max_idle_duration", "must be at least 1s");
    }

    private protected MetricRule Compile(
        StageCompiler compiler, double[] bounds, MetricAction action, MetricInput input) => new(
        compiler.StreamMetric(FullName, Description, Kind, bounds, MaxIdle),
        action, input, compiler.Slots.Add(Source.Length == 0 ? Name : Source),
        Value.Length == 0 ? null : Encoding.UTF8.GetBytes(Value),
        compiler.Failed("metrics", "not_a_number"), compiler.Failed("metrics", "too_many_series"));
}

/// <summary><c>metric.counter</c> counts lines, or adds up their values.</summary>
[BlockName("metric.counter")]
public sealed record CounterOptions : MetricOptions, IMetricOptions
{
    /// <summary>How a line changes the counter: <c>inc</c> adds 1, and <c>add</c> adds the extracted value.</summary>
    [Argument("action", Required = true)]
    public CounterAction Action { get; init; }

    /// <summary>Whether every line is counted. Otherwise only lines that have the extracted value <c>source</c> are
    /// counted.</summary>
    [Argument("match_all")]
    public bool MatchAll { get; init; }

    /// <summary>Whether the counter adds the length of each line in bytes. Requires <c>match_all = true</c> and
    /// <c>action = "add"</c>.</summary>
    [Argument("count_entry_bytes")]
    public bool CountEntryBytes { get; init; }

    public override void Validate(OptionProblems problems)
    {
        base.Validate(problems);
        if (MatchAll && Value.Length > 0) problems.Add("value", "conflicts with match_all", "keep one of the two");
        if (CountEntryBytes && (!MatchAll || Action != CounterAction.Add))
            problems.Add("count_entry_bytes", "requires match_all = true and action = \"add\"");
    }

    MetricRule IMetricOptions.Compile(StageCompiler compiler) => Compile(
        compiler, [],
        Action == CounterAction.Add ? MetricAction.Add : MetricAction.Increment,
        !MatchAll ? MetricInput.Value : CountEntryBytes ? MetricInput.LineBytes : MetricInput.Line);
}

/// <summary><c>metric.gauge</c> sets a gauge from lines.</summary>
[BlockName("metric.gauge")]
public sealed record GaugeOptions : MetricOptions, IMetricOptions
{
    /// <summary>How the extracted value changes the gauge.</summary>
    [Argument("action", Required = true)]
    public GaugeAction Action { get; init; }

    MetricRule IMetricOptions.Compile(StageCompiler compiler)
    {
        var action = Action switch
        {
            GaugeAction.Set => MetricAction.Set,
            GaugeAction.Increment => MetricAction.Increment,
            GaugeAction.Decrement => MetricAction.Decrement,
            GaugeAction.Add => MetricAction.Add,
            _ => MetricAction.Subtract,
        };
        return Compile(compiler, [], action, MetricInput.Value);
    }
}

/// <summary><c>metric.histogram</c> counts the values of lines in buckets.</summary>
[BlockName("metric.histogram")]
public sealed record HistogramOptions : MetricOptions, IMetricOptions
{
    // The default buckets of Prometheus' client, which are meant for request durations in seconds.
    private static readonly double[] DefaultBuckets = [.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10];

    /// <summary>Upper bounds of the buckets, in increasing order.</summary>
    [Argument("buckets", Required = true)]
    public IReadOnlyList<double> Buckets { get; init; } = [];

    public override void Validate(OptionProblems problems)
    {
        base.Validate(problems);
        for (var i = 1; i < Buckets.Count; i++)
        {
            if (Buckets[i] > Buckets[i - 1]) continue;
            problems.Warn("buckets", "are not in increasing order", "sort them and remove duplicates");
            return;
        }
    }

    MetricRule IMetricOptions.Compile(StageCompiler compiler) => Compile(
        compiler, Buckets.Count == 0 ? DefaultBuckets : [.. Buckets.Where(double.IsFinite).Order().Distinct()],
        MetricAction.Observe, MetricInput.Value);
}
