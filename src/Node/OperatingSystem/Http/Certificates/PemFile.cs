using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>Reads a file of certificates or a key, and explains the binary formats that are mistaken for PEM.</summary>
internal static class PemFile
{
    /// <exception cref="CryptographicException">The file is DER, which includes PKCS #7 and #12.</exception>
    public static string Read(string path)
    {
        var bytes = File.ReadAllBytes(path);
        var isEncoded = AsnDecoder.TryReadEncodedValue(
            bytes, AsnEncodingRules.BER, out var tag, out _, out _, out var length);
        if (isEncoded && tag == Asn1Tag.Sequence && length == bytes.Length)
        {
            throw new CryptographicException($"{Path.GetFileName(path)} is binary DER, but must be PEM: convert a "
                + "certificate with openssl x509 -inform der, a key with openssl pkey -inform der, a .pfx with "
                + "openssl pkcs12 -nodes, and a .p7b with openssl pkcs7 -inform der -print_certs");
        }

        // StreamReader detects the encoding from a byte order mark.
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }

    /// <summary>Parses a CA bundle. As in Go, a damaged certificate is skipped, and does not make the others
    /// unusable.</summary>
    public static X509Certificate2Collection ParseBundle(ReadOnlySpan<char> pem)
    {
        var certificates = new X509Certificate2Collection();
        while (PemEncoding.TryFind(pem, out var block))
        {
            try
            {
                certificates.ImportFromPem(pem[block.Location]);
            }
            catch (CryptographicException)
            {
                // If a peer needs this CA, the error of its handshake names the unknown issuer.
            }

            pem = pem[block.Location.End..];
        }

        return certificates;
    }
}
