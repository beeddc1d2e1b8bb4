using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What a lane has counted of a dead letter.</summary>
internal readonly record struct RefusedLetter(LaneKey Lane, int Entries, DateTimeOffset At)
{
    /// <returns>Those of the ids that the spool keeps.</returns>
    public static async ValueTask<List<RefusedLetter>> ReadAsync(
        ISpool spool, IReadOnlyList<long> ids, CancellationToken cancel)
    {
        List<RefusedLetter> letters = [];
        foreach (var id in ids.Distinct())
        {
            // One at a time: each comes with its body.
            if (await spool.ListDeadLettersAsync(id - 1, 1, cancel) is [var found] && found.Id == id)
                letters.Add(new RefusedLetter(found.Letter.Lane, found.Letter.Facts.Entries, found.Letter.At));
        }

        return letters;
    }
}
