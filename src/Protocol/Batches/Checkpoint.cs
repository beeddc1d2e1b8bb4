using System.Diagnostics;

namespace Weir.Protocol.Batches;

/// <summary>Identifies the position of a source: the id of the component, and what it reads (a path, a container id, a
/// journal).</summary>
public readonly record struct SourceKey(string Component, string Key)
{
    // Computed once, because a batch looks its key up six times on the way to the spool.
    private readonly int _componentHash = Hash(Component), _keyHash = Hash(Key);

    public string Component { get; init => (field, _componentHash) = (value, Hash(value)); } = Component;

    public string Key { get; init => (field, _keyHash) = (value, Hash(value)); } = Key;

    public override int GetHashCode() => _componentHash * 31 + _keyHash;

    private static int Hash(string? text) => text?.GetHashCode(StringComparison.Ordinal) ?? 0;
}

/// <summary>A place at which a source can resume.</summary>
/// <param name="Source">The source that it belongs to.</param>
/// <param name="Offset">In the unit of the source: bytes of a file, nanoseconds of a container log.</param>
/// <param name="Context">More that the source needs to find the place, in a format of its own; "" when it needs
/// nothing.</param>
public sealed record SourcePosition(SourceKey Source, long Offset, string Context)
{
    /// <summary>Encoded entries that stages held at this position, for a source that cannot read them again. Null if
    /// there are none. The arrays never change.</summary>
    internal IReadOnlyList<byte[]>? Held { get; init; }
}

/// <summary>Stores the lines that stages hold with the positions of their source.</summary>
internal interface IHeldLines
{
    /// <summary>A checkpoint of the source was abandoned. Called from any thread.</summary>
    void NoteAbandoned();
}

/// <summary>Creates checkpoints, and is told when they complete.</summary>
public interface ICheckpointLedger
{
    /// <summary>Creates the next checkpoint of a source.</summary>
    Checkpoint Begin(SourcePosition position);

    /// <summary>All holders have released the checkpoint. Called once, from any thread.</summary>
    void Complete(Checkpoint checkpoint);

    /// <summary>Lines of the checkpoint were given up before they were sent. The source has to read them
    /// again.</summary>
    void Abandon(Checkpoint checkpoint);
}

/// <summary>A position that becomes durable together with, or after, the last fragment that has its lines.</summary>
/// <remarks>Every batch and its copies, every open fragment with its lines, and every stage that keeps some of them
/// hold it once. The last release completes it. Positions of one source become durable in the order of their
/// creation.</remarks>
public sealed class Checkpoint(SourcePosition position, long sequence, ICheckpointLedger ledger)
{
    private int _holders = 1;
    private int _sent;
    private int _keepers;
    private long _offset = position.Offset;
    private List<LedgerNote>? _notes;

    public SourceKey Source => position.Source;

    /// <summary>Where the source resumes when this is durable: the end of the batch, or earlier while a stage keeps
    /// lines.</summary>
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

    /// <summary>Batches, open fragments and stages that hold it.</summary>
    public int Holders => Volatile.Read(ref _holders);

    /// <summary>No batch and no open fragment holds its lines any more.</summary>
    public bool IsComplete => Holders == 0;

    /// <summary>Some of its lines have reached a destination. It can only become durable after the others.</summary>
    public bool IsSent => Volatile.Read(ref _sent) != 0;

    /// <summary>Somebody waits until it is durable. Fragments with its lines are sealed early.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Its lines existed before the source began to follow them, whatever their timestamps say.</summary>
    internal bool HasOldLines { get; set; }

    /// <summary>The <see cref="Entry.Resume"/> of offset 0. Above 0 where stages went on from one file to the next:
    /// lines of the file before have less.</summary>
    public long ResumeBase { get; set; }

    /// <summary>Of the file before, while stages keep lines of it. It is held back, completed and given up with this
    /// one.</summary>
    public Checkpoint? Earlier { get; set; }

    /// <summary>A stage keeps lines from before its end.</summary>
    public bool IsHeldBack => Volatile.Read(ref _offset) < position.Offset;

    /// <summary>Null if the source reads held lines again after a restart: see <see cref="HeldBackTo"/>.</summary>
    internal IHeldLines? HeldLines { get; set; }

    /// <summary>Its commit stores or erases held lines.</summary>
    internal bool ChangesHeld { get; private set; }

    /// <summary>Notes for the ledger. They are committed with the position. Complete when the checkpoint is.</summary>
    public IReadOnlyList<LedgerNote> Notes => _notes ?? [];

    /// <summary>Adds a note. Any thread that holds the checkpoint can call it.</summary>
    public void Note(in LedgerNote note)
    {
        var notes = LazyInitializer.EnsureInitialized(ref _notes, static () => new(capacity: 1));
        lock (notes) notes.Add(note);
    }

    /// <summary>Makes room for so many more notes at once.</summary>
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

    /// <summary>Gives up its lines. It never completes, and its source starts again from the last durable
    /// position.</summary>
    public void Abandon()
    {
        ledger.Abandon(this);
        HeldLines?.NoteAbandoned();
        Earlier?.Abandon();
    }

    /// <summary>Moves the position back to <paramref name="offset"/>, because a stage keeps the lines from there
    /// on.</summary>
    /// <remarks>Each stage calls it once, from the loop of the source. The lowest offset wins. The checkpoint of a
    /// later batch replaces this one; without a later batch, <see cref="NextReleased"/> does. A source whose offsets
    /// start again (another file) sets <see cref="Earlier"/>, or first has all kept lines released.</remarks>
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
    /// <remarks>Only the loop of the source calls it.</remarks>
    public Checkpoint NextHeld() => Next(Position, Earlier is { IsHeldBack: true } ? Earlier.NextHeld() : null);

    /// <summary>Creates the next checkpoint, for a stage that releases all its lines. Its position is the end of this
    /// one, unless another stage still keeps lines.</summary>
    /// <remarks>Only the loop of the source calls it.</remarks>
    public Checkpoint NextReleased() =>
        Next(--_keepers == 0 ? position : Position, Earlier is { IsHeldBack: true } ? Earlier.NextReleased() : null);

    /// <summary>Makes this the checkpoint of the first part of its batch: it passes no line of the rest.</summary>
    /// <returns>This checkpoint.</returns>
    internal Checkpoint HoldBackRest(ReadOnlySpan<Entry> rest)
    {
        // Always before the end, because the context covers the whole batch.
        var resume = Math.Max(0, ResumeBase + position.Offset - 1);
        foreach (ref readonly var entry in rest) resume = Math.Min(resume, entry.Resume);
        return HeldBackTo(resume);
    }

    /// <summary>Creates the checkpoint for the rest of its batch. Only the loop of the source calls it.</summary>
    internal Checkpoint NextPart() => Next(position, Earlier is { IsHeldBack: true } ? Earlier.NextPart() : null);

    private Checkpoint Next(SourcePosition next, Checkpoint? earlier)
    {
        var checkpoint = ledger.Begin(next);
        (checkpoint.IsAwaited, checkpoint.ResumeBase, checkpoint.Earlier) = (IsAwaited, ResumeBase, earlier);
        checkpoint.HasOldLines = HasOldLines;
        return checkpoint;
    }
}
