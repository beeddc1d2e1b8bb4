using System.Net.Sockets;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Measures the bytes of a connection that wait for the pipeline: its batch and its socket's buffer.</summary>
internal sealed class ConnectionBacklog : IDisposable
{
    private readonly Socket _socket;
    private readonly ListenerProgress _progress;
    private readonly IDisposable _tracked;
    private readonly string _sender;
    private volatile int _sending;
    private long _sent;
    private long _reported;

    public ConnectionBacklog(SenderSocket sender, ListenerProgress progress)
    {
        _socket = sender.Socket;
        _progress = progress;
        _sender = $"{sender.Remote}";
        _tracked = progress.Track(Measure);
    }

    public bool HasSentLines => Interlocked.Read(ref _sent) > 0;

    public void BeginSend(int bytes)
    {
        _sending = bytes;
        _progress.Accept();
    }

    public void EndSend()
    {
        Interlocked.Add(ref _sent, _sending);
        _sending = 0;
    }

    public void Dispose() => _tracked.Dispose();

    private UnreadData? Measure()
    {
        var unread = _sending is > 0 and var sending ? sending + CountBuffered() : 0;
        // Report a lower backlog only when it has fallen by half. While the sender is throttled, the fill of the
        // socket's buffer varies with the TCP window.
        if (unread > _reported || unread <= _reported / 2) _reported = unread;
        return unread == 0 ? null : new UnreadData(_sender, Interlocked.Read(ref _sent), _reported, UnreadUnit.Bytes);
    }

    private long CountBuffered()
    {
        try
        {
            return _socket.Available;
        }
        catch (Exception closed) when (closed is ObjectDisposedException or SocketException)
        {
            return 0;
        }
    }
}
