using System.Buffers;
using System.Text.Unicode;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Entries that were removed before they were read.</summary>
/// <param name="Count">The number of entries, or null if it is unknown.</param>
internal sealed record JournalGap(string Cursor, long? Count);

/// <summary>Converts journal entries to lines, and tracks the read position.</summary>
/// <remarks>It never waits or sends, which <see cref="JournalPump"/> does. Not thread-safe.</remarks>
/// <param name="matches">The <c>matches</c> argument that filters the entries.</param>
internal sealed class JournalLines(IJournal journal, string matches) : IDisposable
{
    /// <summary>Longer lines are split. This is Loki's default <c>max_line_size</c>.</summary>
    public const int LineBytesMax = 256 * 1024;

    /// <summary>Longer fields are truncated. journald splits a service's output at 48 KiB, so only programs that use
    /// its native protocol can store more.</summary>
    public const int FieldBytesMax = 1024 * 1024;

    /// <summary>A batch is full at this size, which leaves room for a typical further line.</summary>
    private const int BatchBytesMax = LogBatch.ArenaDefault - 16 * 1024;

    /// <summary>Maximum number of journal entries read for one batch. Dropped entries count too, so that the reader
    /// checks for a stop regularly even if rules drop everything.</summary>
    private const int BatchEntriesMax = 16 * 1024;

    /// <summary>Maximum number of entries to step back when searching for the first entry with the same
    /// timestamp.</summary>
    private const int InstantEntriesMax = 10_000;

    private readonly PartMarks _marks = new();
    private readonly PartialLines _partials = new();
    private JournalJson _json = new();
    private EntryCounts _counts;
    private JournalGap? _gap;
    private JournalPlace? _awaited;
    // The boot to read after the currently selected boots, and the time to start at.
    private (string[] Boots, long From)? _lastBoot;
    private int _back;
    private bool _isCurrent = true;
    private bool _isPeeked; // the journal is at an entry that is not read yet
    private JournalPlace? _place;
    private long _index;
    private long _lastRaw;
    private long _lastGiven;
    private long _lastLineIndex;

    /// <summary>The position at which the next run must resume, or null if nothing has been read.</summary>
    public JournalPlace? Place
    {
        get
        {
            if (!_isCurrent && journal.TryCursor(out var cursor))
                _place = new JournalPlace(_index, _lastGiven, cursor, matches);
            _isCurrent = true;
            return _place;
        }
    }

    /// <summary>The baseline for detecting skipped entries. Every entry read since this one has been counted, so the
    /// count can be compared with the increase of the journal's sequence numbers. The baseline is reset after a seek
    /// that steps back, or that has already reported a gap.</summary>
    public JournalPlace? Origin { get; private set; }

    /// <summary>When the last entry that was read was stored, in microseconds since the Unix epoch.</summary>
    public long LastTimestamp => _lastRaw / 1000;

    /// <summary>Whether parts of a long line are waiting for the rest.</summary>
    public bool HoldsParts => !_partials.IsEmpty;

    /// <summary>The offset to store in the position: the number of entries read, or less while parts of a long line are
    /// held.</summary>
    public long Offset => Math.Min(_index, _partials.Resume);

    /// <summary>Whether other lines were completed after the oldest held part of a long line was read. A restart at
    /// <see cref="Offset"/> would then read those lines again, and duplicate them.</summary>
    public bool ArePartsOvertaken => _lastLineIndex > _partials.Resume;

    /// <summary>Resumes after a stored position.</summary>
    /// <param name="offset">The position's offset. It is less than the index if stages were holding lines.</param>
    /// <returns>False if the cursor is invalid. Nothing is changed then.</returns>
    public bool TryResume(JournalPlace place, long offset)
    {
        if (!journal.TrySeek(place.Cursor)) return false;
        _back = (int)Math.Clamp(place.Index - offset, 0, int.MaxValue);
        (_awaited, _place) = (place, place);
        (_index, _lastGiven) = (place.Index, place.Given);
        return true;
    }

    /// <summary>Seeks to where reading starts, in the right order of boots.</summary>
    /// <param name="from">Applies unless a position was resumed; in microseconds since the Unix epoch.</param>
    public void Start(long from)
    {
        _lastBoot = null;
        _isPeeked = false;
        if (BootOrder.Find(journal.ListBoots(), _place) is { } order)
        {
            journal.SelectBoots(order.IsLastBegun ? order.Last : order.First);
            if (!order.IsLastBegun) _lastBoot = (order.Last, _place is null ? from : 0);
        }

        if (_place is null || !journal.TrySeek(_place.Cursor)) journal.SeekTime(from);
    }

    /// <summary>Continues in another handle on the same entries. Call <see cref="Start"/> next.</summary>
    public void MoveTo(IJournal next)
    {
        var place = Place;
        journal = next;
        if (place is not null && _awaited is null) TryResume(place, _index);
    }

    /// <summary>Finds the next entry without reading it.</summary>
    /// <param name="microseconds">The entry's timestamp, or 0 if the entry is damaged.</param>
    public bool TryPeek(out long microseconds)
    {
        _place = Place; // save the cursor of the current entry before moving on
        _isPeeked = _isPeeked || TryNext();
        if (!_isPeeked || !journal.TryTimestamp(out microseconds)) microseconds = 0;
        return _isPeeked;
    }

    /// <summary>Adds lines to the batch.</summary>
    /// <param name="until">An entry after this time ends the batch, unless it is the first. In microseconds.</param>
    /// <returns>True at the end of the journal, and false if there may be more entries.</returns>
    public bool Fill(LogBatch batch, JournalLabels labels, bool asJson, long until = long.MaxValue)
    {
        for (var entries = 0; entries < BatchEntriesMax && batch.BytesUsed < BatchBytesMax; entries++)
        {
            if (!_isPeeked && !TryNext()) return true;
            _isPeeked = false;
            if (until < long.MaxValue && entries > 0 && TryLeaveIfAfter(until)) return false;
            _isCurrent = false;
            Take(batch, labels, asJson);
            if (Origin is null && journal.TryCursor(out var cursor)) Origin = new(_index, 0, cursor, matches);
        }

        return false;
    }

    /// <summary>Adds the held parts to the batch, without waiting for the rest of their lines.</summary>
    /// <param name="now">Only the lines that are overdue at this time are released. In microseconds.</param>
    public void ReleaseParts(LogBatch batch, long now = long.MaxValue)
    {
        while (_partials.FindOverdue(now) is { } line) AddJoined(batch, line);
    }

    /// <summary>Refreshes the journal for a reader that lags, and so never waits. Otherwise the reader would keep
    /// removed files open, wasting their disk space, and would miss the entries of new files.</summary>
    public void Refresh()
    {
        var place = journal.TryCursor(out _) ? Place : null;
        journal.Refresh();
        // If the refresh removed the current file, seek to the saved cursor, as after a restart. The next entry's
        // sequence number then shows how many entries were lost.
        if (place is not null && !journal.TryCursor(out _)) TryResume(place, place.Index);
    }

    /// <summary>Returns the counts, and resets them.</summary>
    public EntryCounts TakeCounts()
    {
        var counts = _counts;
        _counts = default;
        return counts;
    }

    /// <returns>The gap that was found when reading resumed, or null. Each gap is returned only once.</returns>
    public JournalGap? TakeGap()
    {
        var gap = _gap;
        _gap = null;
        return gap;
    }

    public void Dispose() => _json.Dispose();

    /// <summary>If the current entry is later than <paramref name="until"/>, steps back to the last entry read and
    /// returns true. Stepping back is cheaper than saving the cursor of every entry.</summary>
    private bool TryLeaveIfAfter(long until) =>
        !_isCurrent && journal.TryTimestamp(out var microseconds) && microseconds > until && journal.Back(1) == 1;

    private bool TryNext()
    {
        if (journal.TryNext() && (_awaited is null || Arrive())) return true;
        if (_lastBoot is not var (boots, from)) return false;
        (_place, _lastBoot) = (Place, null); // save the cursor before seeking
        journal.SelectBoots(boots);
        journal.SeekTime(from);
        return TryNext();
    }

    /// <summary>Handles the first entry after a seek: detects a gap, or moves past the entry that was already
    /// read.</summary>
    private bool Arrive()
    {
        var awaited = _awaited!;
        _awaited = null;
        if (!journal.IsAt(awaited.Cursor))
        {
            if (awaited.Matches == matches && journal.TryCursor(out var found))
                _gap = new JournalGap(awaited.Cursor, JournalPlace.EntriesBetween(awaited.Cursor, found));
            Origin = _gap is { Count: null } ? awaited : null;
            return true;
        }

        Origin = _back == 0 ? Origin ?? awaited : null;
        if (_back > 0) return StepBack(awaited.Cursor);
        _lastRaw = journal.TryTimestamp(out var microseconds) ? microseconds * 1000 : 0;
        return journal.TryNext();
    }

    /// <summary>Steps back to reread the entries before the cursor whose lines stages were holding.</summary>
    private bool StepBack(string awaited)
    {
        var moved = journal.Back(_back);
        _index -= moved;
        if (moved == _back)
        {
            ReplayInstant();
            return journal.TryNext();
        }

        // The journal could not step back far enough, because old entries were removed. Report any held entries that
        // are gone as a gap, and continue at the oldest entry.
        var missing = _back - moved - 1;
        if (missing > 0) _gap = new JournalGap(awaited, missing);
        _index--;
        _lastGiven = 0;
        return true;
    }

    /// <summary>Restores the state of <see cref="Unique"/> by counting earlier entries with the same time, so that
    /// reread lines get the same timestamps as before.</summary>
    private void ReplayInstant()
    {
        (_lastRaw, _lastGiven) = (0, 0);
        if (!journal.TryTimestamp(out var instant)) return;
        var (steps, same) = (0, 0);
        while (steps < InstantEntriesMax && journal.Back(1) == 1)
        {
            steps++;
            if (!journal.TryTimestamp(out var earlier) || earlier != instant) break;
            same++;
        }

        for (; steps > 0; steps--) journal.TryNext();
        (_lastRaw, _lastGiven) = (instant * 1000, instant * 1000 + same);
    }

    private void Take(LogBatch batch, JournalLabels labels, bool asJson)
    {
        _index++;
        if (!journal.TryTimestamp(out var microseconds))
        {
            _counts.Damaged++;
            return;
        }

        // Assign a unique timestamp even to entries that are dropped, so that later entries get the same timestamps in
        // every run.
        var timestamp = Unique(microseconds * 1000);
        if (HoldsParts) ReleaseParts(batch, microseconds);
        var (start, length) = Read(batch, labels, asJson);
        if (length >= 0 && _marks.IsOfContainer && (_marks.IsPartial || HoldsParts)
            && TryJoin(batch, labels, asJson, timestamp, start, length)) return;
        if (asJson) (start, length) = journal.IsDamaged ? (0, -1) : _json.Append(batch);
        if (journal.IsDamaged && length < 0) _counts.Damaged++;
        else if (length < 0) _counts.WithoutMessage++;
        else AddLine(batch, timestamp, labels.Resolve(), start, length, _index - 1);
    }

    /// <returns>False if the entry is a whole line.</returns>
    private bool TryJoin(LogBatch batch, JournalLabels labels, bool asJson, long timestamp, int start, int length)
    {
        var (streamKey, lineKey) = (_marks.CreateStreamKey(), _marks.CreateLineKey());
        var line = _partials.Find(streamKey);
        var bytesMax = asJson ? JournalJson.MessageBytesMax : FieldBytesMax;
        if (line is not null && (line.LineKey != lineKey || line.Message.WrittenCount + length > bytesMax))
        {
            AddJoined(batch, line);
            line = null;
        }

        if (line is null)
        {
            if (!_marks.IsPartial) return false;
            line = new JournalLineParts(streamKey, lineKey, _index - 1, timestamp, labels.Resolve());
            _partials.Add(line);
        }

        line.Message.Write(batch.Bytes.Slice(start, length));
        line.LastAt = LastTimestamp;
        if (asJson) (line.Json, _json) = (_json, line.Json ?? new JournalJson());
        if (!_marks.IsPartial) AddJoined(batch, line);
        return true;
    }

    private void AddJoined(LogBatch batch, JournalLineParts line)
    {
        _partials.Remove(line);
        using var json = line.Json;
        var message = line.Message.WrittenSpan;
        json?.Add([.. "MESSAGE="u8, .. message], "MESSAGE".Length, ref _counts);
        var (start, length) = json?.Append(batch) ?? (batch.Append(message), message.Length);
        AddLine(batch, line.Timestamp, line.Labels, start, length, line.Resume);
    }

    /// <returns>The message's range in the batch's buffer. The length is negative if the entry has no
    /// message.</returns>
    private (int Start, int Length) Read(LogBatch batch, JournalLabels labels, bool asJson)
    {
        var (start, length) = (0, -1);
        labels.Begin();
        _marks.Begin();
        if (asJson) _json.Begin();
        while (journal.TryField(out var field))
        {
            var name = field.IndexOf((byte)'=');
            if (name <= 0) continue;
            labels.Add(field, name);
            _marks.Add(field[..name], field[(name + 1)..]);
            if (asJson) _json.Add(field, name, ref _counts);
            if (name == 7 && field.StartsWith("MESSAGE"u8))
            {
                if (!asJson && field.Length >= FieldBytesMax) _counts.Cut++;
                length = field.Length - name - 1;
                start = batch.Append(field[(name + 1)..]);
            }
        }

        return (start, length);
    }

    /// <param name="set">Null if a rule drops the line.</param>
    private void AddLine(LogBatch batch, long timestamp, LabelSet? set, int start, int length, long resume)
    {
        if (set is null || set.Count == 0)
        {
            if (set is null) _counts.Unwanted++;
            else _counts.WithoutLabels++;
            return;
        }

        _lastLineIndex = _index;
        if (!Utf8.IsValid(batch.Bytes.Slice(start, length))) (start, length) = Clean(batch, start, length);
        if (length > LineBytesMax) _counts.Split++;
        for (; ; timestamp = ++_lastGiven)
        {
            var part = LineCut.At(batch.Bytes.Slice(start, length), LineBytesMax);
            batch.Add(timestamp, set, start, part, resume);
            _counts.Lines++;
            start += part;
            length -= part;
            if (length == 0) return;
        }
    }

    private (int Start, int Length) Clean(LogBatch batch, int start, int length)
    {
        var room = batch.Reserve(length * 3).Span;
        _counts.InvalidBytes += FieldText.Clean(batch.Bytes.Slice(start, length), room, out var cleaned);
        return (batch.Advance(cleaned), cleaned);
    }

    /// <summary>Returns a unique timestamp. Loki deduplicates equal lines with equal timestamps, so a repeated time is
    /// advanced by a nanosecond.</summary>
    private long Unique(long timestamp)
    {
        var follows = timestamp >= _lastRaw && timestamp <= _lastGiven;
        _lastRaw = timestamp;
        return _lastGiven = follows ? _lastGiven + 1 : timestamp;
    }
}
