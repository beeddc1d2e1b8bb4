using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>The inlet of one source into a <c>loki.process</c>. It runs the stages with this source's state, and sends
/// the result to the receivers.</summary>
/// <remarks>Held lines survive a restart in one of two ways. If the source can read them again, its position stays
/// before them. Otherwise they are stored with its position (<see cref="HeldLines"/>). If the source supports neither,
/// the lines that are still held when the inlet is closed are counted as lost, regardless of why the source
/// ended.</remarks>
/// <param name="pipeline">Returns the component's current pipeline. When a reload has replaced it, the inlet creates a
/// new instance of the stages.</param>
public sealed class ProcessInlet(
    Func<CompiledPipeline> pipeline, ILogsInlet next, LineSampler sampler, TimeProvider time) : ILogsInlet
{
    // Thousands of files may release a line each at the same time, so these batches start small.
    private const int ReleasedBytesFirst = 1024;
    private const int ReleasedLinesFirst = 16;

    private readonly SilenceClock _silence = new();
    private readonly ActivityMeter _activity = new();
    private CompiledPipeline? _compiled;
    private PipelineInstance? _instance;

    // The last checkpoint whose position was moved back to before the held lines. When lines are released without a
    // batch from the source, their checkpoint is derived from this one.
    private Checkpoint? _held;

    // Taken from the source's last batch, and reused for released lines, which come from the same source.
    private ILossCounter? _losses;
    private string _arrival = LedgerOutcome.Read;

    private bool _isCounted; // whether Holding counts this inlet

    // Null unless the source stores held lines.
    private (HeldLines Lines, HeldLines.Holder Holder, StoredStages Stages)? _stored;

    /// <summary>The host of the component. Without it, held lines cannot be stored.</summary>
    internal IComponentHost? Host { get; init; }

    internal HoldingInlets? Holding { get; init; }

    public bool HoldsLines => _instance is { HoldsLines: true } || next.HoldsLines;

    public async ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        var sent = false;
        _losses = batch.Losses;
        _arrival = batch.Arrival;
        try
        {
            sampler.Offer(batch);
            var elapsed = GetElapsed();
            _silence.NoteBatch(elapsed, batch.Count);
            _activity.NoteBatch(batch, elapsed);
            var instance = await UpdateInstanceAsync(batch.Checkpoint, cancel);
            if (_stored is null && batch.Checkpoint?.HeldLines is HeldLines lines) Attach(lines, instance);
            var delay = instance.Run(batch, GetUnixTime(), elapsed, _silence.Now, ending: false, _activity.Current);
            if (instance.HoldsLines) SetHolding(isHolding: true);
            instance.NoteDropped(batch);

            // Held lines must survive a restart: either they are stored, or the position stays before them.
            if (_stored is not null) StoreHeldLines();
            else if (!instance.HoldsLines) _held = null;
            else if (batch.Checkpoint is { } checkpoint) _held = checkpoint.HeldBackTo(instance.EarliestHeld);

            if (delay > TimeSpan.Zero) await Task.Delay(delay, time, cancel);
            sent = true;
            await next.SendAsync(batch, cancel);
        }
        finally
        {
            if (!sent) FanOut.Abandon(batch);
            EndCall();
        }
    }

    public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        ending |= Holding is { IsClosed: true };
        _activity.NoteCall(GetElapsed());
        try
        {
            if (_instance is { HoldsLines: true })
            {
                if (_stored is { Lines.IsBlocked: true }) _silence.NoteBlocked();
                else _silence.NoteIdle(GetElapsed());
                var instance = await UpdateInstanceAsync(null, cancel);
                if (instance.HoldsLines) await ReleaseAsync(instance, ending, null, cancel);
            }

            await next.ReleaseAsync(ending, cancel);
        }
        finally
        {
            EndCall();
        }
    }

    public void Dispose()
    {
        if (_stored is var (lines, holder, _)) lines.Detach(holder);
        else if (_instance is { HoldsLines: true }) CountLost(_instance.CountHeld());
        DropInstance();
        next.Dispose();
    }

    private void CountLost(int entries)
    {
        if (_losses is not null) _losses.GiveUp(entries);
        else if (_held is null) Host?.Events.Ledger.Missed(Host.Id, "given_up", entries);
    }

    private void EndCall()
    {
        var isHolding = _instance is { HoldsLines: true };
        var elapsed = GetElapsed();
        if (isHolding) _silence.NoteReturn(elapsed);
        _activity.NoteReturn(elapsed);
        SetHolding(isHolding);
    }

    private void SetHolding(bool isHolding)
    {
        if (isHolding == _isCounted) return;
        _isCounted = isHolding;
        if (isHolding) Holding?.Add();
        else Holding?.Remove();
    }

    private void DropInstance()
    {
        _compiled = null;
        _instance = null;
        _stored = null;
        SetHolding(isHolding: false);
    }

    private void Attach(HeldLines lines, PipelineInstance instance)
    {
        var host = Host;
        if (host is null) return;
        var holder = lines.Attach(host.Id, DropInstance);
        var stages = new StoredStages(instance, holder.Key, host.Labels);
        _stored = (lines, holder, stages);
        LogRestarted(stages.Restore(holder.Records, _silence.Now));
    }

    private void LogRestarted(int lines)
    {
        if (lines == 0) return;
        Host!.Events.Log.Write(LogSeverity.Warn, Host.Id,
            "the stages have changed since lines were held: these lines pass all stages again",
            new LogField("lines", lines));
    }

    /// <returns>Whether the held lines have changed.</returns>
    private bool StoreHeldLines()
    {
        if (_stored is null) return false;
        var (lines, holder, stages) = _stored.Value;
        return lines.Update(holder, stages.Save(_arrival));
    }

    /// <summary>Returns this source's instance of the stages. After a reload, replaces it first, and moves or flushes
    /// the lines that the old instance holds.</summary>
    private async ValueTask<PipelineInstance> UpdateInstanceAsync(Checkpoint? current, CancellationToken cancel)
    {
        var compiled = pipeline();
        if (ReferenceEquals(compiled, _compiled)) return _instance!;
        var instance = compiled.Instantiate();
        var before = _instance;
        if (before is not null && before.HoldsLines)
        {
            var isMoved = TryMove(before, compiled, instance);
            if (!isMoved) await ReleaseAsync(before, ending: true, current, cancel);
        }

        if (_stored is var (lines, holder, _))
            _stored = (lines, holder, new StoredStages(instance, holder.Key, Host!.Labels));
        _compiled = compiled;
        _instance = instance;
        return instance;
    }

    /// <returns>False if the held lines cannot be moved to the new pipeline, and must be flushed through the old
    /// stages.</returns>
    private bool TryMove(PipelineInstance before, CompiledPipeline compiled, PipelineInstance instance)
    {
        var host = Host;
        if (host is null) return false;
        var key = new HolderKey(host.Id, Route: 0);
        var previous = new StoredStages(before, key, host.Labels);
        var stages = new StoredStages(instance, key, host.Labels);
        var isDownstreamKept = compiled.DownstreamVersion == _compiled!.DownstreamVersion;
        if (stages.TryTakeOver(previous, isDownstreamKept, _silence.Now)) return true;
        if (isDownstreamKept) return false;
        // A downstream component has changed too, so a stage such as a redaction may have moved from there into this
        // pipeline. The held lines pass all stages again, so that they cannot miss it.
        LogRestarted(stages.Restart(previous));
        return true;
    }

    /// <summary>Sends on the lines that the stages release, with a position that stays before every line that is still
    /// held.</summary>
    /// <param name="current">The checkpoint of the batch that follows, which then covers these lines too. Null if no
    /// batch follows.</param>
    private async ValueTask ReleaseAsync(
        PipelineInstance instance, bool ending, Checkpoint? current, CancellationToken cancel)
    {
        var earliest = instance.EarliestHeld;
        var batch = new LogBatch(ReleasedBytesFirst, ReleasedLinesFirst) { Losses = _losses, Arrival = _arrival };
        var sent = false;
        try
        {
            var delay = instance.Run(batch, GetUnixTime(), GetElapsed(), _silence.Now, ending, _activity.Current);
            if (_stored?.Lines is { } lines)
            {
                var hasChanged = StoreHeldLines();
                if (!hasChanged) return;
                batch.Checkpoint = lines.RetainStep();
            }
            else
            {
                var isUnchanged = batch.Count == 0 && instance.EarliestHeld == earliest;
                if (isUnchanged) return;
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

    private long GetUnixTime() => UnixNanoseconds.Of(time.GetUtcNow());

    private long GetElapsed() => UnixNanoseconds.Of(time.GetElapsedTime(0));
}
