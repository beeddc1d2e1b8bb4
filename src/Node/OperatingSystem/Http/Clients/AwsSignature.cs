using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The credentials with which requests to AWS are signed.</summary>
/// <param name="Token">The session token of temporary credentials; empty for permanent ones.</param>
internal sealed record AwsKeys(string Id, Secret Key, Secret Token);

/// <summary>Signs requests with AWS Signature Version 4.</summary>
/// <seealso href="docs/decisions/0042-aws-signatures.md"/>
internal static class AwsSignature
{
    public const string TokenHeader = "X-Amz-Security-Token";

    private const string DateHeader = "X-Amz-Date";
    private const string Algorithm = "AWS4-HMAC-SHA256";

    /// <param name="request">The request. Its signed headers must already have their final values.</param>
    /// <param name="bodyHash">SHA-256 of the body in hexadecimal digits.</param>
    public static void Sign(
        HttpRequestMessage request, string bodyHash, AwsKeys keys, string region, string service, DateTimeOffset at)
    {
        var url = request.RequestUri!;
        var time = at.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var signed = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["host"] = request.Headers.Host ?? url.Authority, ["x-amz-date"] = time,
        };
        if (!keys.Token.IsEmpty) signed["x-amz-security-token"] = keys.Token.Reveal();
        if (request.Content is { } content && content.Headers.NonValidated.TryGetValues("Content-Type", out var type))
            signed["content-type"] = type.ToString().Trim();

        var names = string.Join(';', signed.Keys);
        string[] canonical =
        [
            request.Method.Method, PathOf(url), QueryOf(url),
            .. signed.Select(header => $"{header.Key}:{header.Value}"), "", names, bodyHash,
        ];
        var scope = $"{time[..8]}/{region}/{service}/aws4_request";
        var text = $"{Algorithm}\n{time}\n{scope}\n{HashOf(Encoding.UTF8.GetBytes(string.Join('\n', canonical)))}";
        var key = Encoding.UTF8.GetBytes("AWS4" + keys.Key.Reveal());
        foreach (var part in scope.Split('/')) key = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part));
        var signature = Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)));

        Set(request, DateHeader, time);
        Set(request, TokenHeader, keys.Token.Reveal());
        Set(request, "Authorization",
            $"{Algorithm} Credential={keys.Id}/{scope}, SignedHeaders={names}, Signature={signature}");
    }

    public static string HashOf(ReadOnlySpan<byte> body) => Convert.ToHexStringLower(SHA256.HashData(body));

    private static void Set(HttpRequestMessage request, string name, string value)
    {
        request.Headers.Remove(name); // a retried request still has the old value
        if (value.Length > 0) request.Headers.TryAddWithoutValidation(name, value);
    }

    /// <summary>Returns the canonical path, which is escaped once more than on the wire, as all services except S3
    /// require.</summary>
    private static string PathOf(Uri url) => string.Join('/', url.AbsolutePath.Split('/').Select(Uri.EscapeDataString));

    private static string QueryOf(Uri url) => string.Join('&', url.Query.TrimStart('?')
        .Split('&', StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Contains('=', StringComparison.Ordinal) ? pair : pair + "=")
        .Order(StringComparer.Ordinal));
}
