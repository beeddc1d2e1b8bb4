namespace Weir.Routing.RabbitMq;

/// <summary>The route of a lane's fragments.</summary>
internal enum LaneRoute : byte
{
    /// <summary>From the shard's queue to the writer.</summary>
    Direct,

    /// <summary>From the shard's queue to the parked queue, and from there to the writer.</summary>
    Parked,

    /// <summary>The parked queue seems to be empty. New fragments wait until that is certain.</summary>
    Returning,
}

/// <param name="Stuck">How long the lane has had work without making progress.</param>
/// <param name="Oldest">How long the lane has had its oldest fragment from the shard's queue.</param>
/// <param name="Held">How long the lane has had the oldest fragment that is with the writer or ready for it.</param>
internal readonly record struct LanePressure(TimeSpan Stuck, TimeSpan Oldest, TimeSpan Held, bool IsIdle);
