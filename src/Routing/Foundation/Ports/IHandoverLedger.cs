using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Ports;

/// <summary>Identifies the delivery to one endpoint of a fragment that an agent handed to the broker.</summary>
/// <param name="Node">The node that sealed the fragment.</param>
/// <param name="Epoch">A number that the node chooses at random at each start. Together with the sequence, it
/// identifies the fragment.</param>
/// <param name="Endpoint">The endpoint of this delivery; "" for the fragment as a whole.</param>
public sealed record HandoverKey(
    string Node, long Epoch, string Destination, string Tenant, int Partition, string Endpoint, long Sequence);

/// <summary>A writer's ledger record for a fragment that it has finished with.</summary>
/// <param name="After">The sequence of the previous fragment that the same node handed over; 0 if unknown.</param>
/// <param name="Reader">The node that read its lines.</param>
/// <param name="Hour">The hour under which the reader's ledger counts the lines, since the Unix epoch.</param>
/// <param name="Notes">The outcomes of the lines.</param>
public sealed record HandoverNote(
    HandoverKey Key, long After, string Reader, long Hour, IReadOnlyList<LedgerNote> Notes)
{
    /// <summary>Whether another writer may already have recorded the same fragment.</summary>
    public bool IsInDoubt { get; init; }
}

/// <summary>The outcome of some lines of a node, as a writer recorded it.</summary>
/// <param name="Node">The node that read the lines.</param>
public readonly record struct HandoverRow(string Node, LedgerRow Row);

/// <summary>A ledger row for a fragment that another writer may have recorded too. The key identifies the fragment, so
/// that it is counted only once.</summary>
public readonly record struct DoubtfulRow(HandoverKey Key, HandoverRow Row);

/// <param name="Since">The start of the first hour that the rows cover, as in <see cref="LedgerRows"/>.</param>
/// <param name="Doubtful">Rows that another writer may have too. They are not included in
/// <paramref name="Rows"/>.</param>
public sealed record HandoverRows(
    DateTimeOffset Since, IReadOnlyList<HandoverRow> Rows, IReadOnlyList<DoubtfulRow> Doubtful);

/// <summary>The ledger of a writer: records the outcomes of fragments that agents handed to the broker.</summary>
/// <remarks>A note is written before the message is acknowledged, so a killed writer may receive a message again that
/// it has already noted. Of two notes with the same key, the first counts. If another writer may have the first, the
/// second is stored separately, and the duplicate is resolved when all ledgers are added up. Thread-safe.</remarks>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
public interface IHandoverLedger
{
    /// <summary>Writes the notes immediately. A disk failure loses the notes, but does not affect delivery.</summary>
    void Add(IReadOnlyList<HandoverNote> notes);

    /// <param name="since">Rows are returned from the start of the hour that contains this time.</param>
    HandoverRows Read(DateTimeOffset since);

    /// <returns>The keys that this writer has recorded as not in doubt.</returns>
    IReadOnlyList<HandoverKey> Find(IReadOnlyList<HandoverKey> keys);
}
