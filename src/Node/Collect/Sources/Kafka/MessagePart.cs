using Confluent.Kafka;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>A reusable buffer for the key or the value of the last message, which avoids an allocation per
/// message.</summary>
/// <param name="bytesMax">Longer data is truncated.</param>
internal sealed class MessagePart(int bytesMax) : IDeserializer<int>
{
    private const int BytesFirst = 4096;

    /// <summary>A larger buffer is released when the next short message arrives.</summary>
    private const int KeptBytesMax = 256 * 1024;

    private byte[] _buffer = new byte[BytesFirst];
    private int _length;

    public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(0, _length);

    /// <returns>The length of the data before truncation.</returns>
    public int Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        _length = Math.Min(data.Length, bytesMax);
        if (_length > _buffer.Length) _buffer = new byte[Math.Min(_length * 2, bytesMax)];
        else if (_buffer.Length > KeptBytesMax && _length <= BytesFirst) _buffer = new byte[BytesFirst];
        data[.._length].CopyTo(_buffer);
        return data.Length;
    }
}
