using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Identifies the account that an endpoint pushes with, by 32 bits of a hash.</summary>
internal static class EndpointAccount
{
    public static bool IsTenantHeader(string name) => name.Equals("X-Scope-OrgID", StringComparison.OrdinalIgnoreCase);

    public static bool HasTenantHeader(IReadOnlyDictionary<string, string> headers, HttpClientOptions http) =>
        headers.Keys.Concat(http.HttpHeaders.Keys).Concat(http.HttpHeaderFiles.Keys).Any(IsTenantHeader);

    /// <summary>Hashes tenant and account, without the address of the server.</summary>
    public static long Hash(
        IEndpointOptions endpoint, IReadOnlyDictionary<string, string> headers, HttpClientOptions http,
        EndpointTenantOptions tenants)
    {
        var url = HttpAddress.Parse(endpoint.Url);
        // With AWS and Azure, the URL names the workspace, so another URL is another account.
        var workspace = http is { SigV4: null, AzureAd: null } ? "" : endpoint.Url;
        var scope = string.Join(
            '\n', endpoint.TenantId, url.UserInfo.Split(':')[0], url.Query, http.Tls?.CertificatePem, workspace);
        var accounts = tenants.Entries.Select(tenant => Hash(
            tenant.Id + tenant.Credentials.Tls?.CertificatePem, headers, tenant.Credentials.ApplyTo(http)));
        return Hash(scope + tenants.File + string.Join('\n', accounts.Order()), headers, http);
    }

    /// <summary>Hashes the credentials and headers. The password of basic authentication is left out, because it
    /// changes more often than the user.</summary>
    /// <remarks>Spools store the result, so a change to the calculation makes it differ from the stored
    /// hashes.</remarks>
    public static long Hash(string scope, IReadOnlyDictionary<string, string> headers, HttpClientOptions http)
    {
        var user = http.BasicAuth?.Username + http.BasicAuth?.UsernameFile;
        string?[] parts =
        [
            scope, user, http.BearerToken?.Reveal(), http.BearerTokenFile,
            http.Authorization?.Credentials?.Reveal(), http.Authorization?.CredentialsFile, http.OAuth2?.ClientId,
            http.Tls?.CertificateFile,
            .. headers.Select(header => $"{header.Key}={header.Value}").Order(StringComparer.Ordinal),
            .. http.HttpHeaders.SelectMany(header => header.Value.Select(value => $"{header.Key}={value.Reveal()}"))
                .Order(StringComparer.Ordinal),
            .. http.HttpHeaderFiles.SelectMany(header => header.Value.Select(path => $"{header.Key}<{path}"))
                .Order(StringComparer.Ordinal),
        ];
        return BinaryPrimitives.ReadUInt32LittleEndian(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', parts))));
    }
}
