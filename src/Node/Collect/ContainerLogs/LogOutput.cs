using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Why a container's log will have no more lines.</summary>
internal enum LogEnd : byte
{
    /// <summary>A run has ended, or its log can no longer be opened. It is not known yet whether the container is
    /// gone.</summary>
    RunEnded,

    /// <summary>The container has stopped, and its log was read to the end.</summary>
    Complete,

    /// <summary>The container was removed.</summary>
    Gone,
}

/// <summary>Sends the lines of one container to the pipeline, with their positions. It owns the inlet, so the lines
/// that stages hold are released however the tail ends.</summary>
internal sealed class LogOutput(LogContext context, ContainerProgress progress, ContainerPlace start) : IAsyncDisposable
{
    /// <summary>The least time between two reads of the log of Weir's own container.</summary>
    public static readonly TimeSpan OwnPause = TimeSpan.FromSeconds(5);

    public const int SmallBatchBytes = 4096;

    private const int SmallBatchLines = 32;

    private readonly SourceKey _source = new(context.Host.Id, progress.Id);
    private readonly FanOut _inlet = new(context.Receivers) { Source = context.Host };
    private volatile ContainerPlace _sent = start;
    private UnfinishedLine _unfinished;
    private long _unfinishedSince;

    public ContainerLines Lines { get; } = new(start) { KeepsEmptyLines = context.KeepsEmptyLines };

    /// <summary>The read position after the last batch. Any thread may read it.</summary>
    public ContainerPlace Sent => _sent;

    /// <summary>Whether lines are held back. If so, call <see cref="ReleaseOverdueAsync"/> every second while the log
    /// is silent.</summary>
    public bool HoldsLines => _inlet.HoldsLines || Lines.CopyUnfinished(out _).Length > 0;

    public static LogBatch CreateSmallBatch() => new(SmallBatchBytes, SmallBatchLines);

    public async Task SendAsync(LogBatch batch, CancellationToken cancel, bool evenIfEmpty = false)
    {
        var counts = Lines.TakeCounts();
        context.Count(counts);
        // Advance the position past dropped lines too. Otherwise rotation could remove the line at the position, which
        // would look like a loss.
        var hasDropped = counts.Empty + counts.Unwanted > 0 && progress.IsWanted;
        if (batch.Count == 0 && !evenIfEmpty && !hasDropped)
        {
            batch.Dispose();
            return;
        }

        var place = Lines.Place;
        batch.Checkpoint = context.Positions.Begin(place.ToPosition(_source));
        _sent = place;
        if (batch.Count > 0) progress.Backlog.NoteSending(batch.Entries[0].Timestamp);
        progress.IsSending = true;
        context.NoteSending(isSending: true);
        try
        {
            await _inlet.SendAsync(batch, cancel);
        }
        finally
        {
            progress.IsSending = false;
            context.NoteSending(isSending: false);
            progress.Backlog.NoteWaiting();
        }

        progress.MoveTo(place.Resume);
    }

    /// <summary>Commits a changed read position with an empty batch. Call it between connections.</summary>
    public Task StoreAsync(CancellationToken cancel) => SendAsync(CreateSmallBatch(), cancel, evenIfEmpty: true);

    public async Task ReleaseOverdueAsync(CancellationToken cancel)
    {
        var line = Lines.CopyUnfinished(out var timestamp);
        if (line.Length > 0 && NoteUnfinished(timestamp, line) >= PartialLineStage.IdleTimeMax)
            await FlushAsync(cancel);
        await _inlet.ReleaseAsync(ending: false, cancel);
    }

    /// <summary>Delivers a last line that has no newline, if the rest of it is no longer expected: the container has
    /// stopped, the line has not grown for <see cref="PartialLineStage.IdleTimeMax"/>, or the log no longer has it. The
    /// line is not delivered if the log already has more of it. Call it between connections to a kubelet.</summary>
    /// <param name="isStoppedAsync">Returns whether the container is stopped.</param>
    /// <returns>Whether a line was delivered.</returns>
    public async Task<bool> TryFlushAsync(
        LogProbe probe, Func<CancellationToken, Task<bool>> isStoppedAsync, CancellationToken cancel)
    {
        if (Lines.CopyUnfinished(out var timestamp) is not { Length: > 0 } line) return false;
        var isFinal = NoteUnfinished(timestamp, line) >= PartialLineStage.IdleTimeMax || await isStoppedAsync(cancel);
        var state = await probe.FindUnfinishedAsync(timestamp, line, cancel);
        if (state == UnfinishedState.Continued || (state == UnfinishedState.Unchanged && !isFinal)) return false;
        await FlushAsync(cancel);
        await _inlet.ReleaseAsync(ending: true, cancel);
        return true;
    }

    /// <summary>Delivers a last line that has no newline, and all lines that stages hold. If the container was removed,
    /// it also reports the lines that may be lost.</summary>
    /// <param name="finished">When the container stopped, in Unix nanoseconds; 0 if that is unknown.</param>
    public async Task EndAsync(LogEnd end, CancellationToken cancel, long finished = 0)
    {
        var batch = CreateSmallBatch();
        for (; !Lines.Fill(batch, progress.Labels, ended: true); batch = new LogBatch()) await SendAsync(batch, cancel);
        if (finished > 0) Lines.Finish(finished);
        await SendAsync(batch, cancel, evenIfEmpty: finished > 0);
        await _inlet.ReleaseAsync(ending: true, cancel);
        if (end == LogEnd.Complete) context.Logs.Close(progress.Id);
        else if (end == LogEnd.Gone) await context.Logs.CloseGoneAsync(progress.Id, progress.Runs.IsReadToEnd, cancel);
    }

    /// <summary>At a stop or a fault, releases held lines if the pipeline accepts them.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _inlet.EndAsync(context.Host.Time);
        }
        catch (Exception refused) when (refused is OperationCanceledException or PositionLostException)
        {
            // The position stays before the held lines. They are read again, or reported as lost if the container is
            // gone by then.
            progress.Runs.NoteUnread();
        }
        finally
        {
            _inlet.Dispose();
            Lines.Dispose();
        }
    }

    /// <returns>How long the log has ended with this unfinished line.</returns>
    private TimeSpan NoteUnfinished(long timestamp, byte[] line)
    {
        var prefix = new UnfinishedLine(timestamp, line.Length);
        if (prefix != _unfinished) _unfinishedSince = context.Host.Time.GetTimestamp();
        _unfinished = prefix;
        return context.Host.Time.GetElapsedTime(_unfinishedSince);
    }

    private Task FlushAsync(CancellationToken cancel)
    {
        var batch = CreateSmallBatch();
        Lines.FlushUnfinished(batch, progress.Labels);
        return SendAsync(batch, cancel);
    }
}
