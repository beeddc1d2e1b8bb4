using System.Buffers.Binary;

namespace Weir.Node.Sources.Gelf;

/// <summary>Puts messages together that came in several datagrams.</summary>
/// <remarks>Each begins with 0x1e 0x0f, the message's id (8 bytes), the chunk's number from 0, and how many there
/// are.</remarks>
internal sealed class GelfChunks(TimeProvider time)
{
    /// <summary>Chunks of a message at the most, by the format.</summary>
    public const int ChunksMax = 128;

    /// <summary>Of messages that are not whole; the oldest make room.</summary>
    public const int BytesMax = 8 * 1024 * 1024;

    private const int HeadBytes = 12;

    /// <summary>What a message takes besides its chunks.</summary>
    private const int MessageBytes = 256;

    /// <summary>All chunks come within this time, by the format.</summary>
    private static readonly TimeSpan WholeWithin = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ulong, Message> _messages = [];
    private readonly Queue<(ulong Id, Message Message)> _order = new();
    private long _bytes;
    private int _lost;

    /// <summary>A message still lacks chunks.</summary>
    public bool HasIncomplete => _messages.Count > 0;

    /// <summary>Messages that never were whole, since the last call.</summary>
    public int TakeLost()
    {
        Expire();
        var lost = _lost;
        _lost = 0;
        return lost;
    }

    public static bool IsChunk(ReadOnlySpan<byte> datagram) => datagram.StartsWith((ReadOnlySpan<byte>)[0x1e, 0x0f]);

    /// <param name="chunk">As <see cref="IsChunk"/> knows it.</param>
    /// <returns>The whole message with its last chunk; null before, and where the chunk is malformed.</returns>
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

        if (chunk[10] >= message.Chunks.Length || message.Chunks[chunk[10]] is not null) return null; // it came again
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
