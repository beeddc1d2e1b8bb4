using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The lane, entry count and time of a dead letter, for subtracting it from the lane's rejections.</summary>
internal readonly record struct RefusedLetter(LaneKey Lane, int Entries, DateTimeOffset At)
{
    /// <returns>The letters with these ids that are still in the spool.</returns>
    public static async ValueTask<List<RefusedLetter>> ReadAsync(
        ISpool spool, IReadOnlyList<long> ids, CancellationToken cancel)
    {
        List<RefusedLetter> letters = [];
        foreach (var id in ids.Distinct())
        {
            // Read one letter at a time, because each comes with its body.
            if (await spool.ListDeadLettersAsync(id - 1, 1, cancel) is [var found] && found.Id == id)
                letters.Add(new RefusedLetter(found.Letter.Lane, found.Letter.Facts.Entries, found.Letter.At));
        }

        return letters;
    }
}
