using System.Net;
using System.Net.Sockets;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>An accepted connection, and how long its sender has been silent. The connection's loop reports, and the
/// listener reads, when it needs room for another sender.</summary>
internal sealed class SenderSocket(Socket socket, TimeProvider time)
{
    private const long Busy = long.MinValue;

    // The kernel drops a peer that has not answered for six minutes. A shorter outage of the network keeps the
    // connection, whose sender would otherwise lose its next line.
    private const int KeepAliveSeconds = 60;
    private const int ProbeSeconds = 30;
    private const int Probes = 10;

    /// <summary>A connection that has sent nothing for this long since it was opened is probably no sender.</summary>
    private static readonly TimeSpan UnusedAfter = TimeSpan.FromMinutes(2);

    private long _silentSince = time.GetTimestamp();
    private volatile bool _hasSent;

    public Socket Socket => socket;

    /// <summary>The sender. An IPv4 sender has its IPv4 address, also on a socket for both families.</summary>
    public IPEndPoint Remote { get; } = Unmap((IPEndPoint)socket.RemoteEndPoint!);

    /// <summary>Null while data of the sender is being handled, which includes waiting for the pipeline.</summary>
    public TimeSpan? Silence
    {
        get
        {
            var since = Volatile.Read(ref _silentSince);
            return since == Busy ? null : time.GetElapsedTime(since);
        }
    }

    public bool IsUnused => !_hasSent && Silence >= UnusedAfter;

    public void NoteData()
    {
        _hasSent = true;
        Volatile.Write(ref _silentSince, Busy);
    }

    public void NoteWaiting() => Interlocked.CompareExchange(ref _silentSince, time.GetTimestamp(), Busy);

    /// <summary>Turns on TCP keep-alive, and makes a close orderly.</summary>
    public void SetOptions()
    {
        try
        {
            // A connection that arrived on systemd's socket during a restart can inherit a linger time of 0 from the
            // previous process. Its close would then be a reset.
            socket.LingerState = new LingerOption(enable: false, seconds: 0);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        }
        catch (SocketException)
        {
            // In a sandbox without these options, a dead peer stays until the listener needs its place.
        }
    }

    /// <summary>Makes the connection's loop read the data that has arrived, and then end as if the sender had closed
    /// the connection.</summary>
    /// <returns>False if unread data shows that the sender is active.</returns>
    public bool TryEnd()
    {
        try
        {
            if (socket.Available > 0) return false;
            socket.Shutdown(SocketShutdown.Receive);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }

        return true;
    }

    private static IPEndPoint Unmap(IPEndPoint remote) =>
        remote.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(remote.Address.MapToIPv4(), remote.Port) : remote;
}
