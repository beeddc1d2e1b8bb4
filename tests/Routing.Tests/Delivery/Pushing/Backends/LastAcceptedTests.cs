using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

public sealed class LastAcceptedTests
{
    private readonly LastAccepted _accepted;
    private IReadOnlyList<Fragment> _decoded = [];

    public LastAcceptedTests() => _accepted = new LastAccepted(fragments =>
    {
        _decoded = fragments;
        return null;
    });

    [Theory]
    [InlineData(new[] { 100, 2000, 1996 }, new[] { 0, 1, 2 })]
    [InlineData(new[] { 100, 2000, 1997 }, new[] { 1, 2 })]
    [InlineData(new[] { 100, 200, 4096 }, new[] { 2 })]
    [InlineData(new[] { 100, 4097, 200 }, new[] { 0, 2 })]
    public void The_newest_pushes_that_fit_are_kept_whole_and_in_order(int[] sizes, int[] kept)
    {
        var pushes = sizes.Select(CreatePush).ToList();

        pushes.ForEach(_accepted.Keep);
        _accepted.Decode();

        Assert.Equal(kept.Select(i => Join(pushes[i])), _decoded.Select(fragment => fragment.Body.ToArray()));
        Assert.Equal(kept.Select(i => pushes[i].Facts), _decoded.Select(fragment => fragment.Facts));
    }

    [Fact]
    public void A_later_push_does_not_change_what_was_decoded()
    {
        var first = CreatePush(3000, seed: 1);
        _accepted.Keep(first);
        _accepted.Decode();

        _accepted.Keep(CreatePush(3000, seed: 2));

        Assert.Equal(Join(first), Assert.Single(_decoded).Body.ToArray());
    }

    [Fact]
    public void Steady_pushes_are_kept_without_a_new_array_for_each()
    {
        const int Pushes = 100, Bytes = 1500;
        var push = CreatePush(Bytes, seed: 1);

        var allocated = Allocations.CountBytes(() =>
        {
            for (var i = 0; i < Pushes; i++) _accepted.Keep(push);
        });

        Assert.InRange(allocated, 0, Pushes * Bytes / 4);
    }

    private static PushBody CreatePush(int bytes, int seed)
    {
        var body = new byte[bytes];
        new Random(seed).NextBytes(body);
        return new PushBody([body.AsMemory(0, 5), body.AsMemory(5)], new FragmentFacts(bytes, seed, bytes, 0, 0));
    }

    private static byte[] Join(PushBody push) => [.. push.Pieces.SelectMany(piece => piece.ToArray())];
}
