using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Files.Tailing;

internal enum ReadPhase : byte
{
    /// <summary>What an earlier run sent may not be durable: the position is asked where to go on.</summary>
    Resuming,

    /// <summary>No line was handed over: older files that go first may still be found.</summary>
    Found,

    /// <summary>Lines were handed over: no other file can go before this one any more.</summary>
    Reading,
}

/// <summary>One content that a path names or has named, with its position.</summary>
/// <remarks>A file that is emptied begins another generation. The old one is read on from the copy that was made of
/// it.</remarks>
internal sealed class Generation(OpenedFile file, ILogsInlet inlet, ISourcePositions positions, long now) : IDisposable
{
    private readonly List<SourceKey> _superseded = []; // forgotten once this one's position is durable
    private FileFacts _surveyed = file.Listed;
    private FileFacts _refreshed = file.Facts;
    private long _firstModified = file.Facts.Modified;
    private long _keptAt = -1; // the offset of the last checkpoint that was made without lines
    private bool _isDone;
    private (IFileSuccessor Tail, SourcePosition Position)? _successor;
    private Generation? _heir; // it has taken over the stages
    private Generation? _before; // the stages were taken over from it, and may keep lines of it

    public FileCursor Cursor { get; } = new(file);

    public OpenedFile File => Cursor.File;

    /// <summary>The size of the file when it was opened.</summary>
    public long InitialSize { get; } = file.Facts.Size;

    /// <summary>When its first file was created. A copy in which it continues is younger.</summary>
    public long Born { get; } = file.Facts.Born;

    public FileIdentity Identity => File.Identity;

    public ILogsInlet Inlet { get; private set; } = inlet;

    public ReadPhase Phase { get; private set; } = ReadPhase.Found;

    /// <summary>Lines of it were handed over, in this run or before.</summary>
    public bool IsBegun => Phase != ReadPhase.Found && Cursor.Offset > 0;

    /// <summary>The file is as it was at the last search for files that go before it.</summary>
    public bool IsSurveyed => File.Facts == _surveyed;

    /// <summary>The path names another file now, or none.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>Its bytes are nowhere any more; the file is another generation's.</summary>
    public bool IsGone => Lost is not null || IsDiscarded;

    /// <summary>What was read of it before its file was emptied; null: it was not.</summary>
    public ReadPart? Lost { get; private set; }

    /// <summary>It is a copy of another generation, or shredded. Nothing of it is read or remembered.</summary>
    public bool IsDiscarded { get; private set; }

    /// <summary>Its file was shredded under its own name. It is not read until the application writes to it.</summary>
    public bool BeganShredded { get; set; }

    /// <summary>What its file held while it waited for its first read. Once it is begun, the last line read.</summary>
    public Sighting? Seen
    {
        get => IsBegun ? new Sighting(Cursor.Offset, Fingerprint.Of(Cursor.Tail)) : field;
        set;
    }

    /// <summary>That its compressed file is damaged was counted, and the file has not changed since.</summary>
    public bool IsDamageCounted { get; set; }

    /// <summary>Another path's tail goes on with its file.</summary>
    public bool IsHandedOver => _successor is not null;

    /// <summary>The last read reached the end of the file.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>The file was seen with bytes that are not read yet.</summary>
    public bool HasBacklog { get; private set; }

    /// <summary>The next generation has taken over its stages in this run.</summary>
    public bool HasHeir => _heir is not null;

    /// <summary>Its stages keep lines of the generation before.</summary>
    public bool HoldsEarlierLines => _before is not null && Inlet.HoldsLines;

    /// <summary>Stages keep lines of it: no position may pass them.</summary>
    public bool HoldsLines => Inlet.HoldsLines || _heir is { HoldsEarlierLines: true };

    /// <summary>Of its position; set before anything is read.</summary>
    public SourceKey Key { get; private set; }

    /// <summary>The order among the generations of a path; 0: it has no key yet.</summary>
    public long Sequence { get; private set; }

    /// <summary>As in <see cref="FilePlace"/>.</summary>
    public long Started { get; private set; }

    /// <summary>A <see cref="TimeProvider"/> timestamp.</summary>
    public long OpenedAt { get; } = now;

    /// <summary>When bytes were last found in it, or it was replaced; likewise.</summary>
    public long ChangedAt { get; private set; } = now;

    public SourcePosition Position => new(Key, DurableTo, Place.Format());

    public ReadPart Read => new(Position, Place with { Marks = Place.Marks.ToArray() });

    /// <summary>After the last line that no other file can go before.</summary>
    private long DurableTo => IsBegun ? Cursor.Offset : 0;

    private FilePlace Place => Lost is { } lost ? lost.Place with { Started = Started, IsDone = _isDone }
        : IsBegun ? Cursor.GetPlace(Started, _isDone)
        : new(Identity, File.Facts.Born, File.Facts.Modified, default, default, Started, _isDone, default);

    /// <summary>Gives it a key; the one that it had is forgotten later.</summary>
    public void Enlist(SourceKey key, long sequence, long started)
    {
        if (Sequence != 0) Supersede(Key);
        (Key, Sequence, Started) = (key, sequence, started);
    }

    /// <summary>Takes the place of another position.</summary>
    public void Supersede(SourceKey key) => _superseded.Add(key);

    /// <summary>Found again after a restart, under whatever name; the first run resumes it.</summary>
    public void Recover(in ReadPart read, long sequence)
    {
        Enlist(read.Position.Source, sequence, read.Place.Started);
        Cursor.Seek(read.Offset);
        if (File.IsCompressed && read.Offset > 0) NoteRead(isAtEnd: !Cursor.HasMore());
        File.Renew(); // a compressed file takes no memory until its turn comes
        Phase = ReadPhase.Resuming;
        IsReplaced = true; // until the path is found to name it
        NoteRewritten();
    }

    /// <summary>A new run: what stages held in the old one is read again, from where it is durable.</summary>
    public void BeginRun(ILogsInlet next)
    {
        Inlet.Dispose();
        (Inlet, _heir, _before) = (next, null, null);
        if (!IsGone) File.Content.FileChanged();
        if (Phase == ReadPhase.Found) Rewind();
        Phase = ReadPhase.Resuming;
    }

    /// <summary>Goes on at the durable position.</summary>
    /// <returns>False when the file no longer has what was read up to there.</returns>
    public bool TryResume(SourcePosition? position)
    {
        Phase = ReadPhase.Reading;
        if (position is not { Offset: > 0 }) Rewind();
        else if (IsGone) Cursor.StopAt(position.Offset);
        else return ReadPart.Of(position) is { } read && Cursor.TrySeek(read);
        return true;
    }

    public void PostponeResume() => Phase = ReadPhase.Resuming;

    /// <summary>From here on no other file can go before it.</summary>
    public void BeginReading() => Phase = ReadPhase.Reading;

    /// <summary>Takes over the stages of the generation before, with the lines that they keep: a line or a block may
    /// go on in this file. Before any line of this one is sent.</summary>
    /// <param name="first">Its first lines, which are read already.</param>
    public void Continue(Generation before, LogBatch first)
    {
        (Inlet, before.Inlet) = (before.Inlet, Inlet);
        (_before, before._heir) = (before, this);
        foreach (ref var entry in first.Entries) entry.Resume += before.Cursor.Resume - Cursor.ResumeBase;
        Cursor.ResumeBase = before.Cursor.Resume;
    }

    /// <summary>Moves to a longer copy of its file. The caller closes the original.</summary>
    public void ContinueIn(OpenedFile copy)
    {
        Cursor.ContinueIn(copy);
        _firstModified = copy.Facts.Modified;
        NoteRead(isAtEnd: false);
        if (!HoldsLines && Phase != ReadPhase.Resuming) Keep(); // not past lines that are still to be sent
    }

    /// <summary>Has all lines of it that stages keep sent on as they are.</summary>
    public async ValueTask ReleaseAsync(CancellationToken cancel)
    {
        if (_heir is { HoldsEarlierLines: true }) await _heir.Inlet.ReleaseAsync(ending: true, cancel);
        if (Inlet.HoldsLines) await Inlet.ReleaseAsync(ending: true, cancel);
    }

    /// <summary>Late lines have come after the next generation took over the stages. They are read again, when all
    /// before them is durable: its position must not wait for checkpoints of two files.</summary>
    public async ValueTask LeaveHeirAsync(CancellationToken cancel)
    {
        await ReleaseAsync(cancel);
        (_heir!._before, _heir, Phase) = (null, null, ReadPhase.Resuming);
    }

    /// <summary>What was read of it is read again.</summary>
    public void Rewind()
    {
        Cursor.Rewind();
        (IsAtEnd, HasBacklog) = (false, false);
        Phase = ReadPhase.Found;
        ForgetSurvey();
    }

    /// <summary>Files that go before it are looked for now; what it holds up to here is not in a later copy.</summary>
    public void NoteSurvey() => _surveyed = File.Refresh();

    public void ForgetSurvey() => _surveyed = default;

    /// <summary>Its file held something else before, or may have.</summary>
    public void NoteRewritten()
    {
        _firstModified = 0;
        ForgetSurvey(); // there may be copies of what it held in between
    }

    /// <summary>Whether it is an unread old file that was written to since it was found: <c>cp</c> writes each copy
    /// into the file of the last one.</summary>
    public bool MayBeCopy() => IsReplaced && !IsBegun && !IsGone && File.Refresh().Modified != _firstModified;

    /// <summary>Asks the file system whether the file has changed.</summary>
    public void Refresh(long time)
    {
        var facts = File.Refresh();
        if (facts.Size == _refreshed.Size && facts.Modified == _refreshed.Modified) return;
        (_refreshed, ChangedAt, IsDamageCounted) = (facts, time, false);
        File.Content.FileChanged();
    }

    public void NoteRead(bool isAtEnd)
    {
        (IsAtEnd, HasBacklog) = (isAtEnd, !isAtEnd);
        if (!File.IsCompressed) File.Growth.NoteRead(Cursor.Offset);
    }

    /// <summary>The offset up to which it is known to have lines, if the file has this size.</summary>
    public long MeasureEnd(long size) =>
        IsDiscarded ? 0 : Math.Max(Cursor.Offset + MeasureUnread(Cursor.Offset, size), IsAtEnd ? 0 : Seen?.Offset ?? 0);

    /// <summary>The bytes after an offset. An incomplete last line does not count, as it cannot be read yet.</summary>
    public long MeasureUnread(long from, long size) => IsGone || (IsAtEnd && size == _refreshed.Size)
        ? Math.Clamp(Cursor.Offset - from, 0, size) : Math.Max(0, File.Content.MeasureRest(size, from));

    /// <summary>Under backpressure: notes that the file has grown, so that a truncation counts as a loss.</summary>
    public void CheckBacklog()
    {
        if (!HasBacklog && !IsGone && !File.IsCompressed && File.Size > Cursor.Offset && Cursor.IsIntact())
            NoteRead(isAtEnd: false);
    }

    /// <summary>Whether the file still has what was read. An archive is only checked if it has changed.</summary>
    public bool CheckIntact()
    {
        if (!File.IsCompressed) return Cursor.IsIntact();
        var (facts, place) = (File.Refresh(), Place);
        if (facts.Modified == place.Modified) return true;
        using var content = File.CreateView();
        return place.EndsAt(content, facts.Size, Cursor.Offset);
    }

    /// <summary>The path names another file.</summary>
    public void Replace(long time) => (IsReplaced, ChangedAt) = (true, time);

    /// <summary>The path names it again.</summary>
    public void Restore() => IsReplaced = false;

    /// <summary>The file was emptied, and there is no copy of what it held.</summary>
    /// <param name="read">Up to the last line of it that comes through all the same.</param>
    public void Lose(in ReadPart read)
    {
        Lost = read;
        Cursor.StopAt(read.Offset);
    }

    public void Discard()
    {
        IsDiscarded = true;
        _isDone = true; // the next start must not miss it
        if (Sequence != 0) Keep();
    }

    /// <summary>For the next batch.</summary>
    /// <exception cref="PositionLostException">As <see cref="ISourcePositions.Begin"/>.</exception>
    public Checkpoint CreateCheckpoint()
    {
        _isDone = false;
        if (!HoldsEarlierLines) _before = null;
        var earlier = _before?.Begin();
        var checkpoint = Begin();
        checkpoint.Earlier = earlier;
        return checkpoint;
    }

    /// <summary>The stages have seen the batch of this checkpoint.</summary>
    public void NoteSent(Checkpoint checkpoint)
    {
        if (checkpoint.Earlier is { IsHeldBack: false }) _before = null;
    }

    /// <summary>Makes the position durable without lines.</summary>
    public void Keep()
    {
        _keptAt = DurableTo;
        positions.Begin(Position).Release();
    }

    public void ForgetSuperseded()
    {
        if (_superseded.Count == 0 || positions.Find(Key) is null) return;
        foreach (var old in _superseded) positions.Forget(old);
        _superseded.Clear();
    }

    /// <summary>Whether the position is durable at the last line.</summary>
    public bool IsDurable()
    {
        if (_keptAt != DurableTo) Keep(); // bytes may have been skipped behind the last line
        return _superseded.Count == 0 && positions.Find(Key)?.Offset == DurableTo;
    }

    /// <summary>Marks the position as done: the file is read to its end and let go.</summary>
    /// <returns>False until that is durable.</returns>
    public bool TryFinish(out ReadPart read)
    {
        if (!_isDone)
        {
            _isDone = true;
            Keep();
        }

        read = ReadPart.Of(positions.Find(Key)) ?? default;
        return read.Place.IsDone;
    }

    /// <summary>Where the file's new name is a target of its own, the tail of that name goes on from here. Its position
    /// becomes durable first.</summary>
    /// <returns>False until it is.</returns>
    public bool TryHandOver(FileOwners owners)
    {
        if (_successor is null)
        {
            if (!owners.TryTakeSuccessor(Identity, out var tail)) return true;
            _successor = (tail, Position with { Source = tail.CreateKey() });
            positions.Begin(_successor.Value.Position).Release();
        }

        return positions.Find(_successor.Value.Position.Source) is not null;
    }

    /// <summary>All of it is durable: closes the file, and lets the successor go on with it.</summary>
    public void Close()
    {
        Dispose();
        if (_successor is var (tail, position)) tail.TakeOver(position);
    }

    /// <summary>Stops where it is.</summary>
    public void Dispose()
    {
        Inlet.Dispose();
        if (Lost is null) File.Dispose();
    }

    private Checkpoint Begin()
    {
        var checkpoint = positions.Begin(Position);
        checkpoint.ResumeBase = Cursor.ResumeBase;
        return checkpoint;
    }
}
