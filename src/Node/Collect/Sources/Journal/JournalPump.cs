using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Reads one <see cref="JournalSequence"/> (the files of journald, or of one remote host), and sends its lines
/// to the pipeline, one batch per read.</summary>
/// <param name="whole">The journal that the sequence is part of.</param>
/// <param name="journal">The files of the sequence. The pump owns them, unless they are the whole journal.</param>
internal sealed class JournalPump(
    JournalSetting setting, SourceKey source, JournalSequence sequence, IJournal whole, IJournal journal) : IDisposable
{
    /// <summary>The largest clock step, or clock difference between hosts, that is ignored: one minute, in
    /// microseconds.</summary>
    private const long SkewMax = TimeSpan.MicrosecondsPerMinute;

    /// <summary>After this many consecutive dropped entries, the position is stored even without lines. Rules may drop
    /// nearly all entries.</summary>
    private const int DroppedMax = 10_000;

    /// <summary>The initial capacity of a batch, in bytes and lines, if the previous batch was small. This saves
    /// memory, because each thread pools a buffer of each size that it uses.</summary>
    private const int QuietBytes = 8 * 1024, QuietLines = 32;

    /// <summary>If a send takes longer than this, the journal is refreshed before the next read, because journald may
    /// have written entries and removed their file meanwhile.</summary>
    private static readonly TimeSpan SendTimeMax = TimeSpan.FromSeconds(1);

    private readonly JournalLines _lines = new(journal, setting.Options.Matches);
    private readonly SkippedEntries _skipped = new(setting, whole, sequence.IsJournald);
    private readonly FanOut _inlet = setting.OpenInlet();
    private IJournal _journal = journal;
    private bool _isSending; // true during a send; stays set if the send fails
    private long _readAt;
    private bool _isQuiet = true;
    private long _saved;
    private long _start;

    public string Name => source.Key;

    public JournalSequence Sequence { get; private set; } = sequence;

    /// <summary>Whether stages hold lines back, or parts of a long line are waiting for the rest.</summary>
    public bool HoldsLines => _lines.HoldsParts || _inlet.HoldsLines;

    public TimestampBacklog Backlog { get; } = new(setting.Host.Time);

    /// <summary>Whether the pump reads through the handle of the whole journal, as it does if its sequence has been the
    /// only one since the journal was opened. libsystemd then tracks new and removed files itself.</summary>
    public bool ReadsWhole => _journal == whole;

    /// <summary>Whether the last entry read is more than a minute in the future. libsystemd may then skip the entries
    /// of the next boot.</summary>
    public bool IsAhead => Sequence.IsJournald && _lines.Place?.StoredAt > setting.Now + SkewMax;

    /// <summary>The time of the last entry read, in microseconds. Before the first entry, it is just before the start
    /// time.</summary>
    public long ReadTo => _lines.Place?.StoredAt ?? _start - 1;

    /// <summary>The timestamp of the entry that <see cref="TryPeek"/> has found, in microseconds.</summary>
    public long NextAt { get; private set; }

    /// <summary>The timestamp of the last entry that was sent, or null if none was.</summary>
    public DateTimeOffset? Position { get; private set; }

    /// <param name="start">The time to start at if there is no position, in microseconds.</param>
    public void Start(SourcePosition? position, long start)
    {
        if (position is not null
            && !(JournalPlace.TryParse(position.Context, out var place) && _lines.TryResume(place, position.Offset)))
        {
            setting.Metrics.CursorsLost.Increment();
            setting.Host.Events.Log.Write(LogSeverity.Warn, setting.Host.Id,
                "the stored position is not valid: entries up to max_age are read again",
                new LogField("position", position.Context));
        }

        _start = start;
        _skipped.FollowedSince = position is null ? setting.Now : 0;
        _lines.Start(start);
        Backlog.FindEndAsync = () => Task.FromResult(FindEnd());
    }

    /// <summary>Starts again at the earlier time <paramref name="start"/>, if no entry has been read yet and the clock
    /// was set back by more than a minute.</summary>
    public bool TryStartEarlier(long start)
    {
        if (_lines.Place is not null || start + SkewMax >= _start) return false;
        Start(position: null, start);
        return true;
    }

    /// <summary>Reopens the sequence with its current files, for example after a rotation, and continues at the same
    /// entry.</summary>
    /// <returns>False if the files have changed again since they were listed.</returns>
    public bool TryReopen(JournalSequence current)
    {
        if (!ReadsWhole && current.Files.SequenceEqual(Sequence.Files)) return true;
        if (whole.TryOpen(current) is not { } opened) return false;
        _lines.MoveTo(opened);
        if (!ReadsWhole) _journal.Dispose();
        _journal = opened;
        Sequence = current;
        _lines.Start(_start);
        return true;
    }

    /// <inheritdoc cref="JournalLines.Refresh"/>
    public void Refresh() => _lines.Refresh();

    /// <returns>False if all entries are read.</returns>
    public bool TryPeek()
    {
        _skipped.Review(_lines); // run a postponed check for skipped entries, even if idle
        var hasNext = _lines.TryPeek(out var nextAt);
        NextAt = nextAt;
        if (hasNext) Backlog.NoteSending(nextAt * 1000);
        else Backlog.NoteWaiting();
        return hasNext;
    }

    /// <summary>Reports that all files of the sequence are gone. If libsystemd tracked the files itself, it has closed
    /// them even if they had unread entries.</summary>
    public void ReportGone()
    {
        if (_lines.Place is { } place) setting.Losses.ReportGone(source, place, isDrained: !ReadsWhole);
    }

    public void Dispose()
    {
        Backlog.NoteWaiting();
        _inlet.Dispose();
        _lines.Dispose();
        if (!ReadsWhole) _journal.Dispose();
    }

    /// <param name="until">As in <see cref="JournalLines.Fill"/>.</param>
    /// <returns>True if the sequence was read to its end. False if it may have more entries, which is also assumed if
    /// the pipeline took <see cref="SendTimeMax"/> or longer to accept the batch.</returns>
    public async ValueTask<bool> ReadAsync(long until, CancellationToken cancel)
    {
        var (labels, asJson) = setting.Form();
        var isEnd = false;
        var sendTime = await SendAsync(
            batch => isEnd = setting.Hangs.Watch(() => _lines.Fill(batch, labels, asJson, until)), cancel);
        _readAt = setting.Host.Time.GetTimestamp();
        return isEnd && sendTime < SendTimeMax;
    }

    /// <summary>Sends the held lines that have timed out. Unless <paramref name="ending"/> is true, call it only when
    /// the sequence has no unread entry.</summary>
    /// <param name="ending">Whether to send all held lines, regardless of timeouts.</param>
    public async ValueTask ReleaseAsync(bool ending, CancellationToken cancel)
    {
        if (_lines.HoldsParts)
        {
            // Measure the timeout on the journal's clock: the last entry's time plus the time since it was read. The
            // writer's clock may differ from this host's.
            var now = _lines.LastTimestamp + (long)setting.Host.Time.GetElapsedTime(_readAt).TotalMicroseconds;
            await SendAsync(batch => _lines.ReleaseParts(batch, ending ? long.MaxValue : now), cancel);
            Backlog.NoteWaiting();
        }

        await _inlet.ReleaseAsync(ending, cancel);
    }

    /// <summary>Flushes the stages at a stop. Held parts of a long line are left for the next start to join, unless
    /// rereading them would duplicate other lines.</summary>
    public async ValueTask EndAsync()
    {
        using var timeout = new CancellationTokenSource(FanOut.EndTimeout, setting.Host.Time);
        if (_lines.ArePartsOvertaken && !_isSending) await ReleaseAsync(ending: true, timeout.Token);
        else await _inlet.ReleaseAsync(ending: true, timeout.Token);
    }

    /// <returns>How long the pipeline took to accept the batch.</returns>
    private async ValueTask<TimeSpan> SendAsync(Action<LogBatch> fill, CancellationToken cancel)
    {
        LogBatch? batch = _isQuiet ? new(QuietBytes, QuietLines) : new();
        try
        {
            fill(batch);
            _isQuiet = batch.BytesUsed <= QuietBytes;
            setting.Metrics.Add(_lines.TakeCounts());
            var first = batch.Count > 0 ? batch.Entries[0].Timestamp : _lines.LastTimestamp * 1000;
            if (_lines.TakeGap() is { } gap) setting.Losses.Report(source, gap, first);
            _skipped.Review(_lines);
            Backlog.NoteSending(first);
            var place = _lines.Place;
            if (batch.Count == 0 && (place?.Index ?? 0) - _saved < DroppedMax) return TimeSpan.Zero;
            _isSending = true;
            if (place is not null)
                batch.Checkpoint = setting.Positions.Begin(place.ToPosition(source) with { Offset = _lines.Offset });
            var filled = batch;
            batch = null;
            var sentAt = setting.Host.Time.GetTimestamp();
            await _inlet.SendAsync(filled, cancel);
            _isSending = false;
            _saved = place?.Index ?? 0;
            Position = DateTimeOffset.UnixEpoch.AddMicroseconds(_lines.LastTimestamp);
            return setting.Host.Time.GetElapsedTime(sentAt);
        }
        finally
        {
            batch?.Dispose();
        }
    }

    /// <summary>Finds the time of the last entry. Opens the files a second time, because the reader's handle is in
    /// use.</summary>
    private long FindEnd()
    {
        using var second = ReadsWhole ? setting.Open() : whole.TryOpen(Sequence);
        if (second is null || (ReadsWhole && second.ListSequences().Count > 1)) return 0;
        second.SeekTime(long.MaxValue);
        var end = second.Back(1) == 1 && second.TryTimestamp(out var microseconds) ? microseconds * 1000 : 0;
        setting.Losses.NoteEnd(source, end);
        return end;
    }
}
