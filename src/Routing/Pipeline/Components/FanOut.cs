using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Sends each batch to all receivers of a <c>forward_to</c>.</summary>
/// <param name="receivers">Called for each batch. If it returns a different list object, inlets are opened and closed
/// to match.</param>
public class FanOut<TBatch>(Func<IReadOnlyList<IReceiver<TBatch>>> receivers) : IInlet<TBatch>
    where TBatch : IBatch<TBatch>
{
    internal static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    private IReadOnlyList<IReceiver<TBatch>> _receivers = [];
    private IInlet<TBatch>[] _inlets = [];

    public virtual bool HoldsLines
    {
        get
        {
            foreach (var inlet in _inlets)
                if (inlet.HoldsLines) return true;
            return false;
        }
    }

    private protected IReadOnlyList<IReceiver<TBatch>> Receivers => receivers();

    public virtual async ValueTask SendAsync(TBatch batch, CancellationToken cancel)
    {
        Sample(batch);
        var current = receivers();
        if (!ReferenceEquals(current, _receivers)) await UpdateInletsAsync(current, batch, cancel);
        if (_inlets.Length == 0)
        {
            batch.Dispose();
            return;
        }

        // All copies are made first, because the first receiver owns the batch afterwards.
        var copies = _inlets.Length == 1 ? [] : new TBatch[_inlets.Length - 1];
        for (var i = 0; i < copies.Length; i++) copies[i] = batch.Copy();
        var sent = 0;
        try
        {
            while (sent <= copies.Length)
            {
                await _inlets[sent].SendAsync(sent == 0 ? batch : copies[sent - 1], cancel);
                sent++;
            }
        }
        finally
        {
            // After a fault, the inlet that failed owns its batch, and the later copies have no owner.
            for (var i = sent; i < copies.Length; i++) FanOut.Abandon(copies[i]);
        }
    }

    public virtual async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        foreach (var inlet in _inlets) await inlet.ReleaseAsync(ending, cancel);
    }

    /// <summary>Flushes the lines that stages still hold when the source stops, so that a normal restart duplicates
    /// nothing.</summary>
    public async ValueTask EndAsync(TimeProvider time)
    {
        using var timeout = new CancellationTokenSource(EndTimeout, time);
        await ReleaseAsync(ending: true, timeout.Token);
    }

    public void Dispose()
    {
        foreach (var inlet in _inlets) inlet.Dispose();
        _inlets = [];
        _receivers = [];
    }

    private protected virtual void Sample(TBatch batch)
    {
        // Only log lines are sampled.
    }

    /// <summary>Opens inlets for new receivers. Flushes and closes the inlets of removed ones.</summary>
    /// <param name="batch">Abandoned if a flush fails, because the caller then cannot send it.</param>
    private async ValueTask UpdateInletsAsync(
        IReadOnlyList<IReceiver<TBatch>> current, TBatch batch, CancellationToken cancel)
    {
        var before = _inlets;
        var inlets = new IInlet<TBatch>[current.Count];
        var kept = new bool[before.Length];
        for (var i = 0; i < inlets.Length; i++)
        {
            var at = IndexOf(_receivers, current[i], kept);
            if (at >= 0) kept[at] = true;
            inlets[i] = at >= 0 ? before[at] : current[i].Open();
        }

        _inlets = inlets;
        _receivers = current;
        var closed = 0;
        try
        {
            while (closed < before.Length)
            {
                if (!kept[closed]) await before[closed].ReleaseAsync(ending: true, cancel);
                closed++;
            }
        }
        finally
        {
            if (closed < before.Length) FanOut.Abandon(batch);
            for (var i = 0; i < before.Length; i++)
                if (!kept[i]) before[i].Dispose();
        }
    }

    private static int IndexOf(IReadOnlyList<IReceiver<TBatch>> receivers, IReceiver<TBatch> receiver, bool[] taken)
    {
        for (var i = 0; i < receivers.Count; i++)
            if (!taken[i] && ReferenceEquals(receivers[i], receiver)) return i;
        return -1;
    }
}

/// <summary>An inlet to every receiver of log entries of a <c>forward_to</c>.</summary>
public sealed class FanOut(Func<IReadOnlyList<ILogsReceiver>> receivers) : FanOut<LogBatch>(receivers), ILogsInlet
{
    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    private volatile bool _hasRest; // part of a split batch is still unsent
    private PartGrowth _growth;
    private bool _hasSkimmed;

    public override bool HoldsLines => _hasRest || base.HoldsLines;

    /// <summary>The source component that sends through this fan-out. A source sets it so that <c>weir config plan</c>
    /// can sample its lines, its batches are split for rate limits, and it waits at the <see cref="StartGate"/>. Null
    /// inside the pipeline.</summary>
    internal IComponentHost? Source { get; init; }

    /// <inheritdoc cref="ILogsReceiver.GetLinesMax"/>
    internal int GetLinesMax() =>
        int.CreateSaturating(GetLinesMax((IReadOnlyList<ILogsReceiver>)Receivers) + (long)_growth.Lines);

    /// <inheritdoc cref="ILogsReceiver.GetLinesMax"/>
    internal static int GetLinesMax(IReadOnlyList<ILogsReceiver> receivers)
    {
        var linesMax = int.MaxValue;
        for (var i = 0; i < receivers.Count; i++) linesMax = Math.Min(linesMax, receivers[i].GetLinesMax());
        return linesMax;
    }

    public override ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        var gated = Source?.Gated;
        return gated is { IsHeld: true } ? SendAfterGateAsync(gated, batch, cancel) : SendNowAsync(batch, cancel);
    }

    public override ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        // A source that has skimmed lines must not consider their log finished. It waits until it is replaced.
        if (!ending || !_hasSkimmed) return base.ReleaseAsync(ending, cancel);
        return new ValueTask(Task.Delay(Timeout.InfiniteTimeSpan, Source!.Time, cancel));
    }

    private async ValueTask SendAfterGateAsync(GatedSource source, LogBatch batch, CancellationToken cancel)
    {
        bool isPassed;
        try
        {
            isPassed = await source.Gate.WaitAsync(source, batch, cancel);
        }
        catch (OperationCanceledException)
        {
            Abandon(batch);
            throw;
        }

        if (isPassed)
        {
            await SendNowAsync(batch, cancel);
            return;
        }

        _hasSkimmed = true;
        batch.Checkpoint = null; // never released, so the position stays before these lines
        batch.Dispose();
    }

    private ValueTask SendNowAsync(LogBatch batch, CancellationToken cancel)
    {
        var linesMax = Source is null ? int.MaxValue : GetLinesMax();
        if (linesMax == int.MaxValue) return base.SendAsync(batch, cancel);
        // Do not split the batch if its source stores the lines that stages hold, as a push receiver does. Each part
        // needs a checkpoint, and such a source must create all checkpoints itself, so it also splits its own batches.
        var isSplit = batch.Checkpoint?.HeldLines is null && batch.Count > linesMax;
        return isSplit ? SendPartsAsync(batch, cancel) : SendPartAsync(batch, batch.Count >= linesMax, cancel);
    }

    /// <summary>Releases overdue lines while the source waits for its input.</summary>
    internal async ValueTask ReleaseUntilAsync(Task input, TimeProvider time, CancellationToken cancel)
    {
        while (HoldsLines && !input.IsCompleted)
        {
            await input.WaitAsync(ReleaseInterval, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
            if (!input.IsCompleted) await ReleaseAsync(ending: false, cancel);
        }
    }

    /// <summary>Discards a batch that cannot be delivered. If the source can read the data again, the checkpoint is
    /// abandoned so that it never completes. Otherwise the data is counted as lost.</summary>
    public static void Abandon(IBatch batch)
    {
        batch.Losses?.GiveUp(batch.Count);
        batch.Checkpoint?.Abandon();
        batch.Checkpoint = null; // not released: an unreleased checkpoint stays incomplete
        batch.Dispose();
    }

    private protected override void Sample(LogBatch batch)
    {
        if (Source is { Events.Sampler: { IsSampling: true } sampler })
            sampler.Offer(Source.Id, batch, base.HoldsLines);
    }

    /// <summary>Sends a batch in parts. Each part has its own checkpoint, whose position stays before the unsent rest.
    /// So a part is committed and delivered while the rest waits, and a stop duplicates none of its lines.</summary>
    private async ValueTask SendPartsAsync(LogBatch rest, CancellationToken cancel)
    {
        _hasRest = true;
        try
        {
            while (true)
            {
                var linesMax = GetLinesMax();
                if (rest.Count <= linesMax) break;
                var part = rest.TakeFirst(linesMax);
                var checkpoint = rest.Checkpoint?.HoldBackRest(rest.Entries);
                part.Checkpoint = checkpoint;
                rest.Checkpoint = null;
                await SendPartAsync(part, isFull: true, cancel);
                rest.Checkpoint = checkpoint?.NextPart();
            }

            _hasRest = false;
        }
        finally
        {
            if (_hasRest) Abandon(rest);
            _hasRest = false;
        }

        await SendPartAsync(rest, isFull: false, cancel);
    }

    private async ValueTask SendPartAsync(LogBatch part, bool isFull, CancellationToken cancel)
    {
        var time = Source!.Time;
        var began = time.GetTimestamp();
        await base.SendAsync(part, cancel);
        _growth.NotePart(time.GetElapsedTime(began), isFull);
    }
}

/// <summary>An inlet to every receiver of samples of a <c>forward_to</c>.</summary>
public sealed class SamplesFanOut(Func<IReadOnlyList<ISamplesReceiver>> receivers)
    : FanOut<SampleBatch>(receivers), ISamplesInlet;
