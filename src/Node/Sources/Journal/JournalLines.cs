using System.Buffers;
using System.Text.Unicode;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources.Journal;

/// <summary>Entries that were removed before they were read.</summary>
/// <param name="Count">Null: nobody knows how many.</param>
internal sealed record JournalGap(string Cursor, long? Count);

/// <summary>Makes lines of the entries of a journal, and knows where reading stands.</summary>
/// <remarks>Decides only; <see cref="JournalPump"/> waits and sends. Not for use from two threads at once.</remarks>
/// <param name="matches">What selects the journal's entries.</param>
internal sealed class JournalLines(IJournal journal, string matches) : IDisposable
{
    /// <summary>Longest line delivered whole: what Loki takes by default (max_line_size).</summary>
    public const int LineBytesMax = 256 * 1024;

    /// <summary>Longest message; the rest is cut. journald itself ends a service's line at 48 KiB; only programs that
    /// speak to it directly can store more.</summary>
    public const int FieldBytesMax = 1024 * 1024;

    /// <summary>Arena bytes at which a batch is full: the usual next line still fits.</summary>
    private const int BatchBytesMax = LogBatch.ArenaDefault - 16 * 1024;

    /// <summary>Entries a batch: those that are dropped count, so that a stop is seen in time.</summary>
    private const int BatchEntriesMax = 16 * 1024;

    /// <summary>Entries of one instant that are gone back over to find the first of them.</summary>
    private const int InstantEntriesMax = 10_000;

    private readonly PartMarks _marks = new();
    private readonly PartialLines _partials = new();
    private JournalJson _json = new();
    private EntryCounts _counts;
    private JournalGap? _gap;
    private JournalPlace? _awaited;
    private (string[] Boots, long From)? _lastBoot; // follows when the selected boots are read
    private int _back;
    private bool _isCurrent = true;
    private bool _isPeeked; // the journal is at an entry that is not read yet
    private JournalPlace? _place;
    private long _index;
    private long _lastRaw;
    private long _lastGiven;
    private long _lastLineIndex;

    /// <summary>Where the next run has to go on; null: nothing was read.</summary>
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

    /// <summary>From this entry on, every entry that the journal returned was counted in the index. It begins anew
    /// after a seek that steps back, or that has counted a gap itself.</summary>
    public JournalPlace? Origin { get; private set; }

    /// <summary>When the last entry that was read was stored, in microseconds since the Unix epoch.</summary>
    public long LastTimestamp => _lastRaw / 1000;

    /// <summary>Parts of a line wait for the rest.</summary>
    public bool HoldsParts => !_partials.IsEmpty;

    /// <summary>The offset of the position: the index, or less while parts are held.</summary>
    public long Offset => Math.Min(_index, _partials.Resume);

    /// <summary>A restart at <see cref="Offset"/> would repeat lines that were completed after a held part.</summary>
    public bool ArePartsOvertaken => _lastLineIndex > _partials.Resume;

    /// <summary>Goes on behind what was read.</summary>
    /// <param name="offset">Of the position: less than the index where stages held lines back.</param>
    /// <returns>False: the cursor is none, and nothing changed.</returns>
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
    /// <param name="microseconds">Its timestamp; 0 if it is damaged.</param>
    public bool TryPeek(out long microseconds)
    {
        _place = Place; // the cursor cannot be had after a move
        _isPeeked = _isPeeked || TryNext();
        if (!_isPeeked || !journal.TryTimestamp(out microseconds)) microseconds = 0;
        return _isPeeked;
    }

    /// <summary>Adds lines to the batch.</summary>
    /// <param name="until">An entry after this time ends the batch, unless it is the first. In microseconds.</param>
    /// <returns>True at the journal's end; false: there may be more.</returns>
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
    /// <param name="now">Only those that are overdue at this time; in microseconds.</param>
    public void ReleaseParts(LogBatch batch, long now = long.MaxValue)
    {
        while (_partials.FindOverdue(now) is { } line) AddJoined(batch, line);
    }

    /// <summary>For a reader that lags, and so never waits. Otherwise it holds removed files open, which keeps their
    /// space taken, and passes the entries of new files by.</summary>
    public void Refresh()
    {
        var place = journal.TryCursor(out _) ? Place : null;
        journal.Refresh();
        // Its file is gone, with what was not read of it: as after a restart, the next entry tells how much.
        if (place is not null && !journal.TryCursor(out _)) TryResume(place, place.Index);
    }

    /// <summary>The counts so far; they begin again at zero.</summary>
    public EntryCounts TakeCounts()
    {
        var counts = _counts;
        _counts = default;
        return counts;
    }

    /// <returns>What was gone when reading went on; null for nothing. Told once.</returns>
    public JournalGap? TakeGap()
    {
        var gap = _gap;
        _gap = null;
        return gap;
    }

    public void Dispose() => _json.Dispose();

    /// <summary>Steps back to the last entry read, which is cheaper than taking the cursor of every entry.</summary>
    private bool TryLeaveIfAfter(long until) =>
        !_isCurrent && journal.TryTimestamp(out var microseconds) && microseconds > until && journal.Back(1) == 1;

    private bool TryNext()
    {
        if (journal.TryNext() && (_awaited is null || Arrive())) return true;
        if (_lastBoot is not var (boots, from)) return false;
        (_place, _lastBoot) = (Place, null); // the cursor cannot be had after a seek
        journal.SelectBoots(boots);
        journal.SeekTime(from);
        return TryNext();
    }

    /// <summary>The first entry after a seek.</summary>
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

    /// <summary>Entries before the cursor are read again, for stages held their lines.</summary>
    private bool StepBack(string awaited)
    {
        var moved = journal.Back(_back);
        _index -= moved;
        if (moved == _back)
        {
            ReplayInstant();
            return journal.TryNext();
        }

        // The journal begins here now, at the first of them or at a later one.
        var missing = _back - moved - 1;
        if (missing > 0) _gap = new JournalGap(awaited, missing);
        _index--;
        _lastGiven = 0;
        return true;
    }

    /// <summary>Lines that are read again get the timestamps they had: equal ones before them decide.</summary>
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

        // Entries that are dropped take part in it: what follows them gets the same timestamp every time.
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
            line = new PartialLine(streamKey, lineKey, _index - 1, timestamp, labels.Resolve());
            _partials.Add(line);
        }

        line.Message.Write(batch.Bytes.Slice(start, length));
        line.LastAt = LastTimestamp;
        if (asJson) (line.Json, _json) = (_json, line.Json ?? new JournalJson());
        if (!_marks.IsPartial) AddJoined(batch, line);
        return true;
    }

    private void AddJoined(LogBatch batch, PartialLine line)
    {
        _partials.Remove(line);
        using var json = line.Json;
        var message = line.Message.WrittenSpan;
        json?.Add([.. "MESSAGE="u8, .. message], "MESSAGE".Length, ref _counts);
        var (start, length) = json?.Append(batch) ?? (batch.Append(message), message.Length);
        AddLine(batch, line.Timestamp, line.Labels, start, length, line.Resume);
    }

    /// <returns>Where the message lies in the arena; the length is negative where there is none.</returns>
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

    /// <summary>The timestamp to deliver: Loki keeps one of two equal lines with equal timestamps, so the second one is
    /// a nanosecond later.</summary>
    private long Unique(long timestamp)
    {
        var follows = timestamp >= _lastRaw && timestamp <= _lastGiven;
        _lastRaw = timestamp;
        return _lastGiven = follows ? _lastGiven + 1 : timestamp;
    }
}
