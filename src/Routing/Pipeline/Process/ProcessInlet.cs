using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>One source's way through a <c>loki.process</c>: the stages with this source's state, then the
/// receivers.</summary>
/// <remarks>Held lines survive a restart in one of two ways. For a source that can read them again, its position stays
/// before them. For any other, they are stored with its position (<see cref="HeldLines"/>).</remarks>
/// <param name="pipeline">Read once a batch; a changed one replaces this source's instance.</param>
public sealed class ProcessInlet(
    Func<CompiledPipeline> pipeline, ILogsInlet next, LineSampler sampler, TimeProvider time) : ILogsInlet
{
    // Thousands of files may release a line each at the same time, so these batches start small.
    private const int ReleasedBytesFirst = 1024;
    private const int ReleasedLinesFirst = 16;

    private CompiledPipeline? _compiled;
    private PipelineInstance? _instance;

    // The last checkpoint that was held back: what lets lines go without a batch of the source goes on from there.
    private Checkpoint? _held;

    // Of the source's last batch: lines that a stage held are the same source's.
    private ILossCounter? _losses;
    private string _arrival = LedgerOutcome.Read;

    // When the source first had nothing to read after its last batch.
    private long? _idleSince;

    // Null unless the source stores held lines.
    private (HeldLines Lines, HeldLines.Holder Holder, StoredStages Stages)? _stored;

    /// <summary>Of the component. Without it, held lines cannot be stored.</summary>
    internal IComponentHost? Host { get; init; }

    public bool HoldsLines => _instance is { HoldsLines: true } || next.HoldsLines;

    public async ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        var sent = false;
        (_losses, _arrival) = (batch.Losses, batch.Arrival);
        try
        {
            sampler.Offer(batch);
            var instance = await FollowAsync(batch.Checkpoint, cancel);
            if (_stored is null && batch.Checkpoint?.HeldLines is HeldLines lines) Attach(lines, instance);
            (_idleSince, instance.IdleTime) = (null, TimeSpan.Zero);
            var delay = instance.Run(batch, Now(), Elapsed(), ending: false);
            instance.NoteDropped(batch);
            if (_stored is not null) Store();
            else if (!instance.HoldsLines) _held = null;
            else if (batch.Checkpoint is { } checkpoint) _held = checkpoint.HeldBackTo(instance.EarliestHeld);
            if (delay > TimeSpan.Zero) await Task.Delay(delay, time, cancel);
            sent = true;
            await next.SendAsync(batch, cancel);
        }
        finally
        {
            if (!sent) FanOut.Abandon(batch);
        }
    }

    public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        if (_instance is { HoldsLines: true } instance)
        {
            instance.IdleTime = time.GetElapsedTime(_idleSince ??= time.GetTimestamp());
            await ReleaseAsync(instance, ending, null, cancel);
        }

        await next.ReleaseAsync(ending, cancel);
    }

    public void Dispose()
    {
        _stored?.Lines.Detach(_stored.Value.Holder);
        _stored = null;
        next.Dispose();
    }

    private void Attach(HeldLines lines, PipelineInstance instance)
    {
        if (Host is not { } host) return;
        var holder = lines.Attach(host.Id, () => (_compiled, _instance, _stored) = (null, null, null));
        var stages = new StoredStages(instance, holder.Key, host.Labels);
        _stored = (lines, holder, stages);
        if (stages.Restore(holder.Records, Elapsed()) is not (> 0 and var displaced)) return;
        host.Events.Log.Write(LogSeverity.Warn, host.Id,
            "the stages have changed since lines were held: these lines pass all stages again",
            new LogField("lines", displaced));
    }

    /// <returns>Whether the held lines have changed.</returns>
    private bool Store() =>
        _stored is var (lines, holder, stages) && lines.Update(holder, stages.Save(_arrival));

    private async ValueTask<PipelineInstance> FollowAsync(Checkpoint? current, CancellationToken cancel)
    {
        var compiled = pipeline();
        if (ReferenceEquals(compiled, _compiled)) return _instance!;
        var instance = compiled.Instantiate();
        var (stored, isTakenOver) = (_stored, false);
        if (stored is var (lines, holder, previous))
        {
            var stages = new StoredStages(instance, holder.Key, Host!.Labels);
            isTakenOver = stages.TryTakeOver(previous, holder.Records, Elapsed());
            stored = (lines, holder, stages);
        }

        if (!isTakenOver && _instance is { HoldsLines: true } before)
            await ReleaseAsync(before, ending: true, current, cancel);
        (_compiled, _stored) = (compiled, stored);
        return _instance = instance;
    }

    /// <summary>Sends on what the stages let go of, with a position that passes no line still held.</summary>
    /// <param name="current">The checkpoint of the batch that follows: it then covers these lines too. Null without
    /// one.</param>
    private async ValueTask ReleaseAsync(
        PipelineInstance instance, bool ending, Checkpoint? current, CancellationToken cancel)
    {
        var earliest = instance.EarliestHeld;
        var batch = new LogBatch(ReleasedBytesFirst, ReleasedLinesFirst) { Losses = _losses, Arrival = _arrival };
        var sent = false;
        try
        {
            var delay = instance.Run(batch, Now(), Elapsed(), ending);
            if (_stored?.Lines is { } lines)
            {
                if (!Store()) return;
                batch.Checkpoint = lines.RetainStep();
            }
            else
            {
                if (batch.Count == 0 && instance.EarliestHeld == earliest) return;
                batch.Checkpoint = current ?? (instance.HoldsLines ? _held?.NextHeld() : _held?.NextReleased());
                current?.Retain();
            }

            instance.NoteDropped(batch);
            if (!instance.HoldsLines) _held = null;
            if (delay > TimeSpan.Zero) await Task.Delay(delay, time, cancel);
            sent = true;
            await next.SendAsync(batch, cancel);
        }
        finally
        {
            if (!sent) FanOut.Abandon(batch);
        }
    }

    private long Now() => UnixNanoseconds.Of(time.GetUtcNow());

    private long Elapsed() => UnixNanoseconds.Of(time.GetElapsedTime(0));
}
