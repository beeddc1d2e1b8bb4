namespace Weir.Routing.Delivery.Auditing;

/// <summary>The answers of the endpoint and the nodes about one hour of one stream, in one look. Immutable.</summary>
/// <remarks>Lines keep arriving, so the order matters: the count, its growth, the lines, the recount, and the growth
/// again.</remarks>
/// <param name="Counted">The endpoint's count of the whole hour, which includes duplicates.</param>
/// <param name="GrowthAtCount">Measured after that count.</param>
/// <param name="Earlier">Of the look before this one; null in the first.</param>
internal sealed record HourObservation(long Counted, Growth GrowthAtCount, HourObservation? Earlier)
{
    /// <summary>Without duplicates; null if the lines were not read.</summary>
    public StoredHour? Stored { get; init; }

    /// <summary>The latest one, which can be from an earlier look; null if there was none.</summary>
    public Recount? Recount { get; init; } = Earlier?.Recount;

    /// <summary>Measured after the endpoint's last answer, so it covers every line that it can have shown.</summary>
    public Growth Growth { get; init; } = GrowthAtCount;

    public bool IsFormerTenantUnread { get; init; }
}

/// <summary>The endpoint's count up to <see cref="StoredHour.ShownUntil"/>, made after the lines were read.</summary>
internal sealed record Recount(long Until, long Lines);
