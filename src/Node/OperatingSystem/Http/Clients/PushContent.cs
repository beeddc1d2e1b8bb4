using System.Net;
using Weir.Protocol.Collections;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>A request body that consists of several pieces, which are written to the connection without being
/// joined.</summary>
internal sealed class PushContent : HttpContent
{
    private readonly Func<bool>? _mayLeave;
    private readonly long _length;
    private byte[]? _rented;
    private int _begun;
    private int _writing;

    /// <param name="options">The options that supply the content type and encoding.</param>
    /// <param name="mayLeave">Called just before the body is written. If it returns false, the request fails. Null
    /// always allows the write.</param>
    public PushContent(
        IReadOnlyList<ReadOnlyMemory<byte>> pieces, LokiServerOptions options, Func<bool>? mayLeave = null)
    {
        Pieces = pieces;
        _mayLeave = mayLeave;
        foreach (var piece in pieces) _length += piece.Length;
        Headers.TryAddWithoutValidation("Content-Type", options.ContentType);
        if (options.ContentEncoding.Length > 0) Headers.ContentEncoding.Add(options.ContentEncoding);
    }

    public IReadOnlyList<ReadOnlyMemory<byte>> Pieces { get; }

    /// <summary>The array from the shared pool that holds the pieces. It is returned when this content is
    /// disposed.</summary>
    public byte[]? Rented
    {
        init => _rented = value;
    }

    /// <summary>Bytes of the body may have left this node.</summary>
    public bool HasBegun => Volatile.Read(ref _begun) != 0;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream, TransportContext? context, CancellationToken cancel)
    {
        if (_mayLeave is not null && !_mayLeave())
            throw new HttpRequestException("this node may not push any more: another node has taken over");
        Volatile.Write(ref _begun, 1);
        Interlocked.Increment(ref _writing);
        try
        {
            foreach (var piece in Pieces) await stream.WriteAsync(piece, cancel);
        }
        finally
        {
            Interlocked.Decrement(ref _writing);
        }
    }

    protected override void Dispose(bool disposing)
    {
        // With HTTP/2, the response can arrive while the body is still being written. Its memory is then not returned
        // to the pool.
        if (Volatile.Read(ref _writing) == 0 && Interlocked.Exchange(ref _rented, null) is { } rented)
            BufferPool.Return(rented);
        base.Dispose(disposing);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _length;
        return true;
    }
}
