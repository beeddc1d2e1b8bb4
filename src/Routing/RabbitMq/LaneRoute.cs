namespace Weir.Routing.RabbitMq;

/// <summary>The route of a lane's fragments.</summary>
internal enum LaneRoute : byte
{
    /// <summary>From the shard's queue to the writer.</summary>
    Direct,

    /// <summary>From the shard's queue to a separate broker queue for this lane, its parked queue, and from there to
    /// the writer. This keeps a slow or failing lane from blocking the shard's other lanes.</summary>
    Parked,

    /// <summary>The lane is about to become <see cref="Direct"/> again, because its parked queue seems to be empty. New
    /// fragments wait in memory until that is certain.</summary>
    Returning,
}

/// <param name="Stuck">How long the lane has had work without making progress.</param>
/// <param name="Oldest">How long the lane has had its oldest fragment from the shard's queue.</param>
/// <param name="Held">How long the lane has had the oldest fragment that is with the writer or ready for it.</param>
internal readonly record struct LanePressure(TimeSpan Stuck, TimeSpan Oldest, TimeSpan Held, bool IsIdle);
