using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Reads the credentials of a request, and compares them in constant time.</summary>
internal static class RequestCredentials
{
    /// <summary>Carries the admin token, so that <c>Authorization</c> is free for the password of a proxy.</summary>
    public const string TokenHeader = "X-Weir-Token";

    private const string BasicScheme = "Basic";
    private const string BearerScheme = "Bearer";

    /// <summary>Hashes a secret. Hashes have a fixed length, so the time of a comparison does not reveal the secret's
    /// length.</summary>
    public static byte[] HashOf(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));

    /// <returns>The hash of the bearer token; null where there is none.</returns>
    public static byte[]? TokenOf(HttpRequest request) => ParameterOf(request, BearerScheme) is { } token
        ? HashOf(token) : null;

    /// <returns>The bearer token; "" where there is none.</returns>
    public static string GetBearer(HttpRequest request) => ParameterOf(request, BearerScheme) ?? "";

    /// <summary>Whether a token has the form of an operator or reader token. Only a writer can verify such a
    /// token.</summary>
    public static bool IsClusterToken(string token) => token.StartsWith("weir-operator-", StringComparison.Ordinal)
        || token.StartsWith("weir-reader-", StringComparison.Ordinal);

    public static bool IsPassword(HttpRequest request, HttpBasicOptions basic)
    {
        if (ParameterOf(request, BasicScheme) is not { } given) return false;
        var decoded = new byte[given.Length];
        if (!Convert.TryFromBase64String(given, decoded, out var length)) return false;
        return CryptographicOperations.FixedTimeEquals(
            SHA256.HashData(decoded.AsSpan(0, length)), HashOf($"{basic.Username}:{basic.Password.Reveal()}"));
    }

    private static string? ParameterOf(HttpRequest request, string scheme) =>
        AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out var given)
        && scheme.Equals(given.Scheme, StringComparison.OrdinalIgnoreCase) ? given.Parameter : null;
}
