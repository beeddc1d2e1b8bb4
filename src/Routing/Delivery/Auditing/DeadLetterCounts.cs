using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>Counts the lines in a node's dead letters by endpoint, stream and the hour of their timestamps. It has to
/// decode the letters, so an audit asks only when it has not found some lines.</summary>
internal static class DeadLetterCounts
{
    /// <summary>Dead letters per read. The number is small because one letter can have several megabytes.</summary>
    private const int PageLetters = 16;

    /// <param name="streams">The streams to count individually. The lines of all other streams are counted together,
    /// without labels.</param>
    /// <param name="since">Hours since the Unix epoch. A letter is skipped if both its rejection and its timestamps are
    /// earlier.</param>
    public static async Task<List<CountedLetters>> ReadAsync(
        ISpool spool, IEnumerable<CountedStream> streams, int since, CancellationToken cancel)
    {
        var wanted = streams.Select(stream => stream.Labels).ToHashSet();
        var sums = new Dictionary<CountedLetters, long>();
        var page = await spool.ListDeadLettersAsync(afterId: 0, PageLetters, cancel);
        while (page.Count > 0)
        {
            var letters = page.Select(stored => stored.Letter).Where(letter => IsAudited(letter, since));
            foreach (var count in letters.SelectMany(letter => Count(letter, wanted)))
            {
                var key = count with { Lines = 0 };
                sums[key] = sums.GetValueOrDefault(key) + count.Lines;
            }

            page = await spool.ListDeadLettersAsync(page[^1].Id, PageLetters, cancel);
        }

        return [.. sums.Select(sum => sum.Key with { Lines = sum.Value })];
    }

    private static bool IsAudited(DeadLetter letter, int since) =>
        FragmentKinds.Of(letter.Lane.Destination) == FragmentKind.LokiPush
        && (letter.At >= DateTimeOffset.UnixEpoch.AddHours(since)
            || StreamCount.HourOf(letter.Facts.TimestampMax) >= since);

    private static IEnumerable<CountedLetters> Count(DeadLetter letter, HashSet<string> wanted)
    {
        var lane = letter.Lane;
        foreach (var count in LetterLines.Count(LetterLines.Read(letter, new LabelSets())))
        {
            var labels = Encoding.UTF8.GetString(count.Labels.Stream);
            yield return wanted.Contains(labels)
                ? new CountedLetters(lane.Destination, lane.Endpoint, lane.Tenant, labels, count.Hour, count.Entries)
                : new CountedLetters(lane.Destination, Endpoint: "", Tenant: "", Labels: "", Hour: 0, count.Entries);
        }
    }
}
