using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>A message in one lane.</summary>
/// <param name="isDrained">It comes from the lane's parked queue, not from the shard's queue.</param>
internal sealed class LaneEntry(ShardMessage message, bool isDrained)
{
    public ShardMessage Message => message;

    public bool IsDrained => isDrained;

    public long Id => message.Id;

    /// <summary>It may have been sent before, and the outcome is unknown.</summary>
    public bool IsInDoubt { get; set; } = message.IsInDoubt;

    public bool IsDone { get; set; }

    /// <summary>What became of it when it was not sent, in the words of the ledger; null when it was sent, or is a dead
    /// letter.</summary>
    public string? Outcome { get; private set; }

    /// <summary>Entries that became dead letters.</summary>
    public int Refused { get; private set; }

    /// <summary>Bytes of their lines.</summary>
    public int RefusedBytes { get; private set; }

    /// <summary>The parked queue also has it, so it does not have to be sent from here.</summary>
    public bool HasCopy { get; set; }

    /// <returns>This entry.</returns>
    public LaneEntry Ended(string? outcome)
    {
        Outcome = outcome;
        return this;
    }

    /// <summary>What became a letter was not delivered with the other entries of its account.</summary>
    /// <returns>The letters, which know whose lines they have.</returns>
    public static IReadOnlyList<DeadLetter> Refuse(IReadOnlyList<DeadLetter> letters, List<LaneEntry> pushed) =>
    [
        .. letters.Select(letter =>
        {
            var of = pushed.Find(entry => entry.Message.Account == letter.Account && entry.Outcome is null);
            if (of is null) return letter;
            of.Refused += letter.Facts.Entries;
            of.RefusedBytes += letter.Facts.LineBytes;
            return letter with { CameWith = of.Message.Content.Fields };
        }),
    ];

    public bool IsCopyOf(LaneEntry other)
    {
        var (one, two) = (message.Content.Fields, other.Message.Content.Fields);
        return one.Sequence == two.Sequence && one.Epoch == two.Epoch && one.Partition == two.Partition
            && one.Node == two.Node;
    }
}
