using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class SpilledStreamsTests
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void A_fragment_gets_its_own_streams_back_or_none(int kinds, bool areAllKnown)
    {
        var (spilled, random) = (new SpilledStreams(), new Random(kinds));
        var streams = Enumerable.Range(0, 5000).Select(_ => new[] { 7, random.Next(kinds) }).ToList();
        for (var i = 0; i < streams.Count; i++) spilled.Add(FragmentOf(i, streams[i]));

        var read = Enumerable.Range(0, streams.Count).Select(i => FragmentOf(i, null)).ToList();
        read.ForEach(spilled.Recall);

        Assert.All(read, (fragment, i) => Assert.Equal(streams[i], fragment.StreamHashes ?? streams[i]));
        Assert.All(read.Take(200), fragment => Assert.NotNull(fragment.StreamHashes));
        Assert.Equal(areAllKnown, read.TrueForAll(fragment => fragment.StreamHashes is not null));
    }

    [Fact]
    public void The_same_streams_in_another_order_take_no_room()
    {
        var (spilled, random, sets) = (new SpilledStreams(), new Random(1), new LabelSets());
        StreamCount[] streams =
            [.. "abcd".Select(i => new StreamCount(sets.With(sets.Empty, "level", $"{i}"), 0, 1, 0))];
        for (var i = 0; i < 5000; i++)
        {
            random.Shuffle(streams);
            spilled.Add(new Fragment(default, [], default, default) { Id = 2 * i + 1, Streams = [.. streams] });
        }

        var last = FragmentOf(4999, null);
        spilled.Recall(last);

        Assert.Equal(4, last.StreamHashes?.Length);
    }

    private static Fragment FragmentOf(int place, int[]? streams) =>
        new(default, [], default, default) { Id = 2 * place + 1, StreamHashes = streams };
}
