using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>Parses and checks the arguments that the <c>tls</c> blocks of OpenTelemetry clients and listeners
/// share.</summary>
public static class TlsArguments
{
    private const string VersionHint = "use \"1.2\" or \"1.3\"";
    private const string OpenSslHint = "set them in the OpenSSL configuration of the system, or in OPENSSL_CONF";

    /// <summary>Parses the minimum and maximum TLS versions. A value that <see cref="WarnOfVersions"/> warns about
    /// counts as not set.</summary>
    public static (TlsVersion Min, TlsVersion Max) ParseVersions(string least, string most)
    {
        _ = TryParseVersion(least, out var min);
        _ = TryParseVersion(most, out var max);
        return (min, max < (min == TlsVersion.Default ? TlsVersion.Tls12 : min) ? TlsVersion.Default : max);
    }

    public static void WarnOfVersions(OptionProblems problems, string least, string most)
    {
        if (!TryParseVersion(least, out _))
            problems.Warn("min_version", $"\"{least}\" is not a TLS version, so it has no effect", VersionHint);
        if (most.Length > 0 && ParseVersions(least, most).Max == TlsVersion.Default)
        {
            problems.Warn(
                "max_version", $"\"{most}\" is not a TLS version at or above min_version, so it has no effect",
                VersionHint);
        }
    }

    public static void WarnOfAlgorithms(
        OptionProblems problems, IReadOnlyList<string> suites, IReadOnlyList<string> curves)
    {
        if (suites.Count > 0) problems.Warn("cipher_suites", "it has no effect", OpenSslHint);
        if (curves.Count > 0) problems.Warn("curve_preferences", "it has no effect", OpenSslHint);
    }

    internal static bool TryParseVersion(string text, out TlsVersion version)
    {
        (version, var isKnown) = text.Replace("TLS", "", StringComparison.OrdinalIgnoreCase).Trim() switch
        {
            "" => (TlsVersion.Default, true),
            "1.0" or "10" => (TlsVersion.Tls10, true),
            "1.1" or "11" => (TlsVersion.Tls11, true),
            "1.2" or "12" => (TlsVersion.Tls12, true),
            "1.3" or "13" => (TlsVersion.Tls13, true),
            _ => (TlsVersion.Default, false),
        };
        return isKnown;
    }
}
