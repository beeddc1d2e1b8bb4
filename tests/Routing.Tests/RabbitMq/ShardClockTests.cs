using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.RabbitMq;

/// <summary>Somebody sets the wall clock of a writer by an hour.</summary>
public sealed class ShardClockTests
{
    private readonly ShardFixture _fixture = new(shards: 1);
    private bool _isWell;

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void A_lane_that_is_parked_goes_on_within_its_backoff(int hours) => Run(
        hours, 60, ScriptedPushClient.Status(503));

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void A_lane_that_was_told_to_wait_and_is_about_to_be_parked_waits_no_longer(int hours) => Run(
        hours, 4, ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromSeconds(20) });

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void A_lane_that_drains_what_was_parked_goes_on(int hours)
    {
        var endpoint = new ShardEndpoint(_fixture.Time) { Latency = TimeSpan.FromSeconds(2) };
        endpoint.Instead = _ => _isWell ? null : ScriptedPushClient.Status(503);

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "", 60, 20_000);
            await _fixture.WaitAsync(30);
            _isWell = true;
            while (endpoint.Stored.Count == 0) await _fixture.WaitAsync(0.5);

            _fixture.Time.SetClock(TimeSpan.FromHours(hours));
            var began = _fixture.Time.GetTimestamp();
            await _fixture.DeliveredAsync();

            Assert.InRange(_fixture.Time.GetElapsedTime(began).TotalMinutes, 0, 10);
        });

        _fixture.AssertDelivered(endpoint);
    }

    private void Run(int hours, double after, PushAnswer bad)
    {
        var endpoint = new ShardEndpoint(_fixture.Time) { Instead = _ => _isWell ? null : bad };
        endpoint.Settings = endpoint.Settings with { BackoffMax = TimeSpan.FromMinutes(1) };

        _fixture.Run(async () =>
        {
            var node = await _fixture.StartAsync("w1", endpoint);
            _fixture.Assign(node);
            await _fixture.SendAsync("host", "", 5);
            await _fixture.WaitAsync(after);

            _fixture.Time.SetClock(TimeSpan.FromHours(hours));
            var age = node.Writers.Lanes.Single().OldestAge;
            Assert.InRange(age, TimeSpan.Zero, TimeSpan.FromSeconds(after + 1));
            await _fixture.WaitAsync(20);
            _isWell = true;
            var began = _fixture.Time.GetTimestamp();
            await _fixture.DeliveredAsync();

            Assert.InRange(_fixture.Time.GetElapsedTime(began).TotalMinutes, 0, 3);
        });

        _fixture.AssertDelivered(endpoint);
    }
}
