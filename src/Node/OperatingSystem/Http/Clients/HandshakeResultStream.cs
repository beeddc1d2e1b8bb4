using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.OperatingSystem.Http.Certificates;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Explains a TLS connection that ends before its first byte. With TLS 1.3, the client's handshake is over
/// before the server checks its certificate, so a rejection surfaces in whichever read or write comes next.</summary>
/// <param name="own">The client's certificate; null if it has none.</param>
internal sealed class HandshakeResultStream(SslStream inner, X509Certificate2? own, ConnectionAttempt attempt)
    : SequentialStream
{
    private readonly bool _isHttp2 = inner.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;
    private volatile bool _isAccepted;
    private volatile bool _isDisposed;

    public override bool CanWrite => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _isAccepted ? inner.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _isAccepted ? inner.WriteAsync(buffer, cancellationToken) : WriteFirstAsync(buffer, cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        int read;
        try
        {
            read = await inner.ReadAsync(buffer, cancel);
        }
        catch (IOException failure) when (!_isDisposed)
        {
            throw Explain(failure);
        }

        // The runtime reads into an empty buffer to wait for data. A result of 0 then does not mean that the connection
        // was closed.
        if (read == 0 && !buffer.IsEmpty) throw Explain(null);
        _isAccepted = read > 0;
        return read;
    }

    private async ValueTask WriteFirstAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            await inner.WriteAsync(buffer, cancel);
        }
        catch (IOException failure) when (!_isDisposed && !_isAccepted)
        {
            throw Explain(failure);
        }
    }

    private IOException Explain(IOException? failure)
    {
        var alert = ClientCertificateException.FromAlert(failure, own);
        var rejection = alert ?? attempt.Rejection ?? GuessCause(failure);
        attempt.Rejection = rejection;
        return rejection;
    }

    /// <summary>Guesses why the connection ended without an alert. Some servers send none, and a reset can overtake
    /// one.</summary>
    private IOException GuessCause(IOException? failure)
    {
        if (failure?.GetBaseException() is CryptographicException) return failure;
        var guess = own is null
            ? "require a client certificate"
            : $"have rejected our client certificate {CertificateText.Describe(own)}";
        var text = "the server closed the connection after the TLS handshake, without a response: it may " + guess;
        // An HTTP/2 server sends data before any request, so its silence suggests a rejection. An HTTP/1.1 server may
        // just have failed on the request, so that counts as a certificate error only if Weir has a client certificate.
        return own is not null || _isHttp2 ? new ClientCertificateException(text) : new IOException(text);
    }
}
