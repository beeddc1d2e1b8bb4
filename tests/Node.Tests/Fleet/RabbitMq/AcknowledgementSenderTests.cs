using Weir.Node.Fleet.RabbitMq;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class AcknowledgementSenderTests
{
    private const int Rounds = 60_000;
    private const int AtOnce = 16;

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task Messages_acknowledged_at_once_by_many_are_named_once_to_the_broker()
    {
        var broker = new Deliveries();
        var sender = new AcknowledgementSender(broker.AcknowledgeAsync);

        for (var (round, last) = (0, 0ul); round < Rounds && broker.Fault.Length == 0; round++)
        {
            var tags = Enumerable.Range(1, AtOnce).Select(number => last + (ulong)number).ToList();
            last = tags[^1];
            tags.ForEach(broker.Deliver);
            tags.ForEach(sender.Delivered);
            await Task.WhenAll(Enumerable.Reverse(tags).Select(tag => Task.Run(() => sender.TryAdd(tag))));
        }

        await sender.StopAsync();
        Assert.Equal("", broker.Fault);
        Assert.Equal(0, broker.Unacknowledged);
    }

    [Fact]
    public async Task An_unexpected_fault_of_the_sender_reaches_the_next_caller()
    {
        var sender = new AcknowledgementSender((_, _) => throw new FormatException());
        sender.AddAlone(1);
        await Assert.ThrowsAsync<FormatException>(() => sender.StopAsync().AsTask());

        Assert.Throws<FormatException>(() => sender.TryAdd(2));
    }

    [Fact]
    public async Task A_message_is_acknowledged_once_however_often_it_is_said()
    {
        var broker = new Deliveries();
        var sender = new AcknowledgementSender(broker.AcknowledgeAsync);
        for (var tag = 1ul; tag <= 3; tag++) broker.Deliver(tag);
        sender.Delivered(1);
        sender.AddAlone(2);
        sender.Delivered(3);

        Assert.True(sender.TryAdd(3));
        Assert.False(sender.TryAdd(3));
        await sender.StopAsync();

        Assert.Equal("", broker.Fault);
        Assert.Equal(1, broker.Unacknowledged);
    }

    /// <summary>What a broker keeps of a channel: it closes it for a tag that is not in hand.</summary>
    private sealed class Deliveries
    {
        private readonly Queue<ulong> _tags = new();
        private readonly HashSet<ulong> _acknowledged = [];

        /// <summary>Why it closed the channel; "" where it did not.</summary>
        public string Fault { get; private set; } = "";

        public int Unacknowledged => _tags.Count - _acknowledged.Count;

        public void Deliver(ulong tag)
        {
            lock (_tags) _tags.Enqueue(tag);
        }

        public ValueTask AcknowledgeAsync(ulong tag, bool upTo)
        {
            lock (_tags)
            {
                if (!_tags.TryPeek(out var first) || tag < first || !_acknowledged.Add(tag))
                    Fault = $"unknown delivery tag {tag}";
                while (_tags.TryPeek(out var oldest) && (_acknowledged.Contains(oldest) || (upTo && oldest <= tag)))
                {
                    _tags.Dequeue();
                    _acknowledged.Remove(oldest);
                }
            }

            return ValueTask.CompletedTask;
        }
    }
}
