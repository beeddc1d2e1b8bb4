namespace Weir.Node.Alerting.Rules;

/// <summary>Decides when a certificate is due for renewal, whether a probe has seen it or Weir presents it.</summary>
internal static class CertificateExpiry
{
    /// <summary>Of a certificate's lifetime. ACME clients renew when a third is left, or earlier.</summary>
    private const double WarningShareMax = 0.25;

    /// <param name="shareLeft">Of its lifetime, up to 1.</param>
    /// <param name="days"><c>certificate_days</c>.</param>
    public static bool IsDue(TimeSpan left, double shareLeft, double days) =>
        left.TotalDays < days && shareLeft < WarningShareMax;
}
