using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Why a pass over the generations of a path has ended.</summary>
internal enum PassOutcome : byte
{
    /// <summary>Everything is read. The tail sleeps until a file changes.</summary>
    CaughtUp,

    /// <summary>Lines were sent, and there may be more. The next pass starts at once.</summary>
    Progressed,

    /// <summary>Generations were added, or one has to be read again. The next pass starts at once.</summary>
    Rearranged,

    /// <summary>A file cannot be read yet, and younger ones must wait for it. The tail tries again later.</summary>
    Blocked,
}

/// <summary>Reads the rotated and current files of a path (its generations), oldest first, and sends their lines to the
/// pipeline.</summary>
internal sealed class GenerationReader(
    TailedPath path, TailWatch watch, Generations files, PathFollower follower, LastLine lastLine)
{
    private readonly FileTailSetting _setting = path.Setting;
    private readonly LineReader _lines = new(
        path.Setting.Format, path.Counters, path.Setting.Time,
        path.Setting.Events.Memory.GetAccount(path.Setting.Component));

    /// <summary>Reads the available lines of all generations, oldest first. The outcome says whether another pass is
    /// needed.</summary>
    public async ValueTask<PassOutcome> ReadAllAsync(CancellationToken cancel)
    {
        try
        {
            var readsArchive = path.IsArchive ? files.Count > 0 : files.HasUnreadArchive;
            if (readsArchive) return await ReadInTurnAsync(cancel);
            return await ReadEachAsync(hasTurn: false, cancel);
        }
        finally
        {
            _lines.ReleaseMemory();
        }
    }

    /// <summary>Returns the rest of <c>initial_delay</c> for a compressed file. Zero or less means that it can be
    /// read.</summary>
    public TimeSpan GetDelay(Generation file) => _setting.Decompression is { } compressed
        ? compressed.InitialDelay - _setting.Time.GetElapsedTime(file.OpenedAt)
        : TimeSpan.Zero;

    private async ValueTask<PassOutcome> ReadInTurnAsync(CancellationToken cancel)
    {
        var turn = _setting.ArchiveTurns.WaitAsync(cancel);
        try
        {
            if (!turn.IsCompletedSuccessfully) await follower.FollowUntilAsync(turn);
            return await ReadEachAsync(hasTurn: true, cancel);
        }
        finally
        {
            // Release the semaphore in a continuation, because after a fault the wait for it may still be pending.
            _ = turn.ContinueWith(_ => _setting.ArchiveTurns.Release(), CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
    }

    private async ValueTask<PassOutcome> ReadEachAsync(bool hasTurn, CancellationToken cancel)
    {
        var count = files.Count;
        foreach (var file in files.ToArray())
        {
            if (GetDelay(file) > TimeSpan.Zero) return PassOutcome.Blocked;
            // A busy plain file must not hold the archive semaphore, which other paths need.
            if (hasTurn && !path.IsArchive && !files.HasUnreadArchive) return PassOutcome.Progressed;
            if (file.Phase == ReadPhase.Resuming)
            {
                var interrupted = await ResumeAsync(file, cancel);
                if (interrupted is not null) return interrupted.Value;
            }

            // The tail keeps handling rotations whenever it waits, so the list of files may have changed.
            if (files.Count != count) return PassOutcome.Rearranged;
            var outcome = await ReadAsync(file, cancel);
            if (outcome != PassOutcome.CaughtUp) return outcome;
            if (files.Count != count) return PassOutcome.Rearranged;
        }

        return PassOutcome.CaughtUp;
    }

    /// <summary>Before the first read of a run, waits until the lines sent earlier are durable, and resumes after
    /// them.</summary>
    /// <returns>Null if the file can be read now.</returns>
    private async ValueTask<PassOutcome?> ResumeAsync(Generation file, CancellationToken cancel)
    {
        var resuming = _setting.Positions.ResumeAsync(file.Key, cancel).AsTask();
        if (!resuming.IsCompleted) await follower.FollowUntilAsync(resuming);
        var position = await resuming;
        var isResumed = file.TryResume(position);
        if (isResumed) return null;
        var outcome = HandleTruncation(file, ReadPart.Of(position) ?? file.Read);
        if (outcome == PassOutcome.Blocked) file.PostponeResume();
        return outcome;
    }

    private async ValueTask<PassOutcome> ReadAsync(Generation file, CancellationToken cancel)
    {
        var atEnd = PassOutcome.CaughtUp;
        while (!file.IsGone)
        {
            // Do not report a slow read of a compressed file as a hang, because a seek in a large one can take minutes.
            path.Hangs.SetAccessing(!file.File.IsCompressed);
            file.Refresh(_setting.Time.GetTimestamp());
            var content = file.File.Content;
            var from = file.Cursor.Offset;
            var count = files.Count;
            if (content.IsResting) return atEnd;
            var mayBeShredded = !file.IsBegun && (file.IsReplaced || file.BeganShredded);
            var isShredded = mayBeShredded && file.File.IsShredded(_setting.Format);
            if (isShredded)
            {
                path.Hangs.SetAccessing(false);
                file.NoteRead(isAtEnd: true);
                // Search for older files, because the lines of the shredded file may be in a compressed copy.
                return SurveyBefore(file) ?? atEnd;
            }

            var flush = lastLine.IsDue(file);
            var read = _lines.Read(file.Cursor, path.Labels, flush, out var batch);
            path.Hangs.SetAccessing(false);
            switch (read)
            {
                case ReadOutcome.NeedsMemory:
                    await follower.FollowUntilAsync(_lines.ReserveAsync(cancel));
                    if (files.Count != count) return PassOutcome.Rearranged;
                    break;
                case ReadOutcome.Truncated when file.IsBegun:
                    return HandleTruncation(file, file.Read);
                case ReadOutcome.Truncated:
                    file.Rewind();
                    break;
                case ReadOutcome.Lines:
                    var outcome = await ForwardAsync(file, from, batch!, cancel);
                    if (outcome is not null) return outcome.Value;
                    atEnd = PassOutcome.Progressed;
                    break;
                default:
                    // The end was just found, so read again to flush the last line.
                    if (content.IsComplete && !flush) break;
                    // Store a skipped line feed as read, or a stop would record it as unread data.
                    if (file.Cursor.Offset > from && file.IsBegun && !file.HoldsLines) file.Keep();
                    content.Rest();
                    file.NoteRead(isAtEnd: true);
                    // If nothing was read from this file yet, search for older files. It may have been written to,
                    // copied and truncated since the last search.
                    return file.Phase == ReadPhase.Found ? SurveyBefore(file) ?? atEnd : atEnd;
            }
        }

        return PassOutcome.CaughtUp;
    }

    private PassOutcome HandleTruncation(Generation file, in ReadPart read)
    {
        var isHandled = follower.TryTruncate(file, read);
        return isHandled ? PassOutcome.Rearranged : PassOutcome.Blocked;
    }

    /// <summary>Sends a batch, unless other lines have to go first.</summary>
    /// <returns>Null if reading should continue in this file.</returns>
    private async ValueTask<PassOutcome?> ForwardAsync(
        Generation file, long from, LogBatch batch, CancellationToken cancel)
    {
        file.NoteRead(isAtEnd: file.Cursor.Available == 0);
        if (file.HasHeir)
        {
            batch.Dispose();
            await file.LeaveHeirAsync(cancel);
            return PassOutcome.Rearranged;
        }

        if (file.Phase == ReadPhase.Found)
        {
            // Search for older files after reading the first batch, and not before. If copytruncate ran between the
            // search and the read, the lines in its copy would be missed.
            file.File.Refresh();
            var outcome = SurveyBefore(file);
            if (outcome is not null)
            {
                batch.Dispose();
                file.Rewind();
                if (file.File.IsCompressed) file.File.Renew();
                return outcome;
            }

            await BeginAsync(file, batch, cancel);
        }

        await SendAsync(file, from, batch, cancel);
        // Start a new pass after each batch of the newest file, so that lines appended to older files are sent first.
        var hasOlderFiles = files.Count > 1 && files.Newest == file;
        if (hasOlderFiles || path.IsRestartAsked) return PassOutcome.Progressed;
        if (watch.MayHaveChanged)
        {
            follower.Follow();
            return null;
        }

        // If the only open file is uncompressed and watched, inotify reports its further lines, so no extra read is
        // needed to confirm its end.
        var isOnlyWatchedFile = files.Count == 1 && file.File.IsWatched && !file.File.IsCompressed;
        if (isOnlyWatchedFile && file.IsAtEnd && file.Cursor.Available == 0) return PassOutcome.CaughtUp;
        return null;
    }

    /// <summary>Searches the folder for rotated files that must be read before <paramref name="file"/>, which is still
    /// unread. The search is skipped if the file has not changed since the last one.</summary>
    /// <returns>Null if nothing has to be read first.</returns>
    private PassOutcome? SurveyBefore(Generation file)
    {
        if (file.IsSurveyed) return null;
        var before = files.ToArray();
        var survey = follower.Survey();
        return survey switch
        {
            SurveyOutcome.Failed => PassOutcome.Blocked,
            SurveyOutcome.Complete when !file.IsGone && files.ToArray().SequenceEqual(before) => null,
            _ => PassOutcome.Rearranged,
        };
    }

    private async ValueTask BeginAsync(Generation file, LogBatch first, CancellationToken cancel)
    {
        // A line that stages hold from the previous file may continue in this one, unless lines between the two are
        // lost.
        var older = files.ToArray().TakeWhile(other => other != file).Where(other => other.IsBegun).ToList();
        var last = older is [.., { IsGone: false, HasHeir: false, HoldsEarlierLines: false }] ? older[^1] : null;
        foreach (var other in older)
        {
            if (other != last) await other.ReleaseAsync(cancel);
        }

        if (last is { Inlet.HoldsLines: true } && !path.IsArchive) file.Continue(last, first);
        else if (last is not null) await last.ReleaseAsync(cancel);
        file.BeginReading();
    }

    /// <summary>Sends a batch to the pipeline. Under backpressure, keeps checking for rotations while it
    /// waits.</summary>
    private async ValueTask SendAsync(Generation file, long from, LogBatch batch, CancellationToken cancel)
    {
        path.Counters.Lines.Add(batch.Count);
        watch.NoteRead(batch.BytesUsed);
        Checkpoint checkpoint;
        try
        {
            path.ShowUnread(files.MeasureUnread(file, from));
            path.Perishable.Update(files, file);
            checkpoint = file.CreateCheckpoint();
            checkpoint.ReadUrgency = path.Perishable.ReadUrgency;
            batch.Checkpoint = checkpoint;
            checkpoint.HasOldLines = from < file.InitialSize || file.File.IsCompressed;
        }
        catch (Exception failed) when (failed is PositionLostException or IOException)
        {
            batch.Dispose();
            throw;
        }

        var bytes = file.Cursor.Offset - from;
        var sending = file.Inlet.SendAsync(batch, cancel);
        if (sending.IsCompleted) await sending;
        else await follower.FollowUntilAsync(sending.AsTask(), file, from);
        file.NoteSent(checkpoint);
        path.NotePassed(bytes);
    }
}
