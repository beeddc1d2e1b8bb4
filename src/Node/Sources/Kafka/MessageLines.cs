using System.Text.Unicode;
using Confluent.Kafka;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Kafka;

/// <summary>Makes a line of the message that the library has just read.</summary>
internal sealed class MessageLines(KafkaContext context)
{
    /// <summary>Four times what a broker takes unless it is told otherwise, and the most that Loki takes.</summary>
    public const int LineBytesMax = 4 * 1024 * 1024;

    /// <summary>The rules see no more of a key. Loki's limit for the value of a label is half of it.</summary>
    private const int KeyBytesMax = 4096;

    private const long MillisecondsMax = long.MaxValue / UnixNanoseconds.PerMillisecond;

    private long _now;
    private long _last;
    private long _read;
    private long _unwanted;
    private long _cut;
    private long _repaired;

    public MessagePart Key { get; } = new(KeyBytesMax);

    /// <remarks>With the rest of a character that begins before the limit.</remarks>
    public MessagePart Value { get; } = new(LineBytesMax + 3);

    /// <summary>Reads the clock for the lines that follow.</summary>
    public LogBatch CreateBatch()
    {
        _now = UnixNanoseconds.Of(context.Host.Time.GetUtcNow());
        // Small: a quiet partition brings few lines at a time.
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

    /// <summary>Counts what was added since the last call.</summary>
    public void Count()
    {
        context.Metrics.Messages.Add(_read);
        context.Metrics.CountUnwanted(_unwanted);
        context.Metrics.CountChanged("too_long", _cut);
        context.Metrics.CountChanged("invalid_utf8", _repaired);
        _read = _unwanted = _cut = _repaired = 0;
    }

    /// <summary>Ends a line that is too long before a character, not within one.</summary>
    private static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> line)
    {
        if (line.Length <= LineBytesMax) return line;
        var end = LineBytesMax;
        while (end > LineBytesMax - 3 && (line[end] & 0xC0) == 0x80) end--;
        return line[..end];
    }

    /// <summary>Loki keeps one of two equal lines with equal timestamps, so each line gets a nanosecond of its
    /// own.</summary>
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
