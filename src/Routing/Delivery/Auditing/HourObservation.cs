namespace Weir.Routing.Delivery.Auditing;

/// <summary>The responses of the endpoint and the nodes about one hour of one stream, in one round of queries.
/// Immutable.</summary>
/// <remarks>Lines keep arriving, so the order of the queries matters. First the endpoint counts the hour, and the nodes
/// report how many lines they have added. If necessary, the endpoint then returns the lines and counts them again, and
/// the nodes report once more.</remarks>
/// <param name="Counted">The endpoint's count of the whole hour, which includes duplicates.</param>
/// <param name="GrowthAtCount">The lines that the nodes had added to the hour, measured after the endpoint's
/// count.</param>
/// <param name="Earlier">The observation of the previous round; null in the first round.</param>
internal sealed record HourObservation(long Counted, Growth GrowthAtCount, HourObservation? Earlier)
{
    /// <summary>The count and timestamp hashes of the lines that the endpoint returned, without duplicates; null if the
    /// lines were not read.</summary>
    public StoredHour? Stored { get; init; }

    /// <summary>The latest recount, which can be from an earlier round; null if there was none.</summary>
    public Recount? Recount { get; init; } = Earlier?.Recount;

    /// <summary>The lines that the nodes have added to the hour. It is measured after the endpoint's last response, so
    /// it covers every line that the endpoint can have returned.</summary>
    public Growth Growth { get; init; } = GrowthAtCount;

    public bool IsFormerTenantUnread { get; init; }
}

/// <summary>The endpoint's line count from the start of an hour up to <see cref="StoredHour.ShownUntil"/>, queried
/// after the lines were read.</summary>
internal sealed record Recount(long Until, long Lines);
