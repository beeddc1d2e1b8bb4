using System.Net;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.OperatingSystem.Sockets;

/// <summary>A connection that carries log lines, and that reads them in bulk to save wakeups. A read that finds no data
/// can pause until a timer that the node's readers share (<see cref="ReadTick"/>) fires, while the kernel buffers the
/// lines. <see cref="ReadPace"/> decides whether the read pauses, and for how long.</summary>
/// <remarks>TLS and HTTP run on top of this stream, so their buffers are always emptied before a pause. A pause ends
/// early when the peer closes the connection, or when <see cref="TcpFullBytes"/> have arrived over TCP.</remarks>
/// <seealso href="docs/decisions/0058-quiet-sockets.md"/>
internal sealed class PacedSocketStream : SequentialStream
{
    /// <summary>The number of waiting bytes at which a TCP socket counts as full: half of Linux's initial receive
    /// window, and half of the initial window of an HTTP/2 stream.</summary>
    public const int TcpFullBytes = 32 * 1024;

    /// <summary>The number of waiting bytes at which a Unix socket counts as full. It holds 208 KiB, including the
    /// kernel's overhead.</summary>
    private const int UnixFullBytes = 128 * 1024;

    /// <summary>The estimated kernel overhead per newline. A container engine writes each line separately, which costs
    /// about 768 extra bytes in a Unix socket. With HTTP's chunked encoding, such a write has three newlines.</summary>
    private const int UnixBytesPerNewline = 256;

    /// <summary>A write of at least this size counts as a request, whose response is read at once. Shorter writes are
    /// HTTP/2 pings and window updates.</summary>
    private const int RequestBytesMin = 64;

    /// <summary>The delay before a blocked write is retried. That is rare, because requests are smaller than a socket's
    /// buffer.</summary>
    private static readonly TimeSpan WritePause = TimeSpan.FromMilliseconds(10);

    private readonly Socket _socket;
    private readonly ReadTick _tick;
    private readonly ReadPace _pace;
    private readonly Signal _wake = new();
    private readonly long _reader;
    private readonly bool _isUnix;
    private int _lowWaterBytes = 1;
    private bool _watchesOnlyEnd;
    private volatile bool _isDraining;

    /// <param name="socket">The socket, which this stream owns. No asynchronous call may have waited on it: see
    /// <see cref="SocketWatches"/>.</param>
    public PacedSocketStream(Socket socket, ReadTick tick)
    {
        socket.Blocking = false;
        _socket = socket;
        _tick = tick;
        _isUnix = socket.AddressFamily == AddressFamily.Unix;
        _pace = new ReadPace(tick, _isUnix ? UnixFullBytes : TcpFullBytes);
        _reader = SocketWatches.Shared.Add(_wake);
    }

    /// <summary>If false, all data is read, and so acknowledged, as soon as it arrives.</summary>
    public bool MayPause { get; init; } = true;

    /// <summary>Data has arrived that a paused read has not returned yet.</summary>
    public bool HasData => _socket.Available > 0;

    public override bool CanWrite => true;

    /// <summary>Connects over TCP without using .NET's asynchronous socket calls.</summary>
    /// <param name="socket">An unconnected socket, which the returned stream owns.</param>
    /// <exception cref="SocketException">The connection failed.</exception>
    public static async Task<PacedSocketStream> ConnectAsync(
        Socket socket, IPEndPoint target, ReadTick tick, CancellationToken cancel)
    {
        var stream = new PacedSocketStream(socket, tick);
        var isOpen = false;
        try
        {
            stream.BeginConnect(target);
            await stream._wake.WaitAsync(cancel);
            var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            isOpen = error == 0;
            return isOpen ? stream : throw new SocketException(error);
        }
        finally
        {
            if (!isOpen) await stream.DisposeAsync();
        }
    }

    /// <summary>From now on, reads return the data that has arrived and then the end of the stream.</summary>
    public void StopWaiting()
    {
        _isDraining = true;
        _wake.Set();
    }

    /// <summary>Waits for data. With an empty buffer it only waits.</summary>
    /// <exception cref="IOException">The connection broke, or was closed here.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            while (true)
            {
                var isDraining = _isDraining;
                if (TryRead(buffer.Span, out var read) || isDraining) return read;
                ScheduleWake();
                await _wake.WaitAsync(cancellationToken);
            }
        }
        catch (ObjectDisposedException)
        {
            throw new IOException("the connection was closed locally");
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Length >= RequestBytesMin)
        {
            _pace.ExpectAnswer();
            _wake.Set();
        }

        while (buffer.Length > 0)
        {
            var written = _socket.Send(buffer.Span, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock) await Task.Delay(WritePause, cancellationToken);
            else if (error != SocketError.Success) throw Broken(error);
            else buffer = buffer[written..];
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            SocketWatches.Shared.Remove(_reader);
            _socket.Dispose();
            _wake.Set();
        }

        base.Dispose(disposing);
    }

    private void BeginConnect(IPEndPoint target)
    {
        try
        {
            _socket.Connect(target);
        }
        catch (SocketException pending) when (pending.SocketErrorCode is SocketError.WouldBlock)
        {
            // The socket becomes writable when the attempt has ended.
        }

        SocketWatches.Shared.Watch(_socket.SafeHandle, LibC.EpollOut, _reader);
    }

    /// <returns>False if no data has arrived yet.</returns>
    private bool TryRead(Span<byte> buffer, out int read)
    {
        read = 0;
        Span<byte> next = stackalloc byte[1];
        SocketError error;
        if (buffer.IsEmpty) _socket.Receive(next, SocketFlags.Peek, out error);
        else read = _socket.Receive(buffer, SocketFlags.None, out error);
        if (error == SocketError.WouldBlock) return false;
        if (error != SocketError.Success) throw Broken(error);
        _pace.NoteRead(_isUnix ? read + UnixBytesPerNewline * (long)buffer[..read].Count((byte)'\n') : read);
        return true;
    }

    private void ScheduleWake()
    {
        var pause = MayPause ? _pace.ChoosePause() : TimeSpan.Zero;
        var isPaused = pause > TimeSpan.Zero;
        if (isPaused) _tick.Schedule(_wake, pause);
        // Set the low-water mark only for TCP, because Linux ignores it when it polls a Unix socket.
        if (!_isUnix) SetLowWater(isPaused ? TcpFullBytes : 1);
        // During a pause, epoll watches a Unix socket only for the end of the connection. If that one-shot watch is
        // already set, it need not be renewed: had it fired, the connection would have ended, and no read would be
        // waiting.
        var watchesOnlyEnd = isPaused && _isUnix;
        if (watchesOnlyEnd && _watchesOnlyEnd) return;
        SocketWatches.Shared.Watch(_socket.SafeHandle, watchesOnlyEnd ? 0 : LibC.EpollIn, _reader);
        _watchesOnlyEnd = watchesOnlyEnd;
    }

    private void SetLowWater(int bytes)
    {
        if (bytes == _lowWaterBytes) return;
        _lowWaterBytes = bytes;
        try
        {
            _socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReceiveLowWater, bytes);
        }
        catch (SocketException)
        {
            // A sandbox without this option wakes the reader for each packet, which only costs CPU.
        }
    }

    private static IOException Broken(SocketError error)
    {
        var cause = new SocketException((int)error);
        return new IOException(cause.Message, cause);
    }
}
