using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Xunit.Abstractions;

namespace Weir.Routing.Tests.Delivery.Pushing;

public sealed class WakeUpTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(502, 0, 80, true)]
    [InlineData(0, 0, 80, true)]
    [InlineData(404, 0, 80, true)]
    [InlineData(502, 0, 10, false)]
    [InlineData(503, 7200, 80, false)]
    [InlineData(429, 0, 80, false)]
    [InlineData(401, 0, 80, false)]
    public void The_first_success_after_an_outage_wakes_the_other_lanes(
        int status, int retryAfter, int outageSeconds, bool wakes)
    {
        var failure = status == 0 ? PushAnswer.CreateUnsent(EndpointFaults.ConnectionRefused, "refused")
            : ScriptedPushClient.Status(status) with { RetryAfter = TimeSpan.FromSeconds(retryAfter) };
        var node = new Trial { Answer = _ => failure };
        node.Run(TimeSpan.FromHours(1), retriesMax: 0, async () =>
        {
            await node.FailForAsync(outageSeconds, lanes: 20);
            node.Answer = _ => ScriptedPushClient.Accepted;

            await node.SendAsync("new");
            await node.WaitAsync(6);
            Assert.InRange(node.Waiting, wakes ? 5 : 20, wakes ? 15 : 20);
            await node.WaitAsync(6);
            Assert.Equal(wakes ? 0 : 20, node.Waiting);
        });
    }

    [Fact]
    public void An_early_attempt_is_no_retry_and_is_made_once()
    {
        var node = new Trial { Answer = tenant => ScriptedPushClient.Status(tenant == "new" ? 204 : 502) };
        node.Run(TimeSpan.FromHours(1), retriesMax: 1, async () =>
        {
            await node.FailForAsync(30, lanes: 20);

            for (var i = 0; i < 5; i++)
            {
                await node.SendAsync("new");
                await node.WaitAsync(30);
            }

            Assert.Equal(20, node.Waiting);
            Assert.Equal(2 * 20 + 5, node.Requests);
        });
    }

    [Theory]
    [InlineData("at random")]
    [InlineData("by tenant")]
    [InlineData("by time")]
    [Trait("Kind", "Slow")]
    public void With_half_of_the_requests_failing_a_thousand_lanes_send_at_most_a_tenth_more(string pattern)
    {
        // A Retry-After below the shortest backoff changes nothing, except that nobody is woken.
        var without = CountRequests(pattern, TimeSpan.FromMilliseconds(1));
        var with = CountRequests(pattern, TimeSpan.Zero);

        output.WriteLine($"{pattern}: {with} requests with the wake-up, and {without} without");
        Assert.InRange(with, 5000, 1.1 * without);
    }

    private static int CountRequests(string pattern, TimeSpan retryAfter)
    {
        var random = new Random(1);
        var node = new Trial();
        bool Fails(string tenant) => pattern switch
        {
            "at random" => random.Next(2) == 0,
            "by tenant" => tenant[^1] % 2 == 0,
            _ => node.Seconds / 30 % 2 == 0,
        };
        node.Answer = tenant => ScriptedPushClient.Status(Fails(tenant) ? 502 : 204) with { RetryAfter = retryAfter };
        node.Run(TimeSpan.FromMilliseconds(500), retriesMax: 0, async () =>
        {
            for (var round = 0; round < 4; round++)
            {
                for (var lane = 0; lane < 1000; lane++) await node.SendAsync($"t{lane}");
                await node.WaitAsync(45);
            }
        });
        return node.Requests;
    }

    private sealed class Trial
    {
        private readonly DeliveryFixture _node = new();

        /// <summary>By tenant.</summary>
        public Func<string, PushAnswer> Answer { get; set; } = _ => ScriptedPushClient.Accepted;

        public int Requests { get; private set; }

        public long Seconds => _node.Time.GetUtcNow().ToUnixTimeSeconds() - 1_700_000_000;

        public int Waiting => _node.Delivery.Lanes.Count(lane => lane.BacklogFragments > 0);

        public void Run(TimeSpan backoffMin, int retriesMax, Func<Task> story)
        {
            using var client = new ScriptedPushClient((push, _) =>
            {
                Requests++;
                return new(Answer(push.Tenant));
            });
            var endpoint = DeliveryFixture.Endpoint(client) with
            {
                BackoffMin = backoffMin, BackoffMax = TimeSpan.FromHours(1), RetriesMax = retriesMax,
                ProvesPushes = false,
            };
            _node.Run(DeliveryFixture.Settings(endpoint), story);
        }

        public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), _node.Time);

        /// <summary>One lane after another gets a line.</summary>
        public async Task FailForAsync(double seconds, int lanes)
        {
            for (var lane = 0; lane < lanes; lane++)
            {
                await SendAsync($"t{lane}");
                await WaitAsync(seconds / lanes);
            }

            await WaitAsync(2);
        }

        public async Task SendAsync(string tenant)
        {
            using var inlet = _node.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            Label[] labels = [new("job", "test"), new("__tenant_id__", tenant)];
            await inlet.SendAsync(_node.Batch(["line"], labels), default);
        }
    }
}
