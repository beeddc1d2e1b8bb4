using System.Buffers;
using System.Net;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>A body in pieces, written to the connection without joining them.</summary>
internal sealed class PushContent : HttpContent
{
    private readonly Func<bool>? _mayLeave;
    private readonly long _length;
    private byte[]? _rented;
    private int _begun;
    private int _writing;

    /// <param name="options">Say what it is and how it is compressed.</param>
    /// <param name="mayLeave">Asked when the body is to be written; where it may not, the request fails. Null: it
    /// may.</param>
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

    /// <summary>Memory of the shared pool that the pieces are in. It is given back with this.</summary>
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
        // Over HTTP/2 the answer may come before the body has left. Then its memory is not used again.
        if (Volatile.Read(ref _writing) == 0 && Interlocked.Exchange(ref _rented, null) is { } rented)
            ArrayPool<byte>.Shared.Return(rented);
        base.Dispose(disposing);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _length;
        return true;
    }
}
