using System.Reflection;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>A snapshot of an entry, with its labels, metadata and extracted values.</summary>
/// <param name="Timestamp">Nanoseconds since the Unix epoch.</param>
/// <param name="Extracted">The values that stages have extracted, by name. The labels that the entry arrived with are
/// not included.</param>
public sealed record TracedEntry(
    string Line, long Timestamp, IReadOnlyList<Label> Labels, IReadOnlyList<Label> Metadata,
    IReadOnlyList<Label> Extracted);

/// <summary>The result of one stage in a trace.</summary>
/// <param name="Stage">The name of the stage's block, such as <c>stage.json</c>.</param>
/// <param name="Nanoseconds">The shortest time that the stage took for the line.</param>
/// <param name="Entries">The entries after the stage. Empty if the stage dropped the line.</param>
/// <param name="Reason">Why the stage dropped the line or failed on it. Empty on success.</param>
public sealed record StageStep(string Stage, double Nanoseconds, IReadOnlyList<TracedEntry> Entries, string Reason);

/// <summary>Runs one line through a separate copy of the stages, and records the entry after each stage. Running
/// pipelines are not affected.</summary>
public sealed class StageTrace
{
    /// <summary>How often the line is run through the stages. The best time is kept, because the first runs are slow
    /// with cold CPU caches.</summary>
    private const int Rounds = 20;

    private readonly List<StageStep> _steps = [];
    private readonly List<double> _costs = [];
    private readonly Dictionary<Metric, double> _counted = [];
    private readonly StageCompiler _compiler;
    private readonly TimeProvider _time;
    private int _next;
    private long _since;

    private StageTrace(StageCompiler compiler, TimeProvider time) => (_compiler, _time) = (compiler, time);

    /// <param name="compiler">A compiler with its own metric registry.</param>
    /// <param name="now">Nanoseconds since the Unix epoch.</param>
    /// <returns>One step for each stage that the line reached.</returns>
    /// <exception cref="ComponentException">A stage's arguments cannot work.</exception>
    public static IReadOnlyList<StageStep> Run(
        IReadOnlyList<IStageOptions> stages, TracedEntry entry, StageCompiler compiler, TimeProvider time, long now)
    {
        var trace = new StageTrace(compiler, time);
        var probed = stages.SelectMany(stage => new[] { stage, new Probe(trace) }).ToList();
        using var pipeline = CompiledPipeline.Compile(probed, compiler);
        for (var round = 0; round < Rounds; round++)
        {
            using var batch = BatchOf(entry, compiler.Labels);
            trace._next = 0;
            trace._since = time.GetTimestamp();
            pipeline.Instantiate().Run(batch, now, elapsed: 0, ending: true);
            // If some probe was not reached, the stage before that probe has dropped the line.
            if (trace._next < stages.Count) trace.Note(null);
        }

        return [.. trace._steps.Select((step, index) => step with
        {
            Stage = stages[index].GetType().GetCustomAttribute<BlockNameAttribute>()!.Name,
            Nanoseconds = trace._costs[index],
        })];
    }

    /// <summary>Records the result and the duration of the stage that has just run.</summary>
    /// <param name="batch">Null if the stage dropped the line.</param>
    private void Note(StageBatch? batch)
    {
        var took = (_time.GetTimestamp() - _since) * 1e9 / _time.TimestampFrequency;
        if (_next == _steps.Count)
        {
            _costs.Add(took);
            var counter = batch is null ? _compiler.Metrics.DroppedLines : _compiler.Metrics.StageFailures;
            _steps.Add(new StageStep("", 0, batch is null ? [] : EntriesOf(batch), ReasonOf(counter)));
        }

        _costs[_next] = Math.Min(_costs[_next], took);
        _next++;
        _since = _time.GetTimestamp();
    }

    /// <summary>Returns the reason label of the counter's series that has increased since the last call, which tells
    /// why the stage dropped the line or failed on it. Returns "" if no series has increased.</summary>
    private string ReasonOf(MetricFamily counter)
    {
        foreach (var series in counter.Series)
        {
            if (series.Value <= _counted.GetValueOrDefault(series)) continue;
            _counted[series] = series.Value;
            return series.LabelValues[^1];
        }

        return "";
    }

    private static LogBatch BatchOf(TracedEntry line, LabelSets sets)
    {
        var batch = new LogBatch();
        foreach (var (name, value) in line.Metadata) batch.Append(PushRequestWriter.MetadataOf(name, value));
        var length = batch.BytesUsed;
        ref var entry = ref batch.Add(
            line.Timestamp, sets.Of([.. line.Labels]), Encoding.UTF8.GetBytes(line.Line), resume: 0);
        (entry.MetadataStart, entry.MetadataLength) = (0, length);
        return batch;
    }

    private static List<TracedEntry> EntriesOf(StageBatch batch)
    {
        var entries = new List<TracedEntry>();
        foreach (var index in batch.Live.ToArray())
            entries.Add(EntryOf(batch.Lines, batch.Lines[index]) with { Extracted = ExtractedOf(batch, index) });
        return entries;
    }

    internal static TracedEntry EntryOf(LogBatch batch, in Entry entry)
    {
        var metadata = new List<Label>();
        var pairs = new MetadataReader(batch.Metadata(entry));
        while (pairs.Read())
            metadata.Add(new Label(Encoding.UTF8.GetString(pairs.Name), Encoding.UTF8.GetString(pairs.Value)));
        return new TracedEntry(
            Encoding.UTF8.GetString(batch.Line(entry)), entry.Timestamp, entry.Labels.Labels.ToArray(), metadata, []);
    }

    private static List<Label> ExtractedOf(StageBatch batch, int entry)
    {
        var values = new List<Label>();
        var slots = batch.Slots;
        for (var slot = 0; slot < slots.Count; slot++) Add(slots.NameOf(slot), batch.Get(entry, slot));
        var cursor = 0;
        while (batch.NextNamed(entry, ref cursor, out var named))
            Add(Encoding.UTF8.GetString(batch.Lines.Bytes.Slice(named.NameStart, named.NameLength)), named.Value);
        return values;

        void Add(string name, ExtractedValue value)
        {
            if (!value.Exists) return;
            var text = value.HasText ? Encoding.UTF8.GetString(batch.Text(value)) : "";
            if (!batch.OriginOf(entry).TryGet(name, out var label) || label != text) values.Add(new Label(name, text));
        }
    }

    private sealed class Probe(StageTrace trace) : Stage, IStageOptions
    {
        public Stage Compile(StageCompiler compiler) => this;

        public override void Apply(StageBatch batch) => trace.Note(batch);
    }
}
