using Weir.Node.Platform.Linux;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Wakes a tail when a file has changed, or when the path may name another one.</summary>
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
    private int _quietPolls = 1; // in a row, and the next one
    private long _checkedAt;
    private bool _hasRead;
    private bool _mayHaveChanged = true;

    /// <summary>The path may name another file than at the last check.</summary>
    public bool MayHaveChanged
    {
        get => Volatile.Read(ref _mayHaveChanged);
        set => Volatile.Write(ref _mayHaveChanged, value);
    }

    public void Pulse() => _wake.Pulse();

    /// <summary>Called by inotify's thread.</summary>
    /// <returns>False: it is too early to read more.</returns>
    public bool OnChange(FileChange change)
    {
        if (change == FileChange.Name) MayHaveChanged = true;
        else if (_gap.IsEarly) return false;
        _wake.Pulse();
        return true;
    }

    /// <summary>Lines were read.</summary>
    public void NoteRead(int bytes)
    {
        _hasRead = true;
        _gap.Add(bytes);
    }

    /// <summary>Whether lines were read since the last call. Any thread.</summary>
    public bool TakeHasRead() => Interlocked.Exchange(ref _hasRead, false);

    /// <summary>Completes at the next change, or when the time is over.</summary>
    public ValueTask WaitAsync(TimeSpan limit)
    {
        _gap.End();
        return _wake.WaitAsync(limit);
    }

    /// <summary>How long a change can stay unnoticed.</summary>
    /// <param name="areFilesWatched">By inotify, all that are open.</param>
    public TimeSpan GetPeriod(bool areFilesWatched) =>
        _folderWatch is not null && areFilesWatched ? setting.Timings.Recheck : _polls.Delay(_quietPolls);

    /// <summary>The same; where inotify does not help, the next period is longer.</summary>
    public TimeSpan GetNextPeriod(bool areFilesWatched)
    {
        var period = GetPeriod(areFilesWatched);
        if (_folderWatch is null || !areFilesWatched) _quietPolls++;
        return period;
    }

    public bool IsCheckDue(bool areFilesWatched) => MayHaveChanged || IsOver(GetPeriod(areFilesWatched));

    /// <summary>Call this before looking at what the path names.</summary>
    /// <returns>True when it may have changed; false when only the time has come.</returns>
    public bool BeginCheck()
    {
        var mayHaveChanged = Interlocked.Exchange(ref _mayHaveChanged, false);
        var hasLinkMoved = Interlocked.Exchange(ref _hasLinkMoved, false);
        if (_folderWatch is null || hasLinkMoved || IsOver(setting.Timings.Recheck)) RenewFolderWatch();
        _checkedAt = setting.Time.GetTimestamp();
        return mayHaveChanged;
    }

    /// <summary>Watches the name that the path links to: a new file appears there, and the link stays.</summary>
    /// <param name="target">Null: the path is no link.</param>
    public void WatchTarget(string? target)
    {
        var before = _targetWatch;
        _targetWatch = target is null ? null : setting.Watches.TryWatch(
            Path.GetDirectoryName(target) ?? "/", Path.GetFileName(target), change => OnChange(change));
        before?.Dispose();
    }

    /// <summary>Something was read: begins with the shortest period again.</summary>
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
        // The folder may be another one by now.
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
