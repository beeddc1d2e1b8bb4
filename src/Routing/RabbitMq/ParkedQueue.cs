using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>A queue of a shard for the parked fragments of one lane at
/// a time. <see cref="ParkedQueues"/> guards it.</summary>
internal sealed class ParkedQueue(string name, ParkingNote note)
{
    public string Name => name;

    /// <summary>The note that says who uses it, as this owner writes it.</summary>
    public ParkingNote Note { get; set; } = note;

    public bool IsFree => Note.Parking.Length == 0 && !IsTaken;

    /// <summary>This owner fills or reads it now.</summary>
    public bool IsTaken { get; set; }

    /// <summary>The newest note from the index. It stays unacknowledged as long as the queue exists.</summary>
    public (ParkingNote Note, BrokerMessage Message)? Held { get; set; }

    /// <summary>When that note came or was sent again (<see cref="TimeProvider.GetTimestamp"/>).</summary>
    public long HeldSince { get; set; }

    /// <summary>Since when nobody has used it (<see cref="TimeProvider.GetTimestamp"/>).</summary>
    public long FreeSince { get; set; }

    /// <summary>Completes when the broker has the queue; false: it has no leader, and another queue is needed. Null:
    /// nobody has asked yet.</summary>
    public Task<bool>? Made { get; set; }

    /// <summary>It will be deleted soon.</summary>
    public bool IsEnding { get; set; }
}
