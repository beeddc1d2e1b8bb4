using System.Buffers;
using Weir.Protocol.Snappy;

namespace Weir.Node.Store;

/// <summary>A push of the store, decoded into rented memory.</summary>
internal readonly struct StoredRequest(byte[]? rented, int length) : IDisposable
{
    /// <summary>A <c>PushRequest</c>; empty when the push is damaged or gone.</summary>
    public ReadOnlySpan<byte> Bytes => rented.AsSpan(0, length);

    /// <param name="body">A Snappy block that was checked when it came.</param>
    public static StoredRequest Unpack(ReadOnlySpan<byte> body)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length)) return default;
        var rented = ArrayPool<byte>.Shared.Rent(length);
        return new(rented, SnappyDecoder.TryDecompressAgain(body, rented.AsSpan(0, length)) ? length : 0);
    }

    public void Dispose()
    {
        if (rented is not null) ArrayPool<byte>.Shared.Return(rented);
    }
}
