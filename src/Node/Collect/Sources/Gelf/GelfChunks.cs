using System.Buffers.Binary;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary>Reassembles GELF messages that were split into several datagrams.</summary>
/// <remarks>Each chunk starts with 0x1e 0x0f, the message id (8 bytes), the zero-based chunk number, and the chunk
/// count.</remarks>
internal sealed class GelfChunks(TimeProvider time)
{
    /// <summary>Maximum number of chunks per message, as GELF specifies.</summary>
    public const int ChunksMax = 128;

    /// <summary>Memory limit for incomplete messages. Above it, the oldest are dropped.</summary>
    public const int BytesMax = 8 * 1024 * 1024;

    private const int HeadBytes = 12;

    /// <summary>The memory overhead of a message, besides its chunks.</summary>
    private const int MessageBytes = 256;

    /// <summary>GELF requires all chunks of a message to arrive within this time.</summary>
    private static readonly TimeSpan WholeWithin = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ulong, Message> _messages = [];
    private readonly Queue<(ulong Id, Message Message)> _order = new();
    private long _bytes;
    private int _lost;

    /// <summary>Whether any message is still waiting for some of its chunks.</summary>
    public bool HasIncomplete => _messages.Count > 0;

    /// <summary>Returns the number of incomplete or malformed messages that were dropped since the last call.</summary>
    public int TakeLost()
    {
        Expire();
        var lost = _lost;
        _lost = 0;
        return lost;
    }

    public static bool IsChunk(ReadOnlySpan<byte> datagram) => datagram.StartsWith((ReadOnlySpan<byte>)[0x1e, 0x0f]);

    /// <param name="chunk">A datagram for which <see cref="IsChunk"/> is true.</param>
    /// <returns>The complete message if this was its last missing chunk, and otherwise null.</returns>
    public byte[]? Add(ReadOnlySpan<byte> chunk)
    {
        if (chunk.Length < HeadBytes || chunk[11] is 0 or > ChunksMax || chunk[10] >= chunk[11])
        {
            _lost++;
            return null;
        }

        Expire();
        var id = BinaryPrimitives.ReadUInt64LittleEndian(chunk[2..]);
        if (!_messages.TryGetValue(id, out var message))
        {
            message = _messages[id] = new Message(new byte[chunk[11]][], time.GetTimestamp());
            _order.Enqueue((id, message));
            Hold(message, MessageBytes + chunk[11] * IntPtr.Size);
        }

        // Ignore a duplicate chunk, or one whose number exceeds the count in the message's first chunk.
        if (chunk[10] >= message.Chunks.Length || message.Chunks[chunk[10]] is not null) return null;
        message.Chunks[chunk[10]] = chunk[HeadBytes..].ToArray();
        Hold(message, chunk.Length - HeadBytes);
        if (++message.Count < message.Chunks.Length) return null;
        _messages.Remove(id);
        _bytes -= message.Bytes;
        return [.. message.Chunks.SelectMany(one => one)];
    }

    private void Hold(Message message, int bytes)
    {
        message.Bytes += bytes;
        _bytes += bytes;
    }

    private void Expire()
    {
        while (_order.TryPeek(out var oldest))
        {
            var isWhole = oldest.Message.Count == oldest.Message.Chunks.Length;
            if (!isWhole && _bytes <= BytesMax && time.GetElapsedTime(oldest.Message.Since) < WholeWithin) return;
            _order.Dequeue();
            if (isWhole) continue;
            _messages.Remove(oldest.Id);
            _bytes -= oldest.Message.Bytes;
            _lost++;
        }
    }

    private sealed class Message(byte[][] chunks, long since)
    {
        public byte[][] Chunks => chunks;

        public long Since => since;

        public int Count { get; set; }

        public int Bytes { get; set; }
    }
}
