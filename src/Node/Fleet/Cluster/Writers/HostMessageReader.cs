using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Weir.Protocol.Cluster;
using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Reads the messages of a host's offer. A chunk, which is a message with the next bytes of the fragments, is
/// kept in pooled memory, and is valid until the next message is read.</summary>
/// <remarks>The generated protobuf parser would allocate a new array for each chunk, so the garbage collector would
/// have to reclaim every byte that a writer forwards.</remarks>
internal sealed class HostMessageReader(IAsyncStreamReader<HostMessageReader.Received> messages)
    : IAsyncStreamReader<HostMessage>
{
    private Received? _last;

    public static Marshaller<Received> Marshaller { get; } = new(
        (_, _) => throw new NotSupportedException("a writer only reads these"),
        context => Parse(context.PayloadAsReadOnlySequence()));

    public HostMessage Current => _last!.Message;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        // Return the buffer only here: if the call ends in another way, a send to another writer may still be reading
        // the chunk.
        if (_last?.Rented is { } rented) BufferPool.Return(rented);
        _last = null;
        if (await messages.MoveNext(cancellationToken)) _last = messages.Current;
        return _last is not null;
    }

    /// <exception cref="InvalidProtocolBufferException">The payload is malformed.</exception>
    public static Received Parse(in ReadOnlySequence<byte> payload)
    {
        var rented = BufferPool.Rent((int)payload.Length);
        var bytes = rented.AsMemory(0, (int)payload.Length);
        payload.CopyTo(rented);
        var fields = new FieldReader(bytes.Span);
        if (fields.TryRead() && fields is { Field: HostMessage.ChunkFieldNumber, Type: WireType.Bytes, AtEnd: true })
            return new(new() { Chunk = UnsafeByteOperations.UnsafeWrap(bytes[fields.BytesOffset..]) }, rented);
        var message = HostMessage.Parser.ParseFrom(bytes.Span);
        BufferPool.Return(rented);
        return new(message, Rented: null);
    }

    /// <param name="Rented">The array from the shared pool if the message is a chunk; otherwise null.</param>
    public sealed record Received(HostMessage Message, byte[]? Rented);
}
