using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Weir.Node.OperatingSystem.Http.Certificates;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The server has rejected Weir's certificate or the lack of one, or behaves as if it had.</summary>
internal sealed class ClientCertificateException(string message) : IOException(message)
{
    /// <summary>OpenSSL's error code for a received alert is 1000 plus its number, in the lowest bits.</summary>
    private const int ReasonMask = 0xFFF, AlertOffset = 1000;

    /// <param name="own">The client's certificate; null if it has none.</param>
    /// <returns>Null unless the failure is an alert about a certificate (RFC 8446, section 6).</returns>
    public static ClientCertificateException? FromAlert(Exception? failure, X509Certificate2? own)
    {
        var code = FailureText.Find<CryptographicException>(failure)?.HResult ?? 0;
        var alert = ((code & ReasonMask) - AlertOffset) switch
        {
            42 => "bad certificate",
            43 => "unsupported certificate",
            44 => "certificate revoked",
            45 => "certificate expired",
            46 => "certificate unknown",
            48 => "unknown CA",
            51 when own is not null => "invalid signature",
            116 => "certificate required",
            _ => null,
        };
        if (alert is null) return null;
        return new ClientCertificateException(own is null
            ? "TLS handshake failed: the server requires a client certificate, and none is configured"
            : $"TLS handshake failed: the server rejected our client certificate {CertificateText.Describe(own)}: "
                + alert);
    }
}
