using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>A message in one lane.</summary>
/// <param name="isDrained">Whether the message comes from the lane's parked queue, and not from the shard's
/// queue.</param>
internal sealed class LaneEntry(ShardMessage message, bool isDrained)
{
    public ShardMessage Message => message;

    public bool IsDrained => isDrained;

    public long Id => message.Id;

    /// <summary>Whether the fragment may have been sent before, with an unknown outcome.</summary>
    public bool IsInDoubt { get; set; } = message.IsInDoubt;

    public bool IsDone { get; set; }

    /// <summary>The ledger's outcome if the fragment was not sent; null if it was sent or became a dead
    /// letter.</summary>
    public string? Outcome { get; private set; }

    /// <summary>The number of the fragment's entries that became dead letters.</summary>
    public int Refused { get; private set; }

    /// <summary>The bytes of the lines counted in <see cref="Refused"/>.</summary>
    public int RefusedBytes { get; private set; }

    /// <summary>Whether the parked queue has a copy of the fragment, so that it need not be sent from this
    /// entry.</summary>
    public bool HasCopy { get; set; }

    /// <returns>This entry.</returns>
    public LaneEntry Ended(string? outcome)
    {
        Outcome = outcome;
        return this;
    }

    /// <summary>Attributes each dead letter to the first pushed fragment with the same ledger account, and adds the
    /// letter's lines to that fragment's <see cref="Refused"/> and <see cref="RefusedBytes"/>.</summary>
    /// <returns>The letters. Each one that could be attributed carries the fields of its fragment.</returns>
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
