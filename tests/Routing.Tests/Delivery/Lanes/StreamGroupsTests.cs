using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class StreamGroupsTests
{
    [Fact]
    public void Grouping_and_writing_a_batch_allocates_nothing_once_warm()
    {
        var labels = new LabelSets();
        var sets = Enumerable.Range(0, 10).Select(i => labels.Of([new Label("job", $"{i}")])).ToArray();
        using var batch = new LogBatch();
        for (var i = 0; i < 1000; i++)
            batch.Add(1_700_000_000_000_000_000 + i, sets[i % 10], Encoding.UTF8.GetBytes($"line {i}"), i);
        var groups = new StreamGroups();
        var tally = new StreamTally();
        var request = new byte[1024 * 1024];

        Allocations.AssertNone(() =>
        {
            groups.Begin(batch);
            var entries = batch.Entries;
            for (var i = 0; i < entries.Length; i++) groups.TryAdd(i, entries[i], request.Length, int.MaxValue);
            for (var group = 0; group < groups.Streams; group++) groups.WriteEntries(group, batch, request);
            groups.Count(batch, tally);
        });

        Assert.Equal(1000, groups.Entries);
    }

    [Fact]
    public void Entries_are_counted_by_stream_and_hour_whatever_their_order()
    {
        var labels = new LabelSets();
        var (a, b) = (labels.Of([new Label("job", "a")]), labels.Of([new Label("job", "b")]));
        const long Hour = StreamCount.HourNanoseconds;
        (LabelSet Labels, long Timestamp)[] entries =
        [
            (a, 10 * Hour), (b, 10 * Hour + 1), (a, 10 * Hour + 1), (a, 11 * Hour), (a, 11 * Hour + 1), (b, 11 * Hour),
        ];

        var counts = Count(entries);

        // An hour has its end, as a range of Loki has.
        Assert.Equal(
            [("a", 9, 1), ("a", 10, 2), ("a", 11, 1), ("b", 10, 2)],
            counts.Select(count => (count.Labels.Labels[0].Value, count.Hour, count.Entries)).Order());
        Assert.Equal(counts.ToHashSet(), Count(entries.AsEnumerable().Reverse()).ToHashSet());
        var later = Count(entries.Select(entry => (entry.Labels, entry.Timestamp + 1)));
        Assert.DoesNotContain(later, count => counts.Contains(count));

        static StreamCount[] Count(IEnumerable<(LabelSet Labels, long Timestamp)> entries)
        {
            using var batch = new LogBatch();
            foreach (var (of, timestamp) in entries) batch.Add(timestamp, of, "x"u8, 0);
            var groups = new StreamGroups();
            groups.Begin(batch);
            for (var i = 0; i < batch.Count; i++) groups.TryAdd(i, batch[i], int.MaxValue, int.MaxValue);
            var tally = new StreamTally();
            groups.Count(batch, tally);
            return tally.Take();
        }
    }
}
