using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Http.Certificates;

/// <summary>Names certificates and their dates in messages.</summary>
internal static class CertificateText
{
    /// <summary>Names are truncated to this length, because the peer chooses them, and the rest of a message must still
    /// fit.</summary>
    private const int NameLengthMax = 100;

    /// <returns>For example <c>"CN=loki" (expired on 2026-01-31 12:00 UTC)</c>.</returns>
    public static string Describe(X509Certificate2 certificate)
    {
        var now = TimeProvider.System.GetUtcNow();
        var name = Quote(certificate.Subject.Length > 0 ? certificate.Subject : ListNames(certificate));
        if (now < certificate.NotBefore.ToUniversalTime())
            return $"{name} (not valid before {Format(certificate.NotBefore)})";
        var hasExpired = now > certificate.NotAfter.ToUniversalTime();
        return $"{name} ({(hasExpired ? "expired on" : "valid until")} {Format(certificate.NotAfter)})";
    }

    public static string Quote(string name) => $"\"{FaultText.Cut(name, NameLengthMax).ReplaceLineEndings(" ")}\"";

    public static string Format(DateTime date) =>
        date.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>The host names and addresses that the certificate is for.</summary>
    public static string ListNames(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        if (names is null) return certificate.Subject;
        var hosts = names.EnumerateDnsNames();
        var addresses = names.EnumerateIPAddresses().Select(address => address.ToString());
        return string.Join(", ", hosts.Concat(addresses));
    }
}
