using System.Text.Json.Serialization;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>The kind of data that a ledger balance counts.</summary>
public enum LedgerKind : byte
{
    Lines,
    Samples,
}

/// <param name="Bytes">For lines, the bytes of their text. For samples, their encoded size.</param>
public readonly record struct LineVolume(long Lines, long Bytes)
{
    public static LineVolume operator +(LineVolume a, LineVolume b) => new(a.Lines + b.Lines, a.Bytes + b.Bytes);

    public static LineVolume operator -(LineVolume a, LineVolume b) => new(a.Lines - b.Lines, a.Bytes - b.Bytes);
}

/// <summary>The number of lines that were dropped or missed for one reason.</summary>
/// <param name="Reason">The reason, as it appears in metrics.</param>
public readonly record struct DroppedLines(string Reason, long Lines);

/// <summary>Lines that a rule dropped in one branch of a fork. Another branch may have delivered them.</summary>
/// <param name="Destination">The destinations to which the branch leads.</param>
public readonly record struct BranchDrops(string Destination, string Reason, long Lines);

/// <summary>The summed outcomes of lines or samples. The API returns this record unchanged.</summary>
public sealed record LedgerBalance
{
    /// <summary>The source, destination, tenant, node or hour; null in a total.</summary>
    public string? Key { get; init; }

    public LedgerKind Kind { get; init; }

    /// <summary>The hour in which the lines were stored; null if the balance covers several hours.</summary>
    public DateTimeOffset? Hour { get; init; }

    /// <summary>The id of the node that read the lines; null in a total.</summary>
    public string? Node { get; init; }

    /// <summary>The destination of the lines; null if the balance covers several, or the destination was left
    /// out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Destination { get; init; }

    public LineVolume Read { get; init; }

    /// <summary>Additional copies of lines that were read once, for further endpoints or destinations.</summary>
    public LineVolume Copies { get; init; }

    /// <summary>Copies for another destination. <see cref="As"/> moves them to <see cref="Read"/> or
    /// <see cref="Copies"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public LineVolume Again { get; init; }

    /// <summary>The dropped lines, sorted by reason.</summary>
    public IReadOnlyList<DroppedLines> Dropped { get; init; } = [];

    /// <summary>The drops in the branches of forks; null if there are none. They are also in <see cref="Dropped"/>,
    /// except after <see cref="SeparateBranches"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<BranchDrops>? Branches { get; init; }

    /// <summary>The reasons in <see cref="Dropped"/> that are losses, because no rule selected the lines.</summary>
    public IReadOnlyList<string> LossReasons => [.. Dropped.Select(drop => drop.Reason).Where(Losses.IsLoss)];

    /// <summary>Lines that reached a source but were not collected, and cannot be read again. Sorted by
    /// reason.</summary>
    public IReadOnlyList<DroppedLines> Missed { get; init; } = [];

    public LineVolume Waiting { get; init; }

    /// <summary>Lines that were handed to the broker, and that its writers have not delivered yet.</summary>
    [JsonPropertyName("handedOver")]
    public LineVolume HandedOver { get; init; }

    public LineVolume Delivered { get; init; }

    /// <summary>The delivered lines whose rejection Loki could have hidden.</summary>
    public long Unverified { get; init; }

    [JsonPropertyName("deadLetters")]
    public LineVolume DeadLetters { get; init; }

    public LineVolume Discarded { get; init; }

    /// <summary>Lines that were read but have no outcome. As with <see cref="Doubled"/>, any value but 0 is a
    /// defect.</summary>
    public long Lost { get; init; }

    /// <summary>Lines that have two outcomes.</summary>
    public long Doubled { get; init; }

    /// <summary>The sum of lost and duplicated lines. They are added, because duplicates in one hour do not offset a
    /// loss in another.</summary>
    public long Difference => Lost + Doubled;

    /// <summary>The lines with a final outcome: delivered, dead-lettered, discarded, dropped or missed.</summary>
    internal LineVolume Ended => Delivered + DeadLetters + Discarded
        + new LineVolume(Dropped.Concat(Missed).Sum(one => one.Lines), Bytes: 0);

    /// <summary>Adds two balances. The key, hour, node and destination are kept only if they are the same in
    /// both.</summary>
    public static LedgerBalance operator +(LedgerBalance a, LedgerBalance b) => a with
    {
        Key = a.Key == b.Key ? a.Key : null,
        Hour = a.Hour == b.Hour ? a.Hour : null,
        Node = a.Node == b.Node ? a.Node : null,
        Destination = a.Destination == b.Destination ? a.Destination : null,
        Read = a.Read + b.Read,
        Again = a.Again + b.Again,
        Copies = a.Copies + b.Copies,
        Dropped = Add(a.Dropped, b.Dropped),
        Branches = Add(a.Branches, b.Branches),
        Missed = Add(a.Missed, b.Missed),
        Waiting = a.Waiting + b.Waiting,
        HandedOver = a.HandedOver + b.HandedOver,
        Delivered = a.Delivered + b.Delivered,
        Unverified = a.Unverified + b.Unverified,
        DeadLetters = a.DeadLetters + b.DeadLetters,
        Discarded = a.Discarded + b.Discarded,
        Lost = a.Lost + b.Lost,
        Doubled = a.Doubled + b.Doubled,
    };

    /// <summary>Resolves <see cref="Again"/> for a grouping. By destination, every line that a destination received
    /// counts as read. In other groupings a line is read once, and the rest are copies.</summary>
    public LedgerBalance As(LedgerGrouping by) => by == LedgerGrouping.Destination
        ? this with { Read = Read + Again, Again = default }
        : this with { Copies = Copies + Again, Again = default };

    /// <summary>Removes the drops in branches from <see cref="Dropped"/>, for totals, in which "dropped" means that a
    /// line reached no destination.</summary>
    internal LedgerBalance SeparateBranches()
    {
        var rest = Add(Dropped, [.. (Branches ?? []).Select(drop => new DroppedLines(drop.Reason, -drop.Lines))]);
        return Branches is null ? this : this with { Dropped = [.. rest.Where(drop => drop.Lines > 0)] };
    }

    /// <summary>Computes <see cref="Lost"/> and <see cref="Doubled"/> for the balance of one source, destination,
    /// tenant and hour.</summary>
    internal LedgerBalance Checked()
    {
        var rest = Read.Lines + Again.Lines + Copies.Lines - Waiting.Lines - HandedOver.Lines - Ended.Lines;
        return this with { Lost = Math.Max(rest, 0), Doubled = Math.Max(-rest, 0) };
    }

    internal static LedgerBalance Of(in LedgerNote note)
    {
        var sum = new LineVolume(note.Lines, note.Bytes);
        var none = new LedgerBalance { Kind = KindOf(note.Destination), Destination = note.Destination };
        return note.Outcome switch
        {
            LedgerOutcome.Read => none with { Read = sum },
            LedgerOutcome.Again => none with { Again = sum },
            LedgerOutcome.Copied => none with { Copies = sum },
            LedgerOutcome.Waiting => none with { Waiting = sum },
            LedgerOutcome.HandedOver => none with { HandedOver = sum },
            LedgerOutcome.Delivered => none with { Delivered = sum },
            LedgerOutcome.Unverified => none with { Unverified = note.Lines },
            LedgerOutcome.DeadLetter => none with { DeadLetters = sum },
            LedgerOutcome.Discarded => none with { Discarded = sum },
            _ when note.Outcome.StartsWith(LedgerOutcome.MissedPrefix, StringComparison.Ordinal) => none with
            {
                Missed = [new DroppedLines(note.Outcome[LedgerOutcome.MissedPrefix.Length..], note.Lines)],
            },
            _ => none with
            {
                Dropped = [new DroppedLines(note.Outcome[LedgerOutcome.DroppedPrefix.Length..], note.Lines)],
            },
        };
    }

    private static IReadOnlyList<DroppedLines> Add(IReadOnlyList<DroppedLines> a, IReadOnlyList<DroppedLines> b) =>
        b.Count == 0 ? a
            : [.. a.Concat(b).GroupBy(one => one.Reason, StringComparer.Ordinal)
                .OrderBy(same => same.Key, StringComparer.Ordinal)
                .Select(same => new DroppedLines(same.Key, same.Sum(one => one.Lines)))];

    private static IReadOnlyList<BranchDrops>? Add(IReadOnlyList<BranchDrops>? a, IReadOnlyList<BranchDrops>? b) =>
        a is null || b is null ? a ?? b
            : [.. a.Concat(b).GroupBy(drop => drop with { Lines = 0 })
                .Select(same => same.Key with { Lines = same.Sum(drop => drop.Lines) })];

    private static LedgerKind KindOf(string destination) =>
        FragmentKinds.Of(destination) == FragmentKind.RemoteWrite ? LedgerKind.Samples : LedgerKind.Lines;
}
