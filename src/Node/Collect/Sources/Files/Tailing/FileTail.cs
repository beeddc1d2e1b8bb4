using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Tails one path. After a rotation, finishes the old file first.</summary>
/// <remarks>Runs one loop, which sleeps until an inotify event or the next poll. <see cref="PathFollower"/> detects
/// rotations and opens files. <see cref="GenerationReader"/> reads them and sends the lines. <see cref="Generations"/>
/// closes a file when all its lines are durable.</remarks>
internal sealed class FileTail : IAsyncDisposable
{
    private readonly FileTailSetting _setting;
    private readonly TailedPath _path;
    private readonly TailWatch _watch;
    private readonly Generations _files;
    private readonly PathFolder _folder;
    private readonly PathRecord? _stored;
    private readonly PathRecorder _recorder;
    private readonly CopiedOriginal _original;
    private readonly LongerCopies _copies;
    private readonly MatchedCopy _matched;
    private readonly PathFollower _follower;
    private readonly LastLine _lastLine;
    private readonly GenerationReader _reader;
    private readonly FileHints _hints;
    private readonly CancellationTokenSource _stop = new();
    private readonly ReadOrder _order;
    private Task _run = Task.CompletedTask;
    private FileRecovery? _recovery; // set while recovery from the stored positions must be retried
    private volatile bool _isExcluded;

    /// <param name="slot">Distinguishes several tails of one path that have different labels. Usually 0.</param>
    public FileTail(FileTailSetting setting, string path, int slot, LabelSet labels, StartAt startAt)
    {
        _setting = setting;
        _path = new TailedPath(setting, path, slot, labels);
        _watch = new TailWatch(setting, path);
        _files = new Generations(_path, _watch);
        _stored = PathRecord.Parse(setting.Positions.Find(_path.RecordKey));
        _folder = new PathFolder(_path, _watch, _files) { OldFolder = _stored?.OldFolder };
        _recorder = new PathRecorder(_path, _files, _folder, _stored);
        _original = new CopiedOriginal(_path, _files);
        _copies = new LongerCopies(_path, _watch, _files, _folder, _original);
        _matched = new MatchedCopy(_path, _folder);
        var start = new StartPoint(_path, _files, _folder, _matched, startAt);
        _follower = new PathFollower(_path, _watch, _files, _folder, start, _recorder, _copies, _original, _matched);
        _lastLine = new LastLine(_path);
        _reader = new GenerationReader(_path, _watch, _files, _follower, _lastLine);
        _order = new ReadOrder(setting.Time, _watch.Pulse);
        _hints = new FileHints(_path, _files, _lastLine);
    }

    /// <summary>The tail's state for the admin API.</summary>
    public FileTailState State => _path.State;

    public string Path => _path.Name;

    /// <summary>The tail's problem, or its hint if it has no problem.</summary>
    public Fault? Fault
    {
        get
        {
            var fault = _path.Problem ?? _path.Hint;
            return fault is null ? null : fault with { Subject = Path };
        }
    }

    /// <summary>A file at this path has been read, in this run or before.</summary>
    public bool HasHistory => _files.HasHistory;

    /// <inheritdoc cref="TailedPath.Unread"/>
    public UnreadData? Unread => _path.Unread;

    /// <inheritdoc cref="TailedPath.ReadAt"/>
    public long ReadAt => _path.ReadAt;

    /// <summary>The faults that arise or end as time passes.</summary>
    public IReadOnlyList<Fault> FindTimedFaults()
    {
        var faults = _path.Hangs.FindFaults(Path);
        var deleted = _path.DeletedBytes;
        if (deleted > 0) faults = [.. faults, FileFaults.DeletedUnread.Create(Path).With("bytes", deleted)];
        var excluded = _path.ExclusionFault;
        if (excluded is not null) faults = [.. faults, excluded];
        var skip = _path.SkipNote;
        return skip is null ? faults : [.. faults, skip];
    }

    /// <summary>Whether the loop has ended, as it does after <see cref="Retire"/>.</summary>
    public bool IsDone => _run.IsCompleted;

    public LabelSet Labels
    {
        get => _path.Labels;
        set => _path.Labels = value;
    }

    /// <summary>Finds and opens the files to which the path's stored positions belong.</summary>
    /// <remarks>Call it once, before <see cref="Start"/>. The descriptors stay open across restarts of the loop, so
    /// later rotations are handled normally.</remarks>
    public void Recover(IReadOnlyList<SourcePosition> positions)
    {
        var recovery = new FileRecovery(_path, _files, _folder, positions, _stored);
        var isRecovered = recovery.TryRun();
        if (!isRecovered) _recovery = recovery;
    }

    /// <summary>Makes this tail read only after an earlier file of its stream. Call it before either starts.</summary>
    public void Follow(FileTail earlier) => _order.Follow(earlier._order);

    public void Start()
    {
        _setting.Metrics.FilesActive.Increment();
        _run = _setting.Supervisor.CreateChild(_path.Name, "file", $"{_setting.Component} {_path.Name}")
            .RunAsync(RunOnceAsync, RestartPolicy.Forever, _stop.Token);
    }

    /// <summary>Called when the path is no longer a target. The tail finishes its open files, and then ends.</summary>
    /// <param name="isExcluded">The tail ends once it has caught up. While it waited for late lines in a rotated file,
    /// it would also send the new lines of the excluded path.</param>
    public void Retire(bool isExcluded = false)
    {
        _isExcluded = isExcluded;
        SetRetiring(true);
    }

    /// <summary>Called when the path is still a target, or has become one again. Cancels
    /// <see cref="Retire"/>.</summary>
    public void Revive() => SetRetiring(false);

    /// <summary>Asks the tail to reread the file, or to skip to its end. Takes effect before the next read.</summary>
    public void Restart(FileRestart where)
    {
        _path.AskRestart(where);
        _watch.Pulse();
    }

    /// <summary>Looks for a file of this path that was written to after it had been closed.</summary>
    public void Reopen(ClosedFile file)
    {
        _path.AskReopen(file);
        _watch.Pulse();
    }

    /// <summary>Whether <see cref="Cancel"/> would lose no lines of a deleted file.</summary>
    public bool MayStop => IsDone || _path.Perishable.IsFinished;

    /// <summary>Lets the rest of a deleted file use the spool's reserve, as the tail is about to be stopped.</summary>
    public void BeginStop()
    {
        if (_path.Perishable.BeginStop(isBehind: Unread is not null)) _watch.Pulse();
    }

    public void Cancel() => _stop.Cancel();

    /// <summary>Stops the tail immediately. The next start resumes at the stored position.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _run;
        }
        catch (OperationCanceledException)
        {
            // This method requested the cancellation.
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // A read that fails during the stop is not retried. The next start continues at the stored position.
        }

        try
        {
            if (_recovery is null) _recorder.Save();
        }
        catch (Exception failed) when (failed is IOException or PositionLostException)
        {
            // The previously saved record remains.
        }

        _files.Dispose();
        _original.Dispose();
        _watch.Dispose();
        _stop.Dispose();
        _setting.Metrics.FilesActive.Add(-1);
    }

    private void SetRetiring(bool retiring)
    {
        var isRoutine = !retiring && !_path.IsRetiring;
        _path.IsRetiring = retiring;
        // The component calls this after each scan, which wakes all idle tails at once instead of each on its own
        // timer. A tail that has read since the last scan needs no wakeup, unless it is retiring or being revived.
        var hasRead = _watch.TakeHasRead();
        if (!hasRead || !isRoutine) _watch.Pulse();
    }

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        await using var stopping = cancel.Register(_watch.Pulse);
        try
        {
            await FollowAsync(cancel);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            _path.ReportReadError(failed is IOException error ? FileErrors.ToFault(error) : FileFaults.Denied.Create());
            throw;
        }
        finally
        {
            _path.Hangs.SetAccessing(false);
            _order.Finish();
        }
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        // After it has found the files that were rotated while Weir was stopped, the tail repeats these steps:
        // 1. Apply rotations, so that the list of open files matches the path.
        // 2. Read the files, oldest first. After any progress, go back to step 1.
        // 3. Once caught up, release held lines, and close the files that are finished.
        // 4. End if the path is no longer a target, or else sleep until the file changes.
        var isRecovered = await FinishRecoveryAsync(cancel);
        if (!isRecovered)
        {
            await EndAsync(cancel);
            return;
        }

        _recorder.Update();
        _watch.MayHaveChanged = true; // a fault may have interrupted a search for rotated files
        foreach (var file in _files) file.BeginRun(_setting.OpenInlet());
        await AwaitTurnAsync(cancel);
        var isLastPass = false;
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            UpdateFiles();
            var outcome = await _reader.ReadAllAsync(cancel);
            _recorder.UpdatePoints();
            _follower.ShowState();
            if (outcome is PassOutcome.Progressed or PassOutcome.Rearranged)
            {
                _watch.PollOften();
                continue;
            }

            // The tail has caught up or is blocked. Show no unread bytes in either case: a blocked tail is only waiting
            // for initial_delay, or has already reported its problem.
            _path.ShowUnread(0);
            _path.Perishable.Update(_files, sending: null);
            if (_files.Count > 0) _path.NotePassed(0);
            foreach (var file in _files)
            {
                // The rest of a held line may be in a file that cannot be read yet.
                var mayRelease = file.Inlet.HoldsLines && outcome == PassOutcome.CaughtUp && !_path.HasObstacle;
                if (mayRelease) await file.Inlet.ReleaseAsync(KubeletLog.HasNextRun(_path.Name), cancel);
            }

            _order.Finish();
            _hints.Update();
            await _files.CloseFinishedAsync(cancel);
            _recorder.NoteCaughtUp();
            var mayEnd = _path.IsRetiring && (_isExcluded || !_files.HasReplaced);
            if (mayEnd && isLastPass)
            {
                await EndAsync(cancel);
                return;
            }

            // Check the path once more before ending. A glob scan can notice that the file was deleted before the tail
            // does. Unless the tail sees the deletion too, its position would count as that of a lost file.
            isLastPass = mayEnd;
            if (isLastPass) _watch.MayHaveChanged = true;
            else await _watch.WaitAsync(GetWait());
        }
    }

    /// <summary>Waits for the earlier files of the stream. The tail keeps opening its own files meanwhile, so that a
    /// rotation loses none.</summary>
    private async ValueTask AwaitTurnAsync(CancellationToken cancel)
    {
        while (_order.IsWaiting)
        {
            cancel.ThrowIfCancellationRequested();
            UpdateFiles();
            await _watch.WaitAsync(ReadOrder.CheckEvery);
        }
    }

    /// <summary>Before a pass, applies rotations, requests to restart or reopen, and new copies.</summary>
    private void UpdateFiles()
    {
        if (_watch.IsCheckDue(_files.AreWatched))
        {
            _path.Hangs.SetAccessing(true);
            _follower.Follow();
            _path.Hangs.SetAccessing(false);
        }

        _follower.RestartIfAsked();
        _follower.ReopenIfAsked();
        _follower.FollowCopies();
    }

    /// <returns>False if the path stops being a target first.</returns>
    private async ValueTask<bool> FinishRecoveryAsync(CancellationToken cancel)
    {
        while (_recovery is not null)
        {
            cancel.ThrowIfCancellationRequested();
            if (_path.IsRetiring)
            {
                _recovery.Abandon();
                _path.ReportObstacle(null);
                return false;
            }

            _watch.BeginCheck();
            var isRecovered = _recovery.TryRun();
            if (isRecovered) _recovery = null;
            else await _watch.WaitAsync(_watch.GetNextPeriod(areFilesWatched: true));
        }

        return true;
    }

    private async ValueTask EndAsync(CancellationToken cancel)
    {
        foreach (var file in _files) await file.Inlet.ReleaseAsync(ending: true, cancel);
        _files.Dispose();
        _recorder.Forget();
        _setting.Metrics.Forget(_path.Name);
    }

    /// <summary>Returns the time until the next check of the path, release of held lines, or end of a quiet
    /// period.</summary>
    private TimeSpan GetWait()
    {
        var wait = _watch.GetNextPeriod(_files.AreWatched);
        if (_copies.PollDelay is { } poll) wait = Shorter(wait, poll > TimeSpan.Zero ? poll : TimeSpan.Zero);
        if (_matched.IsWaiting) wait = Shorter(wait, _setting.Timings.PartialQuiet);
        foreach (var file in _files)
        {
            if (file.Inlet.HoldsLines) wait = Shorter(wait, _setting.Timings.Release);
            if (_setting.FlushAfter is { } quiet && !file.IsGone && file.Cursor.Available > 0)
                wait = Shorter(wait, quiet);
            var untilDue = _lastLine.FindDelay(file);
            if (untilDue > TimeSpan.Zero && file.Cursor.Available > 0) wait = Shorter(wait, untilDue.Value);
            var awaitsQuiet = file.IsReplaced || (_path.IsArchive && !file.IsDamageCounted);
            if (awaitsQuiet) wait = Shorter(wait, _setting.Timings.PartialQuiet);
            var delay = _reader.GetDelay(file);
            if (delay > TimeSpan.Zero) wait = Shorter(wait, delay);
        }

        return wait;

        static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;
    }
}
