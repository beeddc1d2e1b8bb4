using System.Globalization;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Searching;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>The ways to divide the samples of a push. Sending the parts one after the other puts no sample out of
/// order.</summary>
internal sealed class SampleSplits(PushEntries entries, SampleMemory memory)
{
    private enum Order { BeforeStored, SameAsStored, InOrder, BeforePredecessor }

    /// <summary>The <c>job</c> label. Pushed series often have none: their metric name then stands for the sender.
    /// </summary>
    public static string GetJob(PushEntry sample) => FindLabel(sample.Stream, "job") ?? sample.Stream.Split('{')[0];

    /// <summary>Whether the endpoint has accepted a newer sample in the series of each of these samples.</summary>
    public bool AreOvertaken(int[] part) =>
        Array.TrueForAll(part, place => entries[place].Timestamp < memory.GetNewest(entries[place].Stream));

    /// <summary>Groups samples by their <see cref="Order"/> within their series.</summary>
    /// <remarks>Prometheus compares a sample only with earlier requests. It silently drops one that is older than its
    /// predecessor in the same request, so only a separate request shows the rejection.</remarks>
    public int[][] GroupByOrder(int[] part)
    {
        List<int>[] groups = [[], [], [], []];
        foreach (var series in entries.ByStream(part))
        {
            var stored = memory.GetNewest(entries[series[0]].Stream);
            var newest = stored;
            foreach (var place in series)
            {
                var time = entries[place].Timestamp;
                var order = time < stored ? Order.BeforeStored
                    : time == stored ? Order.SameAsStored
                    : time < newest ? Order.BeforePredecessor : Order.InOrder;
                groups[(int)order].Add(place);
                newest = Math.Max(newest, time);
            }
        }

        return [.. groups.Where(group => group.Count > 0).Select(group => group.Order().ToArray())];
    }

    /// <returns>The older half first; null if all have the same timestamp.</returns>
    public int[][]? HalveByTime(int[] part)
    {
        long[] times = [.. part.Select(place => entries[place].Timestamp).Distinct().Order()];
        if (times.Length < 2) return null;
        var (older, newer) = entries.Separate(part, sample => sample.Timestamp < times[times.Length / 2]);
        return [older, newer];
    }

    public int[][]? HalveByJob(int[] part) => HalveBy(part, GetJob);

    /// <summary>Halves the samples by their <c>instance</c> label, or else by ledger account, which distinguishes
    /// sources and, on a writer, hosts.</summary>
    public int[][]? HalveBySender(int[] part) => HalveBy(part, sample => FindLabel(sample.Stream, "instance") ?? "")
        ?? HalveBy(part, sample => sample.Fragment.Account.ToString(CultureInfo.InvariantCulture));

    public int[][]? HalveBySeries(int[] part) => HalveBy(part, sample => sample.Stream);

    /// <summary>Halves the samples by a key. A series is not split, and uses the key of its first sample.</summary>
    /// <returns>Null if all have the same key.</returns>
    private int[][]? HalveBy(int[] part, Func<PushEntry, string> getKey)
    {
        int[][] groups =
        [
            .. entries.ByStream(part).GroupBy(series => getKey(entries[series[0]]), StringComparer.Ordinal)
                .Select(RejectionSearch.Join),
        ];
        var half = groups.Length / 2;
        return half == 0 ? null : [RejectionSearch.Join(groups[..half]), RejectionSearch.Join(groups[half..])];
    }

    /// <returns>The value up to its first quote, which is enough to group by.</returns>
    private static string? FindLabel(string series, string name)
    {
        var at = series.IndexOf($"{{{name}=\"", StringComparison.Ordinal);
        if (at < 0) at = series.IndexOf($" {name}=\"", StringComparison.Ordinal);
        return at < 0 ? null : series[at..].Split('"', 3)[1];
    }
}
