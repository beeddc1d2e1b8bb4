using System.Text.Unicode;
using Confluent.Kafka;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Converts the message that librdkafka has just read to a line.</summary>
internal sealed class MessageLines(KafkaContext context)
{
    /// <summary>Longer messages are truncated. This is four times a broker's default limit for a message, and far more
    /// than Loki's default <c>max_line_size</c> of 256 KiB.</summary>
    public const int LineBytesMax = 4 * 1024 * 1024;

    /// <summary>Message keys are truncated to this length for relabeling. It is twice Loki's limit for a label
    /// value.</summary>
    private const int KeyBytesMax = 4096;

    private const long MillisecondsMax = long.MaxValue / UnixNanoseconds.PerMillisecond;

    private long _now;
    private long _last;
    private long _read;
    private long _unwanted;
    private long _cut;
    private long _repaired;

    public MessagePart Key { get; } = new(KeyBytesMax);

    /// <remarks>The message's value. The buffer has three bytes beyond the line limit, for the rest of a character that
    /// starts before it.</remarks>
    public MessagePart Value { get; } = new(LineBytesMax + 3);

    /// <summary>Creates a batch, and reads the clock once for all its lines.</summary>
    public LogBatch CreateBatch()
    {
        _now = UnixNanoseconds.Of(context.Host.Time.GetUtcNow());
        // Start small, because a quiet partition has few lines at a time.
        return new LogBatch(bytes: 16 * 1024, entries: 128);
    }

    public void Add(ConsumeResult<int, int> message, MessageLabels labeller, LogBatch batch)
    {
        _read++;
        if (labeller.Get(Key.Bytes, message.Offset) is not { } labels)
        {
            _unwanted++;
            return;
        }

        var line = Cut(Value.Bytes);
        var isCut = line.Length < message.Message.Value;
        if (!Utf8.IsValid(line))
        {
            if (_repaired++ == 0) Warn(message, "has invalid UTF-8, which is replaced: have producers send text");
            var to = batch.Reserve(line.Length * 3).Span; // a replacement takes three bytes
            FieldText.Clean(line, to, out var length);
            var kept = Cut(to[..length]).Length;
            isCut |= kept < length;
            batch.Add(TimeOf(message, labeller.Options), labels, batch.Advance(kept), kept, message.Offset);
        }
        else batch.Add(TimeOf(message, labeller.Options), labels, line, message.Offset);

        if (isCut && _cut++ == 0) Warn(message, "is truncated at 4 MiB: have producers send one message per line");
    }

    /// <summary>Adds the counts since the last call to the metrics.</summary>
    public void Count()
    {
        context.Metrics.Messages.Add(_read);
        context.Metrics.CountUnwanted(_unwanted);
        context.Metrics.CountChanged("too_long", _cut);
        context.Metrics.CountChanged("invalid_utf8", _repaired);
        _read = _unwanted = _cut = _repaired = 0;
    }

    /// <summary>Truncates an overlong line at a character boundary.</summary>
    private static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> line)
    {
        if (line.Length <= LineBytesMax) return line;
        var end = LineBytesMax;
        while (end > LineBytesMax - 3 && (line[end] & 0xC0) == 0x80) end--;
        return line[..end];
    }

    /// <summary>Returns the message's own timestamp if that is configured, and otherwise the time of reading. Those
    /// times are made unique, because Loki drops equal lines with equal timestamps.</summary>
    private long TimeOf(ConsumeResult<int, int> message, KafkaSourceOptions options)
    {
        var sent = message.Message.Timestamp.UnixTimestampMs;
        return options.UseIncomingTimestamp && sent is > 0 and <= MillisecondsMax
            ? sent * UnixNanoseconds.PerMillisecond : _last = ArrivalTime.GetNext(_last, _now);
    }

    private void Warn(ConsumeResult<int, int> message, string text) => context.Warn(
        $"a message {text}", new LogField("topic", message.Topic), new LogField("partition", message.Partition.Value),
        new LogField("offset", message.Offset.Value));
}
