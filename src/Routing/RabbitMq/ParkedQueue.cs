using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>A broker queue that holds the backlog of one slow or failing lane of a shard at a time (see
/// <see cref="LaneParking"/>). Use it under the lock of <see cref="ParkedQueues"/>.</summary>
internal sealed class ParkedQueue(string name, ParkingNote note)
{
    public string Name => name;

    /// <summary>Says which lane uses the queue. The shard's owner publishes this note to the shard's index queue, where
    /// the next owner finds it.</summary>
    public ParkingNote Note { get; set; } = note;

    public bool IsFree => Note.Parking.Length == 0 && !IsTaken;

    /// <summary>Whether this owner is filling or reading the queue.</summary>
    public bool IsTaken { get; set; }

    /// <summary>The newest note about this queue that was received from the shard's index queue, with its message. The
    /// message stays unacknowledged as long as this queue exists, so that the broker redelivers it to the shard's next
    /// owner.</summary>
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
