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

    private static Fragment FragmentOf(int place, int[]? streams) =>
        new(default, [], default, default) { Id = 2 * place + 1, StreamHashes = streams };
}
