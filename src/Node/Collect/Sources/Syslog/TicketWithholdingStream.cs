using System.Net.Security;
using System.Security.Authentication;
using Weir.Node.OperatingSystem;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>The stream below a listener's TLS. It withholds the session tickets that end a TLS 1.3 handshake.</summary>
/// <remarks>Most syslog senders never read. Closing a socket with unread data resets the connection, and the sender's
/// kernel discards the lines that it has not sent yet. .NET sends tickets even if resumption is turned off.</remarks>
internal sealed class TicketWithholdingStream : SequentialStream
{
    private readonly Stream _connection;
    private byte[] _unsent = []; // handshake records that are written but not yet sent
    private bool _isEstablished;

    private TicketWithholdingStream(Stream connection) => _connection = connection;

    public override bool CanWrite => true;

    /// <summary>Runs the server's side of a handshake.</summary>
    /// <param name="connection">The underlying stream, which the returned stream owns.</param>
    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    public static async Task<SslStream> AuthenticateAsync(
        Stream connection, SslServerAuthenticationOptions options, CancellationToken cancel)
    {
        var below = new TicketWithholdingStream(connection);
        var secured = new SslStream(below);
        try
        {
            await secured.AuthenticateAsServerAsync(options, cancel);
        }
        catch (AuthenticationException)
        {
            await below.SendAsync(cancel); // send the TLS alert that tells the client why
            throw;
        }

        below._isEstablished = true;
        // Up to TLS 1.2, send the remaining handshake records, because the client waits for them. With TLS 1.3, they
        // are only the session tickets, which are withheld.
#pragma warning disable CA5398 // tests the negotiated version, and selects none
        if (secured.SslProtocol < SslProtocols.Tls13) await below.SendAsync(cancel);
#pragma warning restore CA5398
        return secured;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _isEstablished ? _connection.ReadAsync(buffer, cancellationToken) : ReadAnswerAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // Append to the unsent records. TLS records are numbered, so withheld tickets must be sent before any later
        // record.
        _unsent = [.. _unsent, .. buffer.Span];
        return _isEstablished ? SendAsync(cancellationToken) : ValueTask.CompletedTask;
    }

    // Flushing does nothing. Handshake records are sent when the handshake reads the client's answer.
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        if (disposing) _connection.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadAnswerAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        await SendAsync(cancel);
        return await _connection.ReadAsync(buffer, cancel);
    }

    private ValueTask SendAsync(CancellationToken cancel)
    {
        var records = _unsent;
        _unsent = [];
        return _connection.WriteAsync(records, cancel);
    }
}
