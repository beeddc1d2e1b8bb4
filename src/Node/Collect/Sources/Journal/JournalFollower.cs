using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Follows one open journal. It runs a <see cref="JournalPump"/> for each <see cref="JournalSequence"/> (the
/// files of journald, or of one remote host), and reads the oldest entries first.</summary>
internal sealed class JournalFollower(
    JournalSetting setting, IJournal journal, JournalPositions positions, Action<IReadOnlyList<Fault>> report)
    : IDisposable
{
    /// <summary>How far a sequence may get ahead of the unread entries of another, in microseconds. Hosts may share a
    /// stream, in which Loki rejects lines that are an hour behind the newest.</summary>
    private const long LeadMax = 5 * TimeSpan.MicrosecondsPerMinute;

    /// <summary>How often stages are asked to release held lines that have timed out.</summary>
    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often the journal is checked if there is no change notification.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time = setting.Host.Time;
    private readonly List<JournalPump> _gone = []; // pumps that are finishing deleted files
    private readonly DeniedEntries _denied = new(setting, journal);
    private volatile JournalPump[] _pumps = [];
    private IReadOnlyList<JournalSequence>? _arranged;
    private bool _isLoaded;
    private bool _isAhead;
    private bool _hasGainedAccess;
    private Fault? _access;
    private long _releasedAt;

    /// <summary>The running pumps. Thread-safe.</summary>
    public IReadOnlyList<JournalPump> Pumps => _denied.Pump is { } late ? [late, .. _pumps] : _pumps;

    /// <summary>Runs until cancelled, or until the journal has to be opened again.</summary>
    /// <exception cref="JournalException">The journal can no longer be read.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await FollowAsync(cancel);
            foreach (var pump in _pumps) await pump.ReleaseAsync(ending: true, cancel);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            foreach (var pump in _pumps) await pump.EndAsync();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var pump in _pumps) pump.Dispose();
    }

    private async Task FollowAsync(CancellationToken cancel)
    {
        ReportHealth();
        for (var checkedAt = _time.GetTimestamp(); ;)
        {
            cancel.ThrowIfCancellationRequested();
            if (!await TryArrangeAsync(cancel) || !await TryReadAllAsync(cancel))
            {
                if (_hasGainedAccess) return;
                if (_pumps is [{ ReadsWhole: true } only]) only.Refresh();
                else journal.Refresh();
                continue;
            }

            if (journal.IsOutdated) return;
            if (_isAhead != Array.Exists(_pumps, pump => pump.IsAhead)) ReportHealth();
            var start = positions.Start;
            if (Array.Exists(_pumps, pump => pump.TryStartEarlier(start))) continue;
            foreach (var pump in _pumps)
            {
                pump.Backlog.NoteContact();
                pump.Backlog.NoteWaiting();
            }

            await ReleaseAsync(_pumps, cancel);
            var holdsLines = Array.Exists(_pumps, pump => pump.HoldsLines);
            await journal.WaitAsync(holdsLines ? ReleaseInterval : LookInterval, cancel);
            if (_time.GetElapsedTime(checkedAt) < LookInterval) continue;
            checkedAt = _time.GetTimestamp();
            ReportHealth();
        }
    }

    /// <summary>Reads up to one batch from each sequence that has unread entries, the oldest first.</summary>
    /// <returns>False if a sequence may have more entries, or the pump of a deleted sequence has not been closed
    /// yet.</returns>
    private async ValueTask<bool> TryReadAllAsync(CancellationToken cancel)
    {
        var due = setting.Hangs.Watch(() => Array.FindAll(_pumps, pump => pump.TryPeek()));
        while (_gone.Find(pump => !due.Contains(pump)) is { } drained) await RetireAsync(drained, cancel);
        // Periodically flush the lines that stages hold for idle sequences, so that a busy host does not delay a quiet
        // one.
        if (_time.GetElapsedTime(_releasedAt) >= ReleaseInterval) await ReleaseAsync(_pumps.Except(due), cancel);
        Array.Sort(due, (a, b) => a.NextAt.CompareTo(b.NextAt));
        for (var i = 0; i < due.Length; i++)
        {
            var until = i + 1 < due.Length ? due[i + 1].NextAt + LeadMax : long.MaxValue;
            if (!await due[i].ReadAsync(until, cancel)) return false;
        }

        return _gone.Count == 0;
    }

    private async ValueTask ReleaseAsync(IEnumerable<JournalPump> caughtUp, CancellationToken cancel)
    {
        _releasedAt = _time.GetTimestamp();
        foreach (var pump in caughtUp)
            if (pump.HoldsLines) await pump.ReleaseAsync(ending: false, cancel);
    }

    /// <summary>Starts a pump for each new sequence of the journal, and switches each running pump to the files that
    /// its sequence has now.</summary>
    /// <returns>False if files were rotated or have become readable meanwhile.</returns>
    private async ValueTask<bool> TryArrangeAsync(CancellationToken cancel)
    {
        var sequences = setting.Hangs.Watch(journal.ListSequences);
        // Keep the current readers if nothing changed, or if the folder is empty, as an unmounted volume would be.
        if (sequences == _arranged || sequences.Count == 0) return true;
        if (!_isLoaded)
        {
            if (!await positions.TryLoadAsync(journal, sequences, cancel)) return false;
            if (_access is null) positions.ReviewMissing(sequences);
            _isLoaded = true;
        }

        var isAlone = sequences.Count == 1;
        var unmatched = _pumps.ToDictionary(pump => pump.Sequence.Name);
        foreach (var sequence in sequences)
        {
            var isOpen = unmatched.Remove(sequence.Name, out var pump)
                ? await TryContinueAsync(pump, sequence, isAlone, cancel)
                : await TryAddAsync(sequence, readsWhole: isAlone && _pumps.Length == 0, cancel);
            if (!isOpen) return false;
        }

        _gone.Clear();
        _gone.AddRange(unmatched.Values);
        if (_gone.Find(pump => pump.ReadsWhole) is { } replaced) await RetireAsync(replaced, cancel);
        _arranged = sequences;
        return true;
    }

    private async Task<bool> TryContinueAsync(
        JournalPump pump, JournalSequence sequence, bool isAlone, CancellationToken cancel)
    {
        _hasGainedAccess = !await _denied.TryContinueAsync(positions.GetKey(sequence), sequence, pump.ReadTo, cancel);
        if (_hasGainedAccess) return false;
        return (isAlone && pump.ReadsWhole) || setting.Hangs.Watch(() => pump.TryReopen(sequence));
    }

    private async Task<bool> TryAddAsync(JournalSequence sequence, bool readsWhole, CancellationToken cancel)
    {
        var key = positions.GetKey(sequence);
        var position = await positions.ResumeAsync(key, cancel);
        var start = positions.Start;
        var cursor = JournalPlace.TryParse(position?.Context ?? "", out var place) ? place.StoredAt : start - 1;
        if (!await _denied.TryCatchUpAsync(key, sequence, cursor, cancel)) return false;
        var files = readsWhole ? journal : setting.Hangs.Watch(() => journal.TryOpen(sequence));
        if (files is null) return false;
        var pump = new JournalPump(setting, key, sequence, journal, files);
        _pumps = [.. _pumps, pump];
        pump.Start(position, start);
        return true;
    }

    private async Task RetireAsync(JournalPump pump, CancellationToken cancel)
    {
        await pump.ReleaseAsync(ending: true, cancel);
        pump.ReportGone();
        _gone.Remove(pump);
        _pumps = Array.FindAll(_pumps, other => other != pump);
        pump.Dispose();
    }

    /// <exception cref="JournalException">The journal can no longer be read.</exception>
    private void ReportHealth()
    {
        _isAhead = Array.Exists(_pumps, pump => pump.IsAhead);
        _access = setting.Hangs.Watch(journal.CheckAccess);
        Fault?[] faults = [_access, _isAhead ? JournalFaults.ClockAhead.Create() : null];
        report([.. faults.OfType<Fault>()]);
    }
}
