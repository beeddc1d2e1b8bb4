using Weir.Node.Fleet.RabbitMq;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class BrokerEventsTests
{
    private readonly ManualTime _time = new();
    private readonly RecordingLog _log = new();
    private readonly BrokerEvents _events;

    public BrokerEventsTests() => _events = new BrokerEvents(_log, new MetricRegistry(), _time);

    [Fact]
    public void Brokers_that_fail_in_turn_are_named_once_each()
    {
        for (var round = 0; round < 5; round++)
        {
            _events.ConnectFailed("broker-1 cannot be reached");
            _events.ConnectFailed("broker-2 cannot be reached");
        }

        Assert.Equal(2, _log.Lines.Count);
    }

    [Fact]
    [Provokes("broker.queue_silent")]
    public void A_queue_is_a_risk_until_it_answers()
    {
        _events.QueueSilent("shard", TimeSpan.FromSeconds(10));
        var risk = Assert.Single(_events.RisksLately());
        Assert.Equal(("broker.queue_silent", "shard"), (risk.Code, risk.Subject));

        _events.QueueAnswered("shard");

        Assert.Empty(_events.RisksLately());
    }
}
