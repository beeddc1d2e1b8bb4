using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Wakes a tail when one of its files has changed, or when its path may refer to another file.</summary>
internal sealed class TailWatch(FileTailSetting setting, string path) : IDisposable
{
    private readonly string _folder = Path.GetDirectoryName(path) ?? "/";
    private readonly WakeSignal _wake = new(setting.Time);
    private readonly ReadGap _gap = new(setting.Time);
    private IDisposable? _folderWatch;
    private IDisposable? _targetWatch;
    private IDisposable[] _linkWatches = [];
    private bool _hasLinkMoved;
    private readonly Backoff _polls = new(setting.Polling.MinPollFrequency, setting.Polling.MaxPollFrequency);
    private int _quietPolls = 1; // consecutive idle polls, including the next
    private long _checkedAt;
    private bool _hasRead;
    private bool _mayHaveChanged = true;

    /// <summary>Whether the path may refer to another file than at the last check.</summary>
    public bool MayHaveChanged
    {
        get => Volatile.Read(ref _mayHaveChanged);
        set => Volatile.Write(ref _mayHaveChanged, value);
    }

    public void Pulse() => _wake.Pulse();

    /// <summary>Called by inotify's thread.</summary>
    /// <returns>False if the tail was not woken, because it is too early for the next read.</returns>
    public bool OnChange(FileChange change)
    {
        if (change == FileChange.Name) MayHaveChanged = true;
        else if (_gap.IsEarly) return false;
        _wake.Pulse();
        return true;
    }

    /// <summary>Records a batch that was read. A short read delays the next one.</summary>
    public void NoteRead(int bytes)
    {
        _hasRead = true;
        _gap.Add(bytes);
    }

    /// <summary>Whether lines were read since the last call. Thread-safe.</summary>
    public bool TakeHasRead() => Interlocked.Exchange(ref _hasRead, false);

    /// <summary>Completes at the next change, or after the timeout.</summary>
    public ValueTask WaitAsync(TimeSpan limit)
    {
        _gap.End();
        return _wake.WaitAsync(limit);
    }

    /// <summary>How long a change can stay unnoticed.</summary>
    /// <param name="areFilesWatched">Whether inotify watches all open files.</param>
    public TimeSpan GetPeriod(bool areFilesWatched) =>
        _folderWatch is not null && areFilesWatched ? setting.Timings.Recheck : _polls.Delay(_quietPolls);

    /// <summary>Like <see cref="GetPeriod"/>, but also backs off the polling interval if inotify is not
    /// available.</summary>
    public TimeSpan GetNextPeriod(bool areFilesWatched)
    {
        var period = GetPeriod(areFilesWatched);
        if (_folderWatch is null || !areFilesWatched) _quietPolls++;
        return period;
    }

    public bool IsCheckDue(bool areFilesWatched) => MayHaveChanged || IsOver(GetPeriod(areFilesWatched));

    /// <summary>Must be called before checking which file is at the path.</summary>
    /// <returns>True if an event suggests that the path has changed, and false for a periodic check.</returns>
    public bool BeginCheck()
    {
        var mayHaveChanged = Interlocked.Exchange(ref _mayHaveChanged, false);
        var hasLinkMoved = Interlocked.Exchange(ref _hasLinkMoved, false);
        if (_folderWatch is null || hasLinkMoved || IsOver(setting.Timings.Recheck)) RenewFolderWatch();
        _checkedAt = setting.Time.GetTimestamp();
        return mayHaveChanged;
    }

    /// <summary>Watches the path's symlink target, because a rotation replaces the target without touching the
    /// link.</summary>
    /// <param name="target">Null if the path is not a link.</param>
    public void WatchTarget(string? target)
    {
        var before = _targetWatch;
        _targetWatch = target is null ? null : setting.Watches.TryWatch(
            Path.GetDirectoryName(target) ?? "/", Path.GetFileName(target), change => OnChange(change));
        before?.Dispose();
    }

    /// <summary>Resets the polling interval to its minimum. Called after lines were read.</summary>
    public void PollOften() => _quietPolls = 1;

    public void Dispose()
    {
        _folderWatch?.Dispose();
        _targetWatch?.Dispose();
        foreach (var watch in _linkWatches) watch.Dispose();
        _wake.Dispose();
    }

    private bool IsOver(TimeSpan period) => setting.Time.GetElapsedTime(_checkedAt) >= period;

    private void RenewFolderWatch()
    {
        // Watch the folder again, because it may have been replaced by another one with the same name.
        var before = _folderWatch;
        _folderWatch = setting.Watches.TryWatch(_folder, Path.GetFileName(path), change => OnChange(change), before);
        if (_folderWatch == before) return;
        before?.Dispose();
        if (_folderWatch is not null) WatchLinks();
    }

    /// <summary>Watches the links that lead to the folder, such as <c>current</c>. Otherwise, the log of a release that
    /// is rolled back between two checks would never be opened.</summary>
    private void WatchLinks()
    {
        var watches = new List<IDisposable>();
        for (var folder = new FileInfo(path).Directory; folder?.Parent is { } parent; folder = parent)
        {
            if (folder.LinkTarget is null) continue;
            var watch = setting.Watches.TryWatch(parent.FullName, folder.Name, OnLinkChange);
            if (watch is not null) watches.Add(watch);
        }

        foreach (var watch in _linkWatches) watch.Dispose();
        _linkWatches = [.. watches];
    }

    private void OnLinkChange(FileChange change)
    {
        Volatile.Write(ref _hasLinkMoved, true);
        OnChange(change);
    }
}
