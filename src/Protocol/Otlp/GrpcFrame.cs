using System.Buffers.Binary;

namespace Weir.Protocol.Otlp;

/// <summary>The header before each message of a gRPC call.</summary>
/// <param name="IsCompressed">Whether the message is compressed with the algorithm in the call's <c>grpc-encoding</c>
/// header.</param>
/// <param name="Length">Bytes of the message that follow.</param>
public readonly record struct GrpcFrame(bool IsCompressed, uint Length)
{
    public const int HeaderBytes = 5;

    /// <param name="header">At least <see cref="HeaderBytes"/>.</param>
    /// <returns>False if the first byte is not a valid compression flag.</returns>
    public static bool TryRead(ReadOnlySpan<byte> header, out GrpcFrame frame)
    {
        frame = new GrpcFrame(header[0] == 1, BinaryPrimitives.ReadUInt32BigEndian(header[1..]));
        return header[0] <= 1;
    }

    /// <param name="header">At least <see cref="HeaderBytes"/> long.</param>
    public void Write(Span<byte> header)
    {
        header[0] = IsCompressed ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32BigEndian(header[1..], Length);
    }
}
