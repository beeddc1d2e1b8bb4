using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Tells the ledger what became of fragments that came over the broker, before their messages are
/// acknowledged.</summary>
/// <param name="ledger">Null: nobody keeps one.</param>
internal sealed class HandoverNotes(IHandoverLedger? ledger)
{
    /// <summary>The end of the way of a dead letter, in place of an endpoint.</summary>
    private const string LettersEnd = "@dead-letters";

    /// <summary>An endpoint is done with them: it has their entries, or they became dead letters.</summary>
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

    /// <summary>Nothing holds the message any more: what it owes to more than one endpoint is theirs, or
    /// parked.</summary>
    public void Released(ShardMessage message)
    {
        var notes = new List<HandoverNote>(1);
        AddCopies(message, notes);
        Write(notes);
    }

    /// <summary>All entries became a dead letter that no endpoint saw.</summary>
    public void Refused(ShardMessage message) => Write(
        message.Content, message.Content.Fields.Endpoint, message.IsInDoubt, LedgerOutcome.DeadLetter);

    /// <summary>An operator removed what was parked.</summary>
    public void Discarded(string endpoint, FragmentMessage parked) =>
        Write(parked, endpoint, isInDoubt: true, LedgerOutcome.Discarded);

    /// <summary>A dead letter is none any more.</summary>
    /// <param name="isResent">Its entries are on their way again; else they were discarded.</param>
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
        if (fields.Hour == 0) return; // of a version without a ledger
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
