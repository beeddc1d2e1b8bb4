using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files.Tailing;

internal enum ReadPhase : byte
{
    /// <summary>Lines from an earlier run may not be durable, so reading must resume at the stored position.</summary>
    Resuming,

    /// <summary>No line has been sent yet. Older files that must be read first may still be found.</summary>
    Found,

    /// <summary>Lines have been sent, or the start offset has been chosen, so no other file can be ordered before this
    /// one.</summary>
    Reading,
}

/// <summary>One version of the file at a path, current or rotated, with its read position.</summary>
/// <remarks>Truncating a file starts a new generation. The old generation continues in the copy that was made of the
/// file.</remarks>
internal sealed class Generation(OpenedFile file, ILogsInlet inlet, ISourcePositions positions, long now) : IDisposable
{
    private readonly List<SourceKey> _superseded = []; // older keys, removed once this position is durable
    private FileFacts _surveyed = file.Listed;
    private FileFacts _refreshed = file.Facts;
    private long _firstModified = file.Facts.Modified;
    private long _keptAt = -1; // offset last stored by Keep, without a batch
    private bool _isDone;
    private (IFileSuccessor Tail, SourcePosition Position)? _successor;
    private Generation? _heir; // the next generation, once it has taken over the stages
    private Generation? _before; // the generation whose stages this one took over; they may hold its lines

    public FileCursor Cursor { get; } = new(file);

    public OpenedFile File => Cursor.File;

    /// <summary>The size of the file when it was opened.</summary>
    public long InitialSize { get; } = file.Facts.Size;

    /// <summary>The creation time of the generation's original file. A copy in which reading continues is
    /// younger.</summary>
    public long Born { get; } = file.Facts.Born;

    public FileIdentity Identity => File.Identity;

    public ILogsInlet Inlet { get; private set; } = inlet;

    public ReadPhase Phase { get; private set; } = ReadPhase.Found;

    /// <summary>Whether reading has moved past offset 0, in this run or an earlier one: lines were sent, or were
    /// skipped, as with <c>tail_from_end</c>.</summary>
    public bool IsBegun => Phase != ReadPhase.Found && Cursor.Offset > 0;

    /// <summary>Whether the file is unchanged since the last search for older files.</summary>
    public bool IsSurveyed => File.Facts == _surveyed;

    /// <summary>Whether the path now refers to another file, or to none.</summary>
    public bool IsReplaced { get; private set; }

    /// <summary>Whether the generation was lost or discarded, so that nothing more can be read from it.</summary>
    public bool IsGone => Lost is not null || IsDiscarded;

    /// <summary>The part that had been read when the file was truncated without a copy. Null if that has not
    /// happened.</summary>
    public ReadPart? Lost { get; private set; }

    /// <summary>Whether the file is a copy of another generation, or was shredded. It is neither read nor
    /// remembered.</summary>
    public bool IsDiscarded { get; private set; }

    /// <summary>Whether shred(1) overwrote the file at the path. It is not read until the application writes to
    /// it.</summary>
    public bool BeganShredded { get; set; }

    /// <summary>A checksum of the file's content from while it waited for its first read. Once reading has begun, a
    /// checksum of the last bytes read.</summary>
    public Sighting? Seen
    {
        get => IsBegun ? new Sighting(Cursor.Offset, Fingerprint.Of(Cursor.Tail)) : field;
        set;
    }

    /// <summary>Whether damage to the compressed file has been counted, and the file has not changed since.</summary>
    public bool IsDamageCounted { get; set; }

    /// <summary>Whether the tail of another path takes over this file.</summary>
    public bool IsHandedOver => _successor is not null;

    /// <summary>The last read reached the end of the file.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>Whether the file was seen to have bytes that have not been read yet.</summary>
    public bool HasBacklog { get; private set; }

    /// <summary>Whether the next generation has taken over this generation's pipeline stages in this run.</summary>
    public bool HasHeir => _heir is not null;

    /// <summary>Whether this generation's stages hold lines of the previous generation.</summary>
    public bool HoldsEarlierLines => _before is not null && Inlet.HoldsLines;

    /// <summary>Whether stages hold lines of this generation. The position must not advance past those lines.</summary>
    public bool HoldsLines => Inlet.HoldsLines || _heir is { HoldsEarlierLines: true };

    /// <summary>The key of the generation's position. It is set before anything is read.</summary>
    public SourceKey Key { get; private set; }

    /// <summary>The order among the generations of a path, or 0 if the generation has no key yet.</summary>
    public long Sequence { get; private set; }

    /// <summary>The latest time at which the file can have appeared at the path, in Unix nanoseconds.</summary>
    public long Started { get; private set; }

    /// <summary>When the file was opened, as a <see cref="TimeProvider"/> timestamp.</summary>
    public long OpenedAt { get; } = now;

    /// <summary>When the file was last seen to change, or was replaced, as a <see cref="TimeProvider"/>
    /// timestamp.</summary>
    public long ChangedAt { get; private set; } = now;

    public SourcePosition Position => new(Key, DurableTo, Place.Format());

    public ReadPart Read => new(Position, Place with { Marks = Place.Marks.ToArray() });

    /// <summary>The offset to store: the cursor's offset once lines have been sent, and 0 before.</summary>
    private long DurableTo => IsBegun ? Cursor.Offset : 0;

    private FilePlace Place => Lost is { } lost ? lost.Place with { Started = Started, IsDone = _isDone }
        : IsBegun ? Cursor.GetPlace(Started, _isDone)
        : new(Identity, File.Facts.Born, File.Facts.Modified, default, default, Started, _isDone, default);

    /// <summary>Assigns a position key. A previous key is removed once the new position is durable.</summary>
    public void Enlist(SourceKey key, long sequence, long started)
    {
        if (Sequence != 0) Supersede(Key);
        (Key, Sequence, Started) = (key, sequence, started);
    }

    /// <summary>Marks another position for removal once this generation's position is durable.</summary>
    public void Supersede(SourceKey key) => _superseded.Add(key);

    /// <summary>Restores the generation from a stored position, under whatever name its file has now. The first read
    /// resumes it.</summary>
    public void Recover(in ReadPart read, long sequence)
    {
        Enlist(read.Position.Source, sequence, read.Place.Started);
        Cursor.Seek(read.Offset);
        if (File.IsCompressed && read.Offset > 0) NoteRead(isAtEnd: !Cursor.HasMore());
        File.Renew(); // free the decompression buffers until the file is read
        Phase = ReadPhase.Resuming;
        IsReplaced = true; // until a check finds this file at the path
        NoteRewritten();
    }

    /// <summary>Prepares for a new run of the tail's loop. Lines that stages held in the previous run are read again
    /// from the durable position.</summary>
    public void BeginRun(ILogsInlet next)
    {
        Inlet.Dispose();
        (Inlet, _heir, _before) = (next, null, null);
        if (!IsGone) File.Content.FileChanged();
        if (Phase == ReadPhase.Found) Rewind();
        Phase = ReadPhase.Resuming;
    }

    /// <summary>Moves the cursor to the durable position.</summary>
    /// <returns>False if the file no longer contains the bytes that were read up to that position.</returns>
    public bool TryResume(SourcePosition? position)
    {
        Phase = ReadPhase.Reading;
        if (position is not { Offset: > 0 }) Rewind();
        else if (IsGone) Cursor.StopAt(position.Offset);
        else return ReadPart.Of(position) is { } read && Cursor.TrySeek(read);
        return true;
    }

    public void PostponeResume() => Phase = ReadPhase.Resuming;

    /// <summary>Fixes the order: from now on, no other file can be read before this one.</summary>
    public void BeginReading() => Phase = ReadPhase.Reading;

    /// <summary>Takes over the stages of the previous generation with their held lines, because a line or a block may
    /// continue in this file. Must be called before any line of this generation is sent.</summary>
    /// <param name="first">This generation's first batch, which has been read but not sent.</param>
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
        // Store the position, unless it would pass lines that have not been sent yet.
        if (!HoldsLines && Phase != ReadPhase.Resuming) Keep();
    }

    /// <summary>Flushes all lines of this generation that stages still hold.</summary>
    public async ValueTask ReleaseAsync(CancellationToken cancel)
    {
        if (_heir is { HoldsEarlierLines: true }) await _heir.Inlet.ReleaseAsync(ending: true, cancel);
        if (Inlet.HoldsLines) await Inlet.ReleaseAsync(ending: true, cancel);
    }

    /// <summary>Handles lines that are appended to this file after the next generation took over its stages. It flushes
    /// the held lines, and resets this generation to resume at its stored position. The new lines are thus read once
    /// all earlier ones are durable, and this position never waits for checkpoints of two files.</summary>
    public async ValueTask LeaveHeirAsync(CancellationToken cancel)
    {
        await ReleaseAsync(cancel);
        (_heir!._before, _heir, Phase) = (null, null, ReadPhase.Resuming);
    }

    /// <summary>Resets the generation, so that its file is read again from the start.</summary>
    public void Rewind()
    {
        Cursor.Rewind();
        (IsAtEnd, HasBacklog) = (false, false);
        Phase = ReadPhase.Found;
        ForgetSurvey();
    }

    /// <summary>Records the file's state at the start of a search for older files.</summary>
    public void NoteSurvey() => _surveyed = File.Refresh();

    public void ForgetSurvey() => _surveyed = default;

    /// <summary>Notes that the file had, or may have had, other content before.</summary>
    public void NoteRewritten()
    {
        _firstModified = 0;
        ForgetSurvey(); // copies of the earlier content may exist, so search again
    }

    /// <summary>Whether this is an unread rotated file that has changed since it was found. <c>cp</c> writes each new
    /// copy into the file of the previous one.</summary>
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

    /// <summary>Returns the offset up to which the generation is known to have lines, given the file's size.</summary>
    public long MeasureEnd(long size) =>
        IsDiscarded ? 0 : Math.Max(Cursor.Offset + MeasureUnread(Cursor.Offset, size), IsAtEnd ? 0 : Seen?.Offset ?? 0);

    /// <summary>The bytes after an offset. An incomplete last line does not count, as it cannot be read yet.</summary>
    public long MeasureUnread(long from, long size) => IsGone || (IsAtEnd && size == _refreshed.Size)
        ? Math.Clamp(Cursor.Offset - from, 0, size) : Math.Max(0, File.Content.MeasureRest(size, from));

    /// <summary>Records whether the file has grown past the read offset, so that a later truncation counts as a loss.
    /// Called while backpressure keeps the tail from reading.</summary>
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

    /// <summary>Notes that the path now refers to another file.</summary>
    public void Replace(long time) => (IsReplaced, ChangedAt) = (true, time);

    /// <summary>Notes that the path refers to this file again.</summary>
    public void Restore() => IsReplaced = false;

    /// <summary>Records that nothing more can be read from this generation: its file was truncated without a copy, or
    /// an operator moved the read position.</summary>
    /// <param name="read">The part of the file that was read. Its lines are still delivered.</param>
    public void Lose(in ReadPart read)
    {
        Lost = read;
        Cursor.StopAt(read.Offset);
    }

    public void Discard()
    {
        IsDiscarded = true;
        _isDone = true; // so that the next start does not report the file as lost
        if (Sequence != 0) Keep();
    }

    /// <summary>Creates the checkpoint for the next batch.</summary>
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

    /// <summary>Called after the stages have processed the batch with this checkpoint.</summary>
    public void NoteSent(Checkpoint checkpoint)
    {
        if (checkpoint.Earlier is { IsHeldBack: false }) _before = null;
    }

    /// <summary>Stores the current position without sending any lines.</summary>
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
        if (_keptAt != DurableTo) Keep(); // also store bytes skipped after the last line
        return _superseded.Count == 0 && positions.Find(Key)?.Offset == DurableTo;
    }

    /// <summary>Marks the position as done, after the file has been read to its end.</summary>
    /// <returns>False until the mark is durable.</returns>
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

    /// <summary>Hands the file over if its new name is a target too. The position is first stored under the key of that
    /// target's tail.</summary>
    /// <returns>False until the successor's position is durable.</returns>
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

    /// <summary>Closes the file after all its lines are durable, and passes it to the successor, if any.</summary>
    public void Close()
    {
        Dispose();
        if (_successor is var (tail, position)) tail.TakeOver(position);
    }

    /// <summary>Closes the file without finishing it.</summary>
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
