using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.Platform.Http;

/// <summary>What one side of a TLS connection shows of itself.</summary>
internal static class CertificateChain
{
    /// <param name="pem">The certificate, then the intermediate authorities that the other side may not know.</param>
    /// <exception cref="CryptographicException">One is malformed, or the key is not the certificate's.</exception>
    public static SslStreamCertificateContext Of(string pem, string? key)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        try
        {
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, key), chain, offline: true);
        }
        catch (ArgumentException otherKey)
        {
            throw new CryptographicException("the key does not match the certificate", otherKey);
        }
    }
}
