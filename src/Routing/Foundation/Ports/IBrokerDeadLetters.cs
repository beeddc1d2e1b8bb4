namespace Weir.Routing.Foundation.Ports;

/// <summary>The dead letters that a broker keeps for all nodes.</summary>
/// <remarks>Each method throws <see cref="IOException"/> if the broker does not answer in time.</remarks>
internal interface IBrokerDeadLetters
{
    /// <returns>Letters ordered by id, without their bodies. <c>HasUnread</c> is true on the last page if the broker
    /// holds further letters that could not be listed.</returns>
    ValueTask<(IReadOnlyList<StoredDeadLetter> Letters, bool HasUnread)> ListAsync(
        long afterId, int countMax, CancellationToken cancel);

    /// <returns>Null if no letter has this id.</returns>
    ValueTask<StoredDeadLetter?> FindAsync(long id, CancellationToken cancel);

    /// <returns>The number of letters that were resent.</returns>
    ValueTask<int> ResendAsync(IReadOnlyCollection<long> ids, CancellationToken cancel);

    /// <returns>The number of letters that were deleted.</returns>
    ValueTask<int> DiscardAsync(IReadOnlyCollection<long> ids, CancellationToken cancel);
}
