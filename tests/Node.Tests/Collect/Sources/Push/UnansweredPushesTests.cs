using Weir.Node.Collect.Sources.Push;
using Weir.Protocol.Batches;

namespace Weir.Node.Tests.Collect.Sources.Push;

public sealed class UnansweredPushesTests
{
    private static readonly byte[] Body = [1, 2, 3];

    [Fact]
    public void The_process_after_a_kill_knows_a_push_again_once()
    {
        var before = new UnansweredPushes(null, TimeProvider.System);
        var context = before.Write(7, [DigestOf(before, Body), DigestOf(before, [4])]);

        var after = new UnansweredPushes(new SourcePosition(new("otlp", "pushes"), 7, context), TimeProvider.System);

        Assert.False(after.Take(DigestOf(after, [5])));
        Assert.True(after.Take(DigestOf(after, Body)));
        Assert.False(after.Take(DigestOf(after, Body)));
        Assert.True(after.Take(DigestOf(after, [4])));
    }

    [Fact]
    public void Whoever_does_not_know_the_key_cannot_tell_a_digest() => Assert.NotEqual(
        DigestOf(new UnansweredPushes(null, TimeProvider.System), Body),
        DigestOf(new UnansweredPushes(null, TimeProvider.System), Body));

    [Fact]
    public void The_same_bytes_of_another_tenant_or_route_are_another_push()
    {
        var key = new byte[PushDigest.KeyBytes];

        var digests = new[]
        {
            PushDigest.Of(key, "a", "r", "t", Body), PushDigest.Of(key, "b", "r", "t", Body),
            PushDigest.Of(key, "a", "s", "t", Body), PushDigest.Of(key, "a", "r", "t", []),
        };

        Assert.Distinct(digests);
    }

    private static PushDigest DigestOf(UnansweredPushes pushes, byte[] body) =>
        PushDigest.Of(pushes.Key, "", "otlp", "Logs", body);
}
