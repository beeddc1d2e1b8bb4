using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Reads the generations of a path in their order, and hands their lines over.</summary>
internal sealed class GenerationReader(TailedPath path, TailWatch watch, Generations files, PathFollower follower)
{
    private readonly FileTailSetting _setting = path.Setting;
    private readonly LineReader _lines = new(
        path.Setting.Format, path.Counters, path.Setting.Time,
        path.Setting.Events.Memory.GetAccount(path.Setting.Component));

    /// <summary>Reads all there is, oldest first, and again from there when anything was found.</summary>
    /// <returns>True when there may be more at once. Of a file that is watched, a notice tells that.</returns>
    public async ValueTask<bool> ReadAllAsync(CancellationToken cancel)
    {
        try
        {
            return await (path.IsArchive && files.Count > 0 ? ReadInTurnAsync(cancel) : ReadEachAsync(cancel));
        }
        finally
        {
            _lines.ReleaseMemory();
        }
    }

    /// <summary>How long the file is left alone yet, as its component asks for compressed ones.</summary>
    public TimeSpan GetDelay(Generation file) => _setting.Decompression is { } compressed
        ? compressed.InitialDelay - _setting.Time.GetElapsedTime(file.OpenedAt)
        : TimeSpan.Zero;

    private async ValueTask<bool> ReadInTurnAsync(CancellationToken cancel)
    {
        var turn = _setting.ArchiveTurns.WaitAsync(cancel);
        try
        {
            if (!turn.IsCompletedSuccessfully) await follower.FollowUntilAsync(turn);
            return await ReadEachAsync(cancel);
        }
        finally
        {
            // After a fault the turn may be still to come.
            _ = turn.ContinueWith(_ => _setting.ArchiveTurns.Release(), CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
    }

    private async ValueTask<bool> ReadEachAsync(CancellationToken cancel)
    {
        foreach (var file in files.ToArray())
        {
            var count = files.Count;
            if (!await IsReadyAsync(file, cancel)) return false; // and nothing younger before it
            if (files.Count != count || await ReadAsync(file, cancel)) return true;
            if (files.Count != count) return true;
        }

        return false;
    }

    /// <summary>Before the first read of a run: waits until what was sent before is durable, and goes on
    /// there.</summary>
    private async ValueTask<bool> IsReadyAsync(Generation file, CancellationToken cancel)
    {
        if (GetDelay(file) > TimeSpan.Zero) return false;
        if (file.Phase != ReadPhase.Resuming) return true;
        var resuming = _setting.Positions.ResumeAsync(file.Key, cancel).AsTask();
        if (!resuming.IsCompleted) await follower.FollowUntilAsync(resuming);
        var position = await resuming;
        if (!file.TryResume(position)) follower.Truncate(file, ReadPart.Of(position) ?? file.Read);
        return true;
    }

    /// <returns>True when lines were read and no notice comes of more, or when files were found that go before
    /// it.</returns>
    private async ValueTask<bool> ReadAsync(Generation file, CancellationToken cancel)
    {
        for (var progressed = false; !file.IsGone;)
        {
            file.Refresh(_setting.Time.GetTimestamp());
            var content = file.File.Content;
            if (content.IsResting) return progressed;
            // The last line of a damaged archive is cut, however long it has waited.
            var flush = content.IsComplete
                || (_setting.FlushAfter is { } quiet && path.IsOver(quiet, file.ChangedAt))
                || (file.IsReplaced && !path.IsArchive && path.IsOver(_setting.Timings.PartialQuiet, file.ChangedAt));
            var from = file.Cursor.Offset;
            switch (_lines.Read(file.Cursor, path.Labels, flush, out var batch))
            {
                case ReadOutcome.NeedsMemory:
                    var count = files.Count;
                    await follower.FollowUntilAsync(_lines.ReserveAsync(cancel));
                    if (files.Count != count) return true;
                    break;
                case ReadOutcome.Truncated when file.IsBegun:
                    follower.Truncate(file, file.Read);
                    return true;
                case ReadOutcome.Truncated:
                    file.Rewind();
                    break;
                case ReadOutcome.Lines when file.HasHeir:
                    batch!.Dispose();
                    await file.LeaveHeirAsync(cancel);
                    return true;
                case ReadOutcome.Lines:
                    if (file.Phase == ReadPhase.Found && !await TryBeginAsync(file, batch!, cancel))
                    {
                        batch!.Dispose();
                        file.Rewind();
                        return true;
                    }

                    await SendAsync(file, from, batch!, cancel);
                    progressed = true;
                    // late lines of the older files go first
                    if (files.Count > 1 && files.Newest == file) return true;
                    if (path.IsRestartAsked) return true;
                    if (watch.MayHaveChanged) follower.Follow();
                    else if (files.Count == 1 && file.File.IsWatched && file.Cursor.Available == 0 && !path.IsArchive)
                        return false;
                    break;
                default:
                    if (content.IsComplete && !flush) break; // its end was just found: now the last line
                    content.Rest();
                    // Nothing now: what it held since the last survey may be in copies.
                    if (file.Phase == ReadPhase.Found && !file.IsSurveyed) return !follower.Survey() || progressed;
                    return progressed;
            }
        }

        return false;
    }

    /// <summary>Looks once more for files that go before a file whose first lines were just read.</summary>
    /// <remarks>Now, not before the read: a file that was copied and emptied in between would be missed. A copy that is
    /// made from here on has these lines.</remarks>
    /// <returns>False: there are some, or may be; the lines have to wait.</returns>
    private async ValueTask<bool> TryBeginAsync(Generation file, LogBatch first, CancellationToken cancel)
    {
        file.File.Refresh();
        if (!file.IsSurveyed)
        {
            var before = files.ToArray();
            if (!follower.Survey() || !files.ToArray().SequenceEqual(before) || file.IsGone) return false;
        }

        // What stages keep of the file just before may go on in this one; not so where lines between them are gone.
        var older = files.ToArray().TakeWhile(one => one != file).Where(one => one.IsBegun).ToList();
        var last = older is [.., { IsGone: false, HasHeir: false, HoldsEarlierLines: false }] ? older[^1] : null;
        foreach (var one in older)
            if (one != last) await one.ReleaseAsync(cancel);
        if (last is { Inlet.HoldsLines: true } && !path.IsArchive) file.Continue(last, first);
        else if (last is not null) await last.ReleaseAsync(cancel);
        file.BeginReading();
        return true;
    }

    /// <summary>Hands the lines over. While what follows is full, or the spool is, rotations go on to be
    /// noticed.</summary>
    private async ValueTask SendAsync(Generation file, long from, LogBatch batch, CancellationToken cancel)
    {
        path.Counters.Lines.Add(batch.Count);
        watch.NoteRead(batch.BytesUsed);
        Checkpoint checkpoint;
        try
        {
            batch.Checkpoint = checkpoint = file.CreateCheckpoint();
        }
        catch (PositionLostException)
        {
            batch.Dispose();
            throw;
        }

        var sending = file.Inlet.SendAsync(batch, cancel);
        if (sending.IsCompleted) await sending;
        else await follower.FollowUntilAsync(sending.AsTask(), file, from);
        file.NoteSent(checkpoint);
    }
}
