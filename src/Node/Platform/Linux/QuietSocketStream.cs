using System.Net.Sockets;

namespace Weir.Node.Platform.Linux;

/// <summary>A connection on which little comes, or is read now and then: what comes meanwhile wakes nobody.</summary>
/// <param name="socket">Connected; owned.</param>
internal sealed class QuietSocketStream(Socket socket) : Stream
{
    /// <summary>Requests are shorter than what a socket holds, so this is rare.</summary>
    private static readonly TimeSpan WritePause = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _closed = new();

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Waits for data. With an empty buffer it only waits.</summary>
    /// <exception cref="IOException">The connection broke, or was closed here.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (TryRead(buffer.Span, out var read)) return read;
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closed.Token);
            try
            {
                await SocketWatches.Shared.WaitAsync(socket, either.Token);
            }
            catch (Exception fault) when (fault is ObjectDisposedException
                || (fault is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                throw Closed();
            }
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (buffer.Length > 0)
        {
            var written = socket.Send(buffer.Span, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock) await Task.Delay(WritePause, cancellationToken);
            else if (error != SocketError.Success) throw Broken(error);
            else buffer = buffer[written..];
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
        // Nothing is held back.
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _closed.Cancel();
            socket.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <returns>False: there is nothing yet.</returns>
    private bool TryRead(Span<byte> buffer, out int read)
    {
        read = 0;
        try
        {
            if (buffer.IsEmpty) return socket.Poll(TimeSpan.Zero, SelectMode.SelectRead);
            read = socket.Receive(buffer, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock) return false;
            return error == SocketError.Success ? true : throw Broken(error);
        }
        catch (ObjectDisposedException)
        {
            throw Closed();
        }
    }

    private static IOException Closed() => new("the connection was closed locally");

    private static IOException Broken(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new IOException(cause.Message, cause);
    }
}
