using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

internal enum SurveyOutcome : byte
{
    /// <summary>All files of the path are open and in order.</summary>
    Complete,

    /// <summary>Files kept being renamed during the search of the folder. Repeat the search at once.</summary>
    Overtaken,

    /// <summary>A listing or an open failed. The search is repeated at the next check of the path.</summary>
    Failed,
}

/// <summary>Detects rotations and truncations of a path, and opens the resulting files.</summary>
internal sealed class PathFollower(
    TailedPath path, TailWatch watch, Generations files, PathFolder folder, StartPoint start, PathRecorder recorder,
    LongerCopies copies, CopiedOriginal original, MatchedCopy matched)
{
    /// <summary>If a file was written to within this many nanoseconds before its truncation, it counts as busy, and an
    /// unread line may have been lost.</summary>
    private const long BusyWithin = UnixNanoseconds.PerSecond;

    private readonly PathSurvey _survey = new(path, files, folder, start, copies, matched);
    private bool _isSurveyed;
    private bool _hasExisted;
    private long? _missingSince;

    /// <summary>Checks the path, and opens its file if that is a new one.</summary>
    public void Follow()
    {
        var mayHaveChanged = watch.BeginCheck();
        if (!path.FileSystem.TryStat(path.Name, out var now, out var error))
        {
            var isGone = error is LibC.ErrorNotFound or LibC.ErrorNotDirectory;
            // Search for rotated files even though the path is missing. After an inotify event, a file may have been
            // created and rotated away again.
            if (isGone && (mayHaveChanged || files.Current is not null || !_isSurveyed || path.HasObstacle)) Survey();
            _missingSince ??= path.Setting.Time.GetTimestamp();
            var isRoutine = path.Setting.Targets.AreMatched
                || (_hasExisted && !path.IsOver(path.Setting.Timings.MissingPatience, _missingSince.Value));
            path.Report(isGone && isRoutine ? null : FileErrors.ToFault(error));
            return;
        }

        (_hasExisted, _missingSince) = (true, null);
        if (files.Newest is { IsGone: false } newest && newest.Identity == now.Identity)
        {
            newest.Restore();
            path.Report(null);
            if (path.HasObstacle) Survey();
        }
        else if (now.Kind != FileKind.Regular || path.IsRetiring)
        {
            files.ReplaceCurrent();
            path.Report(now.Kind switch
            {
                FileKind.Directory => FileErrors.ToFault(LibC.ErrorIsDirectory),
                FileKind.Other => FileFaults.NotRegular.Create(),
                _ => null,
            });
        }
        else Survey();
    }

    /// <summary>Keeps checking for rotations, and opens each new file, until the task completes.</summary>
    /// <param name="sending">The generation whose batch is waiting for the pipeline, or null if there is none.</param>
    /// <param name="from">The offset at which that batch starts.</param>
    public async ValueTask FollowUntilAsync(Task done, Generation? sending = null, long from = 0)
    {
        _ = done.ContinueWith(_ => watch.Pulse(), CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        try
        {
            while (!done.IsCompleted)
            {
                // Measure before checking the backlog, so that the status never shows unread bytes that are not yet
                // tracked.
                var size = files.Newest?.File.Size;
                var unread = files.MeasureUnread(sending, from, isWaiting: true);
                CheckWaiting();
                ShowState(size, sending, from);
                path.ShowUnread(unread);
                path.Perishable.Update(files, sending);
                var period = watch.GetPeriod(files.AreWatched);
                if (!recorder.TryNoteBacklog() && period > PathRecorder.BacklogAfter)
                    period = PathRecorder.BacklogAfter;
                await watch.WaitAsync(period);
                if (watch.IsCheckDue(files.AreWatched)) Follow();
                ReopenIfAsked();
                FollowCopies();
            }
        }
        catch (IOException failed)
        {
            path.ReportReadError(FileErrors.ToFault(failed));
            throw;
        }
        finally
        {
            await done; // Wait for the task even after an error, or the next run would send the same lines again.
        }
    }

    /// <summary>Opens the file at the path, and all files that were rotated from it since the newest generation
    /// began.</summary>
    public SurveyOutcome Survey()
    {
        for (var attempts = 0; attempts < PathFolder.AttemptsMax; attempts++)
        {
            if (_survey.TryTake(isFirst: !_isSurveyed, out var emptied) is { } survey)
            {
                Apply(survey);
                return SurveyOutcome.Complete;
            }

            if (folder.Failure is not null || (emptied is not null && !TryTruncate(emptied, emptied.Read))) break;
        }

        foreach (var file in files) file.ForgetSurvey();
        path.ReportObstacle(folder.Failure);
        if (path.HasObstacle) return SurveyOutcome.Failed;
        watch.MayHaveChanged = true;
        return SurveyOutcome.Overtaken;
    }

    /// <summary>Handles a truncated file. The old generation continues in a copy if there is one, and the file's new
    /// content becomes a new generation.</summary>
    /// <returns>False if the search for the copy has failed and must be repeated later.</returns>
    public bool TryTruncate(Generation file, in ReadPart read)
    {
        // Handle older truncated generations first, because this file's copy may have overwritten one of their files.
        while (_survey.FindEmptied() is { } older && files.IsBefore(older, file))
            if (!TryTruncate(older, older.Read)) return false;
        var emptied = file.File;
        var isShredded = emptied.IsShredded(path.Setting.Format);
        folder.BeginSearch();
        if (folder.TryMoveToCopy(file, read))
        {
            path.Counters.CopiesFound.Increment();
            file.NoteRead(isAtEnd: !file.Cursor.HasMore());
            if (file.File.IsCompressed) file.File.Renew(); // Free an archive's decompression buffers until it is read.
            file.Refresh(path.Setting.Time.GetTimestamp());
            // Store the position, unless it would pass lines that have not been sent yet.
            if (!file.HoldsLines && file.Phase != ReadPhase.Resuming) file.Keep();
        }
        else if (folder.Failure is { } failure)
        {
            path.ReportObstacle(failure);
            return false;
        }
        else
        {
            if (!path.IsArchive) ReviewTruncation(file, read);
            file.Lose(read);
        }

        emptied.Renew();
        var next = files.Create(emptied);
        next.NoteRewritten();
        next.BeganShredded = isShredded;
        // Ignore the new content of a rotated file that was shredded or is an archive, because nothing appends to
        // those. If an archive has new lines, the next search of the folder finds it.
        if (file.IsReplaced && (isShredded || emptied.IsCompressed) && !path.IsArchive) next.Discard();
        var mayBeCut = file.IsGone && !(file.IsReplaced && files.HasOpenOriginalOf(emptied));
        if (!(mayBeCut && start.TryGoOnCut(next, read)) && !file.IsReplaced) path.Counters.Truncations.Increment();
        files.AddNext(next, file);
        return true;
    }

    /// <summary>Moves the read position in the newest file as an operator requested. This starts a new generation, as
    /// if the file had been truncated and rewritten.</summary>
    public void RestartIfAsked()
    {
        if (!path.IsRestartAsked) return;
        if (path.IsArchive) Survey(); // a finished archive is closed, so reopen it
        var where = path.TakeRestart();
        if (files.Newest is not { IsGone: false } before) return;
        var (file, read) = (before.File, before.Cursor.Offset);
        before.Lose(before.Read);
        file.Renew();
        var next = files.Create(file);
        if (where == FileRestart.AtEnd) start.SetAtEnd(next);
        next.BeginReading();
        files.AddNext(next, before);
        path.Warn("an operator changed the read position", new LogField("from", read),
            new LogField("to", next.Cursor.Offset));
    }

    /// <summary>Checks whether a deleted file has more lines, either in the file itself or in a longer copy that
    /// arrives late, as from rsync. Also checks again whether the file at the path is a copy of another target, if that
    /// is still undecided.</summary>
    public void FollowCopies()
    {
        original.Review();
        if (copies.TryBeginPoll() || matched.IsWaiting) Survey();
    }

    /// <summary>Opens a rotated file again that was written to after it had been closed.</summary>
    public void ReopenIfAsked()
    {
        if (path.TakeReopen() is { IsSettled: false } closed) Reopen(closed);
    }

    // Kept apart from ReopenIfAsked, because this method allocates a closure on entry and is rarely needed.
    private void Reopen(ClosedFile closed)
    {
        var read = closed.Read;
        folder.BeginSearch();
        var file = Find();
        if (file.Path is null && folder.TryFindOldFolder(read)) file = Find();
        if (file.Path is null) closed.NoteMiss();
        else if (files.IsOpen(file.Facts.Identity) || path.Setting.Targets.Contains(file.Path)) closed.Settle();
        else if (folder.TryOpen(file, out _) is not { } opened) closed.NoteMiss();
        else
        {
            if (read.IsIn(opened)) files.Reopen(opened, read, closed.Sequence);
            else opened.Dispose(); // the file was overwritten, as by the next copy
            closed.Settle();
        }

        Sibling Find() => folder.List(NameScope.Related, read.Place.Identity).Find(one => read.IsFrom(one.Facts));
    }

    /// <param name="sending">As in <see cref="FollowUntilAsync"/>.</param>
    /// <param name="size">The current size of the newest file. If null, its last known size is shown.</param>
    public void ShowState(long? size = null, Generation? sending = null, long from = 0)
    {
        var newest = files.Newest;
        if (newest is null && path.IsArchive && files.Finished.Last is { } read)
        {
            path.ShowFinished(read);
            return;
        }

        size ??= newest?.File.Facts.Size;
        path.Show(newest?.File, size ?? 0, newest is not null && newest == sending ? from : newest?.Cursor.Offset ?? 0,
            files.Count - 1);
    }

    /// <summary>Records the unread content of the open files while backpressure keeps the tail from reading them, so
    /// that a truncation in that time counts as a loss.</summary>
    private void CheckWaiting()
    {
        folder.BeginSearch();
        foreach (var file in files)
        {
            if (file.IsBegun) file.CheckBacklog();
            if (file.IsBegun || file.IsGone || file.File.IsCompressed) continue;
            // Take the new checksum before checking the old one, so that a truncation between the two is not missed.
            var seen = Sighting.TryTake(file.File);
            if (seen == file.Seen) continue;
            _survey.ReviewUnbegun(file);
            if (seen is not null && folder.Failure is null && !file.File.IsShredded(path.Setting.Format)
                && seen.IsIn(file.File)) file.Seen = seen;
        }
    }

    /// <summary>Reports a possible loss after a truncation for which no usable copy was found.</summary>
    private void ReviewTruncation(Generation file, in ReadPart read)
    {
        var evidence = new LossEvidence(FileFate.Truncated, folder.FindRest(folder.Explain(folder.List(), read)))
        {
            // After a restart of the tail's loop, lines that were read but are not durable count as unread too.
            HadUnread = file.HasBacklog || (file.Phase == ReadPhase.Resuming
                && file.Cursor.Offset > path.Setting.Positions.Find(file.Key)?.Offset),
            HasGrown = file.File.Growth.HasSeenBytesAfter(read),
            // A file that lost its end while Weir was down counts as busy, because a power failure loses only lines
            // that were written just before it.
            WasBusy = file.Cursor.IsCut || Math.Abs(file.File.Facts.Modified - read.Place.Modified) < BusyWithin,
        };
        path.Review(evidence, read);
    }

    private void Apply(SurveyResult survey)
    {
        path.ReportObstacle(null);
        // Report a doubtful rotated file only in the first search after a start, when it may hold lines from the
        // downtime. Later, such a file belongs to another log, or is still being written.
        if (!_isSurveyed && survey.Doubt is { } doubt) path.ReportDoubt(doubt);
        if (survey.Named != default) path.Report(survey.Error == 0 ? null : FileErrors.ToFault(survey.Error));
        var current = files.Arrange(survey.Found, survey.Named);
        if (current is { Sequence: 0 }) start.Set(current);
        files.EnlistAll(startedMax: copies.CompleteUntil);
        _isSurveyed = true;
    }
}
