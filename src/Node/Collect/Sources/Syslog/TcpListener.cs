using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Sockets;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Accepts TCP connections, and runs a loop for each.</summary>
/// <param name="supervisor">The listener's supervisor, which is the parent of the connections.</param>
internal sealed class TcpListener(
    SyslogContext context, ListenerProgress progress, Supervisor supervisor, ListenSocket socket,
    Func<SyslogForm> form)
{
    /// <summary>Maximum number of connections per listener. A further one replaces the longest idle one.</summary>
    public const int ConnectionsMax = 1024;

    /// <summary>The listen backlog. It has room for all senders reconnecting after a restart. The kernel caps it at
    /// <c>net.core.somaxconn</c>.</summary>
    private const int BacklogMax = 4096;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>If the port stays open after a stop, senders have this long to finish and connect again.</summary>
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(1);

    /// <summary>A failed connection is never restarted, because the sender opens a new one.</summary>
    private static readonly RestartPolicy Never = new(0, TimeSpan.Zero, TimeSpan.Zero, TimeSpan.MaxValue);

    private readonly List<(SenderSocket Sender, Task Serving)> _connections = [];
    private readonly List<Task> _ending = []; // connections that have made room, and may still hand over their lines

    // Set once a sender has reset a connection after sending lines. New connections are then read without pauses: a
    // pause delays ACKs, so lines wait in the sender's kernel, which discards them at a reset.
    private volatile bool _hasResettingSender;

    /// <summary>Runs until the listener is stopped, or another listener takes over its port. All connections have ended
    /// when the task completes.</summary>
    /// <exception cref="SocketException">The socket can no longer accept connections.</exception>
    /// <exception cref="ComponentException">The certificate cannot be used.</exception>
    public async Task RunAsync()
    {
        var tls = form().Options.UsedTls is { } options ? new ListenerTls(context.Host, options) : null;
        socket.Socket.Listen(BacklogMax);
        using var all = new CancellationTokenSource();
        try
        {
            while (true)
            {
                var sender = new SenderSocket(await socket.Socket.AcceptAsync(socket.Token), context.Host.Time);
                _connections.RemoveAll(connection => connection.Serving.IsCompleted);
                _ending.RemoveAll(serving => serving.IsCompleted);
                if (_connections.Count >= ConnectionsMax && !TryMakeRoom())
                {
                    sender.Socket.Dispose();
                    ReportOverflow(sender);
                    continue;
                }

                _connections.Add((sender, supervisor
                    .CreateChild($"{sender.Remote}", "connection", $"{context.Host.Id} connection")
                    .RunAsync(stop => ServeAsync(sender, tls, stop), Never, all.Token)));
            }
        }
        finally
        {
            socket.Release();
            var ended = Task.WhenAll(_connections.Select(connection => connection.Serving).Concat(_ending));
            if (socket.StaysOpen)
            {
                await ended.WaitAsync(ReconnectTime, context.Host.Time)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await all.CancelAsync();
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends a connection that was never used, or else the one that has been silent for the longest.</summary>
    /// <returns>False if no connection is idle, as under backpressure.</returns>
    private bool TryMakeRoom()
    {
        if (_ending.Count >= ConnectionsMax) return false;
        var idle = _connections.Where(connection => connection.Sender.Silence is not null)
            .OrderByDescending(connection => (connection.Sender.IsUnused, connection.Sender.Silence));
        foreach (var connection in idle)
        {
            var isUnused = connection.Sender.IsUnused;
            if (!connection.Sender.TryEnd()) continue;
            _connections.Remove(connection);
            _ending.Add(connection.Serving);
            if (isUnused) context.Metrics.ClosedForIdleness.Increment();
            else ReportOverflow(connection.Sender);
            return true;
        }

        return false;
    }

    /// <summary>Reports a sender whose connection was closed for lack of room. It may lose its next line.</summary>
    private void ReportOverflow(SenderSocket closed)
    {
        context.Metrics.ClosedForTooMany.Increment();
        progress.Overflow(form().Options.Address, ConnectionsMax);
        context.Host.Events.Log.Write(LogSeverity.Warn, context.Host.Id, "too many connections: closed one",
            new LogField("sender", $"{closed.Remote}"), new LogField("connections", ConnectionsMax));
    }

    private async Task ServeAsync(SenderSocket sender, ListenerTls? tls, CancellationToken cancel)
    {
        context.Metrics.Connections.Add(1L);
        var accepted = sender.Socket;
        var address = sender.Remote.Address;
        try
        {
            sender.SetOptions();
            await using var plain = new PacedSocketStream(accepted, ReadTick.For(context.Host.Time))
            {
                MayPause = !_hasResettingSender,
            };
            var peer = await context.Peers.FindAsync(address, form().NamesPeers, cancel);
            Stream stream = tls is null ? plain : await HandshakeAsync(plain, tls, cancel);
            await using var moving = socket.Token.Register(() => AskToReconnect(accepted));
            using var backlog = new ConnectionBacklog(sender, progress);
            await ReadAsync(new SyslogConnection(context, sender, backlog, plain, stream, peer, form), backlog, cancel);
        }
        catch (Exception refused) when (refused is AuthenticationException or TimeoutException)
        {
            context.Metrics.ClosedForTls.Increment();
            if (refused is AuthenticationException) progress.FailHandshake($"{address}", FailureText.Of(refused));
            context.Host.Events.Log.Write(LogSeverity.Warn, context.Host.Id, "a TLS handshake failed",
                new LogField("reason", FailureText.Of(refused)));
        }
        catch (Exception broken) when (broken is IOException or SocketException)
        {
            context.Host.Events.Log.Write(LogSeverity.Debug, context.Host.Id, "a sender's connection was interrupted",
                new LogField("reason", FailureText.Of(broken)));
        }
        finally
        {
            accepted.Dispose();
            context.Metrics.Connections.Add(-1L);
        }
    }

    /// <summary>Closes only this side of the connection. Senders such as rsyslog look for that before they write, and
    /// connect again. Lines that are on their way are still read, whereas a full close would discard them.</summary>
    private void AskToReconnect(Socket accepted)
    {
        try
        {
            if (socket.StaysOpen) accepted.Shutdown(SocketShutdown.Send);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }

    private async Task ReadAsync(SyslogConnection connection, ConnectionBacklog backlog, CancellationToken cancel)
    {
        try
        {
            await connection.RunAsync(cancel);
        }
        catch (IOException broken)
            when (broken.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The health checks of load balancers also end with a reset, but send no lines.
            if (backlog.HasSentLines) _hasResettingSender = true;
            throw;
        }
    }

    private Task<SslStream> HandshakeAsync(Stream stream, ListenerTls tls, CancellationToken cancel) =>
        TicketWithholdingStream.AuthenticateAsync(stream, tls.GetOptions(), cancel)
            .WaitAsync(HandshakeTimeout, context.Host.Time, cancel);
}
