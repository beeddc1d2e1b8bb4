namespace Weir.Protocol.Batches;

/// <summary>Records the outcome for some lines or samples of a source. The ledger counts the note in the hour in which
/// it is committed.</summary>
/// <param name="Source">The component that read the lines.</param>
/// <param name="Destination">The destination of the lines, or the component that dropped them.</param>
/// <param name="Tenant">Empty if the lines have no tenant.</param>
/// <param name="Outcome">One of the values of <see cref="LedgerOutcome"/>.</param>
/// <param name="Bytes">For lines, the size of their text only. For samples, their encoded size.</param>
public readonly record struct LedgerNote(
    string Source, string Destination, string Tenant, string Outcome, long Lines, long Bytes);

/// <summary>The outcomes under which the ledger counts lines.</summary>
public static class LedgerOutcome
{
    /// <summary>The lines were read from the source.</summary>
    public const string Read = "read";

    /// <summary>The lines are a copy for this destination, and are counted as read at another destination.</summary>
    public const string Again = "again";

    /// <summary>The lines must also be delivered to a further endpoint of the destination.</summary>
    public const string Copied = "copied";

    /// <summary>The endpoint has accepted the lines.</summary>
    public const string Delivered = "delivered";

    /// <summary>The lines also count as delivered, but the endpoint's response does not prove it.</summary>
    public const string Unverified = "unverified";

    /// <summary>The broker has accepted the lines.</summary>
    public const string HandedOver = "handed over";

    /// <summary>An operator removed the lines, or there was no room for them among the dead letters.</summary>
    public const string Discarded = "discarded";

    /// <summary>The lines are in the spool.</summary>
    public const string Waiting = "waiting";

    /// <summary>The lines are kept as dead letters, because the endpoint permanently rejected them or their delivery
    /// cannot be confirmed.</summary>
    public const string DeadLetter = "dead letter";

    /// <summary>The prefix of the outcome for lines that a rule dropped. The reason follows it.</summary>
    public const string DroppedPrefix = "dropped: ";

    /// <summary>The prefix of the outcome for lines that could not be stored, and that their source cannot read again.
    /// The reason follows it.</summary>
    public const string MissedPrefix = "missed: ";
}
