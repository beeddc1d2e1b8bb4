using System.Globalization;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Tests.Delivery.Pushing.Pushes;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

/// <summary>A line is its stream's letter and its age in minutes.</summary>
public sealed class RequestComposerTests
{
    [Theory]
    [InlineData("a0 b0|a0", "a0a0 b0")]
    [InlineData("a0 b0|a0", "a0b0a0", false)]
    [InlineData("a90 b0 c0", "b0 c0 a90")]
    [InlineData("a90 b90|a80 b80", "a90a80 b90b80")]
    [InlineData("a90 a0|a170 a80", "a170a90a80a0")]
    [InlineData("a20000 a10090 a10075 a10000 a0", "a20000a10090 a10075 a10000a0")]
    [InlineData("a90 b0", "a90b0", false)]
    [InlineData("a90 b0|b1|b2|b3", "b0b1 b2b3 a90", true, 4)]
    public void Late_and_new_streams_get_their_own_requests(
        string fragments, string requests, bool needsProof = true, int batchBytes = 1000)
    {
        var time = new ManualTime();
        var now = time.GetUtcNow();
        var endpoint = new PushRig().Endpoint with { BatchBytes = batchBytes };
        var rules = new CompositionRules(endpoint, new EndpointKnowledge(time), now, needsProof, MayWait: true);
        var push = fragments.Split('|').Select(lines => PushRig.CreateFragment(
            lines, line => UnixNanoseconds.Of(now.AddMinutes(-int.Parse(line[1..], CultureInfo.InvariantCulture)))));

        var composed = RequestComposer.Compose([.. push], rules, PushRig.Encoders);

        var bodies = composed.Select(request => string.Concat(PushRig.ReadLines([.. request.Fragments])));
        Assert.Equal(requests, string.Join(' ', bodies));
    }
}
