using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>Loads the certificate chain and key that Weir presents in a TLS handshake.</summary>
internal static class CertificateChain
{
    private const string Ed25519 = "1.3.101.112", Ed448 = "1.3.101.113";

    /// <param name="pem">The certificate, then the intermediate authorities that the other side may not know.</param>
    /// <exception cref="CryptographicException">A certificate or the key is malformed, or the key does not match the
    /// certificate.</exception>
    public static SslStreamCertificateContext Of(string pem, string? key)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        var algorithm = chain.Count > 0 ? chain[0].GetKeyAlgorithm() : "";
        if (algorithm is Ed25519 or Ed448)
        {
            throw new CryptographicException($"{(algorithm == Ed448 ? "Ed448" : "Ed25519")} keys are not supported: "
                + "use a certificate with an RSA or ECDSA (P-256, P-384, P-521) key");
        }

        try
        {
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, key), chain, offline: true);
        }
        catch (ArgumentException otherKey)
        {
            throw new CryptographicException("the key does not match the certificate", otherKey);
        }
        catch (CryptographicException unreadable) when (IsEncrypted(key ?? pem))
        {
            throw new CryptographicException(
                "the key is encrypted: remove its passphrase with openssl pkey -in OLD.key -out NEW.key", unreadable);
        }
    }

    /// <summary>Whether a PEM key is encrypted. PKCS #8 marks that with its own label, and OpenSSL's traditional format
    /// with a header.</summary>
    private static bool IsEncrypted(string key) =>
        key.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
        || key.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal);
}
