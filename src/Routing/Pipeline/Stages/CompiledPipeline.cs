using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>The stages of a component, compiled once per configuration and shared by all its sources.</summary>
/// <remarks>Disposing the pipeline removes its metrics from the node. It can still process lines afterwards.</remarks>
public sealed class CompiledPipeline : IDisposable
{
    private readonly IReadOnlyList<IStageOptions> _options;
    private readonly StageChain _stages;
    private readonly StageCompiler _compiler;

    private CompiledPipeline(IReadOnlyList<IStageOptions> options, StageChain stages, StageCompiler compiler)
    {
        _options = options;
        _stages = stages;
        _compiler = compiler;
    }

    /// <summary>A counter that increases when the stages are recompiled and a downstream component has been changed or
    /// removed in the same reload. An inlet compares the old and the new pipeline's values, because a stage that its
    /// held lines still have to pass may have moved from downstream into this pipeline.</summary>
    internal int DownstreamVersion { get; set; }

    /// <exception cref="ComponentException">A stage's arguments cannot work.</exception>
    public static CompiledPipeline Compile(IReadOnlyList<IStageOptions> stages, StageCompiler compiler)
    {
        var isCompiled = false;
        try
        {
            var pipeline = new CompiledPipeline(stages, compiler.Compile(stages), compiler);
            isCompiled = true;
            return pipeline;
        }
        finally
        {
            if (!isCompiled) compiler.RemoveMetrics();
        }
    }

    /// <summary>Creates an instance of the pipeline for one source, with its own state.</summary>
    public PipelineInstance Instantiate() => new(_options, _stages.Instantiate(), _compiler);

    public void Dispose() => _compiler.RemoveMetrics();

    /// <inheritdoc cref="ILogsReceiver.GetLinesMax"/>
    internal int GetLinesMax(TimeProvider time)
    {
        var linesMax = int.MaxValue;
        foreach (var limit in _compiler.WaitingLimits)
            linesMax = Math.Min(linesMax, limit.GetLinesMax(UnixNanoseconds.Of(time.GetElapsedTime(0))));
        return linesMax;
    }
}

/// <summary>The stages of a pipeline with the state of one source. Only that source's loop may use it.</summary>
public sealed class PipelineInstance
{
    private readonly IReadOnlyList<IStageOptions> _options;
    private readonly StageChain _stages;
    private readonly StageCompiler _compiler;
    private readonly StageBatch _batch;
    private HeldEntry[]? _prepended;

    internal PipelineInstance(IReadOnlyList<IStageOptions> options, StageChain stages, StageCompiler compiler)
    {
        _options = options;
        _stages = stages;
        _compiler = compiler;
        _batch = new StageBatch(compiler.Slots);
    }

    /// <summary>Whether lines are held back for a later batch.</summary>
    public bool HoldsLines => _prepended is not null || _stages.HoldsLines;

    /// <summary>The earliest <see cref="Entry.Resume"/> among held lines.</summary>
    public long EarliestHeld => Math.Min(_stages.EarliestHeld, _prepended?.Min(entry => entry.Resume) ?? long.MaxValue);

    internal SlotTable Slots => _compiler.Slots;

    internal List<HoldingPlace> ListHoldingPlaces() => HoldingPlace.ListIn(_options, _stages);

    internal int CountHeld()
    {
        List<HeldEntry> entries = [.. _prepended ?? []];
        foreach (var place in ListHoldingPlaces()) place.Stage.ListHeld(entries);
        return entries.Count;
    }

    /// <summary>Queues entries, with their extracted values, to pass all stages ahead of the next batch.</summary>
    internal void Prepend(HeldEntry[] entries) => _prepended = entries;

    /// <summary>Runs the stages over the batch, in place.</summary>
    /// <param name="now">Nanoseconds since the epoch.</param>
    /// <param name="elapsed">A reading of the monotonic clock, in nanoseconds.</param>
    /// <param name="ending">Whether the stages must release all held lines.</param>
    /// <returns>How long the batch must wait before it goes on: usually zero.</returns>
    public TimeSpan Run(LogBatch lines, long now, long elapsed, bool ending) =>
        Run(lines, now, elapsed, silence: elapsed, ending);

    /// <param name="silence">The clock by which held lines time out, in nanoseconds: see
    /// <see cref="StageBatch.Silence"/>.</param>
    internal TimeSpan Run(
        LogBatch lines, long now, long elapsed, long silence, bool ending, SourceActivity activity = default)
    {
        if (_stages.Count == 0 && _prepended is null) return TimeSpan.Zero;
        _batch.Begin(lines, now, elapsed, ending);
        _batch.Silence = silence;
        _batch.Activity = activity;
        if (_prepended is { } prepended) EmitFirst(prepended);
        _stages.Apply(_batch);
        var delay = _batch.Delay;
        _batch.End();
        return delay;
    }

    /// <summary>Records the lines that the last run has dropped in the ledger.</summary>
    /// <param name="lines">The batch of that run, with its checkpoint set.</param>
    public void NoteDropped(LogBatch lines)
    {
        foreach (var (reason, count) in _batch.Dropped) _compiler.NoteDropped(lines, reason, count);
    }

    private void EmitFirst(HeldEntry[] entries)
    {
        _prepended = null;
        _batch.StartOutput();
        foreach (var entry in entries) _batch.Emit(entry.Restore(_batch, StageBatch.OrderFirst));
        foreach (var entry in _batch.Live) _batch.Emit(entry);
        _batch.FinishOutput();
    }
}
