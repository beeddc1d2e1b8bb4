using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Records in the ledger the outcomes of fragments that came through the broker, before their messages are
/// acknowledged.</summary>
/// <param name="ledger">Null if no ledger is kept.</param>
internal sealed class HandoverNotes(IHandoverLedger? ledger)
{
    /// <summary>Takes the place of the endpoint in the ledger key for the removal of a dead letter.</summary>
    private const string LettersEnd = "@dead-letters";

    /// <summary>Records that fragments are finished for an endpoint: it has their entries, or they became dead
    /// letters.</summary>
    public void Settled(string endpoint, IReadOnlyList<LaneEntry> entries)
    {
        var notes = new List<HandoverNote>(entries.Count);
        foreach (var entry in entries)
        {
            var (message, facts) = (entry.Message, entry.Message.Facts);
            AddCopies(message, notes);
            Add(notes, message.Content.Fields, endpoint, message.IsInDoubt,
                (entry.Outcome ?? LedgerOutcome.Delivered, facts.Entries - entry.Refused,
                    facts.LineBytes - entry.RefusedBytes),
                (LedgerOutcome.DeadLetter, entry.Refused, entry.RefusedBytes));
        }

        Write(notes);
    }

    /// <summary>Called when the last holder releases a message. If the message was for several endpoints, records its
    /// lines as copied once for each endpoint beyond the first, unless that was already done.</summary>
    public void Released(ShardMessage message)
    {
        var notes = new List<HandoverNote>(1);
        AddCopies(message, notes);
        Write(notes);
    }

    /// <summary>Records that all entries of a message became a dead letter without being sent to an endpoint.</summary>
    public void Refused(ShardMessage message) => Write(
        message.Content, message.Content.Fields.Endpoint, message.IsInDoubt, LedgerOutcome.DeadLetter);

    /// <summary>Records that an operator has discarded a parked fragment.</summary>
    public void Discarded(string endpoint, FragmentMessage parked) =>
        Write(parked, endpoint, isInDoubt: true, LedgerOutcome.Discarded);

    /// <summary>Records that a dead letter was removed from its queue.</summary>
    /// <param name="isResent">True if its entries were resent, false if they were discarded.</param>
    public void LetterRemoved(FragmentMessage letter, bool isResent)
    {
        var (entries, bytes) = (letter.Header.EntryCount, letter.Header.LineBytes);
        var notes = new List<HandoverNote>(1);
        Add(notes, letter.Fields, LettersEnd, isInDoubt: true,
            (LedgerOutcome.DeadLetter, -entries, -bytes),
            (LedgerOutcome.Discarded, isResent ? 0 : entries, isResent ? 0 : bytes));
        Write(notes);
    }

    private void Write(FragmentMessage message, string endpoint, bool isInDoubt, string outcome)
    {
        var notes = new List<HandoverNote>(1);
        Add(notes, message.Fields, endpoint, isInDoubt, (outcome, message.Header.EntryCount, message.Header.LineBytes));
        Write(notes);
    }

    private void Write(List<HandoverNote> notes)
    {
        if (notes.Count > 0) ledger?.Add(notes);
    }

    private static void AddCopies(ShardMessage message, List<HandoverNote> notes)
    {
        var further = message.TakeFurther();
        if (further == 0) return;
        Add(notes, message.Content.Fields, "", message.IsInDoubt, (
            LedgerOutcome.Copied, further * message.Facts.Entries, further * message.Facts.LineBytes));
    }

    private static void Add(
        List<HandoverNote> notes, FragmentFields fields, string endpoint, bool isInDoubt,
        params ReadOnlySpan<(string Outcome, int Lines, int Bytes)> fates)
    {
        if (fields.Hour == 0) return; // from a version of Weir without a ledger
        var rows = new List<LedgerNote>(fates.Length);
        foreach (var (outcome, lines, bytes) in fates)
        {
            if (lines != 0)
                rows.Add(new LedgerNote(fields.Source, fields.Destination, fields.Tenant, outcome, lines, bytes));
        }

        var key = new HandoverKey(
            fields.Node, fields.Epoch, fields.Destination, fields.Tenant, fields.Partition, endpoint, fields.Sequence);
        var reader = fields.Reader.Length > 0 ? fields.Reader : fields.Node;
        notes.Add(new HandoverNote(key, fields.After, reader, fields.Hour, rows) { IsInDoubt = isInDoubt });
    }
}
