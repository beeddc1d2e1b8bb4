using System.Text;
using System.Threading.Channels;
using RabbitMQ.Client;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <param name="Origin">The queue that dead-lettered the message at a delivery limit, or "" if none did.</param>
internal sealed record ReadMessage(
    ulong Tag, ReadOnlyMemory<byte> Body, bool IsRedelivered, string Type, string Origin);

/// <summary>Consumes the messages of one queue, and passes them to its caller.</summary>
internal sealed class QueueReader : IAsyncDisposable
{
    /// <summary>The prefetch count: the most unacknowledged messages.</summary>
    public const ushort InHandMax = 64;

    // RabbitMQ's header for the queue that first dead-lettered a message
    private const string FirstDeath = "x-first-death-queue";

    private readonly IChannel _channel;
    private readonly string _queue;
    // Delivered messages that wait to be read. The prefetch count limits their number.
    private readonly Channel<ReadMessage> _messages = Channel.CreateUnbounded<ReadMessage>();

    private QueueReader(IChannel channel, string queue)
    {
        _channel = channel;
        _queue = queue;
    }

    /// <summary>The delivered messages. Reading fails with a <see cref="BrokerSessionLostException"/> when the AMQP
    /// channel ends.</summary>
    public ChannelReader<ReadMessage> Messages => _messages.Reader;

    /// <summary>Messages that the queue held before this reader asked for any.</summary>
    public long Backlog { get; private set; }

    public static async ValueTask<QueueReader> OpenAsync(IConnection connection, string queue, CancellationToken cancel)
    {
        var channel = await connection.CreateChannelAsync(cancellationToken: cancel);
        var reader = new QueueReader(channel, queue);
        channel.ChannelShutdownAsync += (_, reason) => reader.EndAsync(reason.ReplyText);
        reader.Backlog = await reader.CountAsync(cancel);
        await channel.BasicQosAsync(0, InHandMax, global: false, cancel);
        await channel.BasicConsumeAsync(queue, autoAck: false, new Consumer(reader), cancel);
        return reader;
    }

    public ValueTask AcknowledgeAsync(ReadMessage message, CancellationToken cancel) =>
        _channel.BasicAckAsync(message.Tag, multiple: false, cancel);

    /// <summary>Counts the queue's ready messages, which have not been delivered to any consumer.</summary>
    public async ValueTask<long> CountAsync(CancellationToken cancel) =>
        (await _channel.QueueDeclarePassiveAsync(_queue, cancel)).MessageCount;

    public ValueTask DisposeAsync() => _channel.DisposeAsync();

    private Task EndAsync(string reason)
    {
        _messages.Writer.TryComplete(new BrokerSessionLostException(reason));
        return Task.CompletedTask;
    }

    private sealed class Consumer(QueueReader reader) : AsyncDefaultBasicConsumer(reader._channel)
    {
        public override Task HandleBasicDeliverAsync(
            string consumerTag, ulong deliveryTag, bool redelivered, string exchange, string routingKey,
            IReadOnlyBasicProperties properties, ReadOnlyMemory<byte> body,
            CancellationToken cancellationToken = default)
        {
            var origin = properties.Headers?.TryGetValue(FirstDeath, out var queue) == true && queue is byte[] name
                ? Encoding.UTF8.GetString(name) : "";
            reader._messages.Writer.TryWrite(
                new ReadMessage(deliveryTag, body.ToArray(), redelivered, properties.Type ?? "", origin));
            return Task.CompletedTask;
        }

        public override Task HandleBasicCancelAsync(
            string consumerTag, CancellationToken cancellationToken = default) =>
            reader.EndAsync($"the broker cancelled the consumer of {reader._queue}");
    }
}
