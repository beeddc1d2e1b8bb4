using System.Text.Json.Serialization;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>What the ledger counts.</summary>
public enum LedgerKind : byte
{
    Lines,
    Samples,
}

/// <param name="Bytes">Of the lines alone; of samples, as encoded.</param>
public readonly record struct LineSum(long Lines, long Bytes)
{
    public static LineSum operator +(LineSum a, LineSum b) => new(a.Lines + b.Lines, a.Bytes + b.Bytes);

    public static LineSum operator -(LineSum a, LineSum b) => new(a.Lines - b.Lines, a.Bytes - b.Bytes);
}

/// <summary>Lines that a rule dropped, or that found no place.</summary>
/// <param name="Reason">The word of the metrics.</param>
public readonly record struct DroppedLines(string Reason, long Lines);

/// <summary>What became of lines, or samples, added up: the API answers it as it is.</summary>
public sealed record LedgerBalance
{
    /// <summary>The source, destination, tenant, node or hour; null in a total.</summary>
    public string? Key { get; init; }

    public LedgerKind Kind { get; init; }

    /// <summary>The hour in which the lines were stored; null: several.</summary>
    public DateTimeOffset? Hour { get; init; }

    /// <summary>The id of the node that read the lines; null in a total.</summary>
    public string? Node { get; init; }

    /// <summary>Where they went, as long as ledgers of several nodes are joined.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Destination { get; init; }

    public LineSum Read { get; init; }

    /// <summary>Read once and owed once more: to a further endpoint or destination.</summary>
    public LineSum Copies { get; init; }

    /// <summary>Copies for another destination, until <see cref="As"/> has told how they count.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public LineSum Again { get; init; }

    /// <summary>By rules, in the order of reasons.</summary>
    public IReadOnlyList<DroppedLines> Dropped { get; init; } = [];

    /// <summary>The reasons in <see cref="Dropped"/> that are losses, because no rule selected the lines.</summary>
    public IReadOnlyList<string> LossReasons => [.. Dropped.Select(drop => drop.Reason).Where(Losses.IsLoss)];

    /// <summary>Came to sources that cannot read them again, and found no place; in the order of reasons.</summary>
    public IReadOnlyList<DroppedLines> Missed { get; init; } = [];

    public LineSum Waiting { get; init; }

    /// <summary>With the broker: its writers have not delivered them yet.</summary>
    [JsonPropertyName("handedOver")]
    public LineSum HandedOver { get; init; }

    public LineSum Delivered { get; init; }

    /// <summary>The delivered lines whose rejection Loki could have hidden.</summary>
    public long Unverified { get; init; }

    [JsonPropertyName("deadLetters")]
    public LineSum DeadLetters { get; init; }

    public LineSum Discarded { get; init; }

    /// <summary>Lines without a fate. Anything but 0 is a defect, as it is for <see cref="Doubled"/>.</summary>
    public long Lost { get; init; }

    /// <summary>Lines with two fates.</summary>
    public long Doubled { get; init; }

    /// <summary>Both together: what was lost in one hour makes no amends for what was doubled in another.</summary>
    public long Difference => Lost + Doubled;

    /// <summary>What became of them, without those that wait at this node or were dropped here.</summary>
    internal LineSum Ended => Delivered + DeadLetters + Discarded
        + new LineSum(Dropped.Concat(Missed).Sum(one => one.Lines), Bytes: 0);

    /// <summary>Adds up; what names them stays where it is the same.</summary>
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

    /// <summary>A destination has read all that came to it, also what others have too. Elsewhere a line is read once,
    /// and the rest are copies.</summary>
    public LedgerBalance As(LedgerGrouping by) => by == LedgerGrouping.Destination
        ? this with { Read = Read + Again, Again = default }
        : this with { Copies = Copies + Again, Again = default };

    /// <summary>Of one source, destination, tenant and hour: says what does not balance.</summary>
    internal LedgerBalance Checked()
    {
        var rest = Read.Lines + Again.Lines + Copies.Lines - Waiting.Lines - HandedOver.Lines - Ended.Lines;
        return this with { Lost = Math.Max(rest, 0), Doubled = Math.Max(-rest, 0) };
    }

    internal static LedgerBalance Of(in LedgerNote note)
    {
        var sum = new LineSum(note.Lines, note.Bytes);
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

    private static LedgerKind KindOf(string destination) =>
        FragmentKinds.Of(destination) == FragmentKind.RemoteWrite ? LedgerKind.Samples : LedgerKind.Lines;
}
