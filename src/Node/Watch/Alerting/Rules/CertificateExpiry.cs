namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Decides when a certificate is due for renewal, whether a probe has seen it or Weir presents it.</summary>
internal static class CertificateExpiry
{
    /// <summary>A warning requires that less than this share of the lifetime is left. ACME clients renew when a third
    /// is left, or earlier.</summary>
    private const double WarningShareMax = 0.25;

    /// <param name="shareLeft">The share of the certificate's lifetime that is left, up to 1.</param>
    /// <param name="days"><c>certificate_days</c>.</param>
    public static bool IsDue(TimeSpan left, double shareLeft, double days) =>
        left.TotalDays < days && shareLeft < WarningShareMax;
}
