using System.Diagnostics;

namespace Weir.Protocol.Batches;

/// <summary>Identifies the position of a source: the id of the component, and what it reads (a path, a container id, a
/// journal).</summary>
public readonly record struct SourceKey(string Component, string Key)
{
    // The hashes are cached, because each batch looks up its source key several times on the way to the spool.
    private readonly int _componentHash = Hash(Component), _keyHash = Hash(Key);

    public string Component { get; init => (field, _componentHash) = (value, Hash(value)); } = Component;

    public string Key { get; init => (field, _keyHash) = (value, Hash(value)); } = Key;

    public override int GetHashCode() => _componentHash * 31 + _keyHash;

    private static int Hash(string? text) => text?.GetHashCode(StringComparison.Ordinal) ?? 0;
}

/// <summary>A position from which a source can resume reading.</summary>
/// <param name="Source">The source that the position belongs to.</param>
/// <param name="Offset">In the unit of the source: bytes of a file, nanoseconds of a container log.</param>
/// <param name="Context">Further data that the source needs to resume, in the source's own format. Empty if it needs
/// none.</param>
public sealed record SourcePosition(SourceKey Source, long Offset, string Context)
{
    /// <summary>Encoded entries that stages held at this position, for a source that cannot read them again. Null if
    /// there are none. The arrays never change.</summary>
    internal IReadOnlyList<byte[]>? Held { get; init; }
}

/// <summary>Stores the lines that stages still hold, such as an unfinished multiline entry, together with their
/// source's position.</summary>
internal interface IHeldLines
{
    /// <summary>Reports that a checkpoint of the source was abandoned. May be called from any thread.</summary>
    void NoteAbandoned();
}

/// <summary>Creates the checkpoints of sources, and tracks their completion.</summary>
public interface ICheckpointLedger
{
    /// <summary>Creates the next checkpoint of a source.</summary>
    Checkpoint Begin(SourcePosition position);

    /// <summary>Reports that all holders have released the checkpoint. Called once, from any thread.</summary>
    void Complete(Checkpoint checkpoint);

    /// <summary>Reports that lines of the checkpoint were discarded before they were sent. The source has to read them
    /// again.</summary>
    void Abandon(Checkpoint checkpoint);
}

/// <summary>A read position that becomes durable together with, or after, the last fragment that contains its
/// lines.</summary>
/// <remarks>A checkpoint is reference-counted. Each batch or copy, each open fragment and each stage that has some of
/// its lines holds one reference. The last release completes the checkpoint. Positions of one source become durable in
/// the order of their creation.</remarks>
public sealed class Checkpoint(SourcePosition position, long sequence, ICheckpointLedger ledger)
{
    private int _holders = 1;
    private int _sent;
    private int _keepers;
    private long _offset = position.Offset;
    private List<LedgerNote>? _notes;

    public SourceKey Source => position.Source;

    /// <summary>The position from which the source resumes once this checkpoint is durable: the end of the batch, or an
    /// earlier position while a stage holds lines.</summary>
    public SourcePosition Position
    {
        get
        {
            var offset = Volatile.Read(ref _offset);
            return offset == position.Offset ? position : position with { Offset = offset };
        }
    }

    /// <summary>Increases with each checkpoint of the source.</summary>
    public long Sequence { get; } = sequence;

    /// <summary>The number of batches, open fragments and stages that hold a reference to this checkpoint.</summary>
    public int Holders => Volatile.Read(ref _holders);

    /// <summary>Whether all references to this checkpoint have been released.</summary>
    public bool IsComplete => Holders == 0;

    /// <summary>Whether some of the checkpoint's lines have reached a destination. The checkpoint can only become
    /// durable after the other lines have too.</summary>
    public bool IsSent => Volatile.Read(ref _sent) != 0;

    /// <summary>Whether a caller is waiting for this checkpoint to become durable. If so, fragments with its lines are
    /// sealed early.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Whether the checkpoint's lines existed before the source began to follow them, regardless of their
    /// timestamps.</summary>
    internal bool HasOldLines { get; set; }

    /// <summary>Whether an earlier collector may have delivered the checkpoint's lines, with the same timestamps. They
    /// are then looked up at the endpoint before they are sent.</summary>
    internal bool IsInDoubt { get; set; }

    /// <summary>Reads the urgency of the checkpoint's lines, on any thread. It can rise while they wait. Null if they
    /// can always wait.</summary>
    internal Func<Urgency>? ReadUrgency { get; set; }

    /// <summary>The <see cref="Entry.Resume"/> value that corresponds to offset 0 of the current file. It is positive
    /// if stages still held lines of the previous file at a rotation, so that those lines have lower values than all
    /// lines of this file.</summary>
    public long ResumeBase { get; set; }

    /// <summary>The checkpoint of the file before a rotation, while stages still hold lines of that file. Releasing,
    /// abandoning or holding back this checkpoint also applies to the earlier one.</summary>
    public Checkpoint? Earlier { get; set; }

    /// <summary>Whether the position was moved back, because a stage holds lines from before the end of the
    /// batch.</summary>
    public bool IsHeldBack => Volatile.Read(ref _offset) < position.Offset;

    /// <summary>Stores the lines that stages hold, such as an unfinished multiline entry. Null if the source reads such
    /// lines again after a restart: see <see cref="HeldBackTo"/>.</summary>
    internal IHeldLines? HeldLines { get; set; }

    /// <summary>Whether committing this checkpoint stores or erases held lines.</summary>
    internal bool ChangesHeld { get; private set; }

    /// <summary>Notes for the ledger, which are committed with the position. The list is final once the checkpoint is
    /// complete.</summary>
    public IReadOnlyList<LedgerNote> Notes => _notes ?? [];

    /// <summary>Adds a note. Any thread that holds the checkpoint can call it.</summary>
    public void Note(in LedgerNote note)
    {
        var notes = LazyInitializer.EnsureInitialized(ref _notes, static () => new(capacity: 1));
        lock (notes) notes.Add(note);
    }

    /// <summary>Reserves capacity for <paramref name="count"/> more notes.</summary>
    internal void ReserveNotes(int count)
    {
        var notes = LazyInitializer.EnsureInitialized(ref _notes, static () => []);
        lock (notes) notes.EnsureCapacity(notes.Count + count);
    }

    /// <summary>Sets the lines that are stored with the position. The caller must hold the checkpoint.</summary>
    internal void ReplaceHeld(IReadOnlyList<byte[]>? held)
    {
        position = position with { Held = held };
        ChangesHeld = true;
    }

    public void MarkSent() => Volatile.Write(ref _sent, 1);

    public void Retain()
    {
        var holders = Interlocked.Increment(ref _holders);
        Debug.Assert(holders > 1, "held again after the last release: its position may be durable already");
    }

    public void Release()
    {
        var left = Interlocked.Decrement(ref _holders);
        Debug.Assert(left >= 0, "released more often than held: its position may have gone before its lines");
        if (left != 0) return;
        ledger.Complete(this);
        Earlier?.Release();
    }

    /// <summary>Discards the checkpoint's lines. The checkpoint never completes, and its source restarts from the last
    /// durable position.</summary>
    public void Abandon()
    {
        ledger.Abandon(this);
        HeldLines?.NoteAbandoned();
        Earlier?.Abandon();
    }

    /// <summary>Moves the position back to <paramref name="offset"/>, because a stage keeps the lines from there
    /// on.</summary>
    /// <remarks>Each stage calls this once, from the source's loop, and the lowest offset wins. The position advances
    /// again with a later batch or with <see cref="NextReleased"/>. A source that switches to another file must set
    /// <see cref="Earlier"/>, or first make the stages release their lines.</remarks>
    /// <returns>This checkpoint.</returns>
    public Checkpoint HeldBackTo(long offset)
    {
        _keepers++;
        Earlier?.HeldBackTo(offset);
        if (ResumeBase > 0) offset = Math.Max(0, offset - ResumeBase);
        if (offset < _offset) Volatile.Write(ref _offset, offset);
        return this;
    }

    /// <summary>Creates the next checkpoint, for a stage that releases some lines and keeps others. Its position is
    /// not after this one.</summary>
    /// <remarks>Must be called from the source's read loop.</remarks>
    public Checkpoint NextHeld() => Next(Position, Earlier is { IsHeldBack: true } ? Earlier.NextHeld() : null);

    /// <summary>Creates the next checkpoint, for a stage that releases all its lines. Its position is the end of this
    /// one, unless another stage still keeps lines.</summary>
    /// <remarks>Must be called from the source's read loop.</remarks>
    public Checkpoint NextReleased() =>
        Next(--_keepers == 0 ? position : Position, Earlier is { IsHeldBack: true } ? Earlier.NextReleased() : null);

    /// <summary>Makes this the checkpoint of the first part of a split batch, by moving its position back before every
    /// entry of <paramref name="rest"/>.</summary>
    /// <returns>This checkpoint.</returns>
    internal Checkpoint HoldBackRest(ReadOnlySpan<Entry> rest)
    {
        // Move back by at least one unit from the batch's end offset. The position's Context describes the end of the
        // whole batch, so with an unchanged offset, the first part would look like the whole batch.
        var resume = Math.Max(0, ResumeBase + position.Offset - 1);
        foreach (ref readonly var entry in rest) resume = Math.Min(resume, entry.Resume);
        return HeldBackTo(resume);
    }

    /// <summary>Creates the checkpoint for the remaining part of a split batch. Must be called from the source's read
    /// loop.</summary>
    internal Checkpoint NextPart() => Next(position, Earlier is { IsHeldBack: true } ? Earlier.NextPart() : null);

    private Checkpoint Next(SourcePosition next, Checkpoint? earlier)
    {
        var checkpoint = ledger.Begin(next);
        (checkpoint.IsAwaited, checkpoint.ResumeBase, checkpoint.Earlier) = (IsAwaited, ResumeBase, earlier);
        checkpoint.HasOldLines = HasOldLines;
        checkpoint.IsInDoubt = IsInDoubt;
        checkpoint.ReadUrgency = ReadUrgency;
        return checkpoint;
    }
}
