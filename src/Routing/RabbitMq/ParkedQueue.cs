using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>A queue of a shard for the parked fragments of one lane at
/// a time. <see cref="ParkedQueues"/> guards it.</summary>
internal sealed class ParkedQueue(string name, ParkingNote note)
{
    public string Name => name;

    /// <summary>The index note that says which lane uses the queue, as this owner writes it.</summary>
    public ParkingNote Note { get; set; } = note;

    public bool IsFree => Note.Parking.Length == 0 && !IsTaken;

    /// <summary>Whether this owner is filling or reading the queue.</summary>
    public bool IsTaken { get; set; }

    /// <summary>The newest note from the index. It stays unacknowledged as long as the queue exists.</summary>
    public (ParkingNote Note, BrokerMessage Message)? Held { get; set; }

    /// <summary>When the note in <see cref="Held"/> arrived or was last published again, as a
    /// <see cref="TimeProvider.GetTimestamp"/>.</summary>
    public long HeldSince { get; set; }

    /// <summary>When the queue became free (<see cref="TimeProvider.GetTimestamp"/>).</summary>
    public long FreeSince { get; set; }

    /// <summary>Completes when the queue has been declared, with false if it has no leader and must be replaced. Null
    /// until the queue is first declared.</summary>
    public Task<bool>? Made { get; set; }

    /// <summary>Whether the queue is about to be deleted.</summary>
    public bool IsEnding { get; set; }
}
