using System.Net.Http.Headers;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Fetches tokens for the identity in Azure's standard environment variables: an application with a secret, a
/// workload identity, or else the machine's managed identity.</summary>
/// <param name="environment">Returns an environment variable's value, or null if it is not set.</param>
internal sealed class AzureTokens(IReadOnlyList<string> scopes, Func<string, string?> environment, TimeProvider time)
    : TokenCredentials(Block, CreateClient(environment, time), time)
{
    private const string Block = "oauth_config";
    private const string Secret = "AZURE_CLIENT_SECRET";
    private const string TokenFile = "AZURE_FEDERATED_TOKEN_FILE";

    /// <summary>The timeout of a token request, as in Alloy.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>The assumed lifetime of a token without an expiry time.</summary>
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromHours(1);

    /// <exception cref="CredentialException">No token could be obtained.</exception>
    public async Task<Expiring<string>> GetAsync(CancellationToken cancel)
    {
        var (header, lasts) = await FetchAsync(cancel);
        return new(header.Parameter!, lasts == TimeSpan.MaxValue ? LifetimeMax : lasts + ExpiryMargin);
    }

    protected override async Task<Expiring<AuthenticationHeaderValue>> FetchAsync(CancellationToken cancel)
    {
        using var request = IsApplication(environment) ? await AskAuthorityAsync(cancel) : AskMachine();
        try
        {
            using var answer = await Http.SendAsync(request, cancel);
            return await ReadAsync(answer, cancel);
        }
        catch (Exception fault) when (fault is HttpRequestException and not CredentialException
            or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw new CredentialException(
                $"{Block}: {request.RequestUri!.Host} did not return a token: {FailureText.Of(fault)}");
        }
    }

    private static bool IsApplication(Func<string, string?> environment) =>
        !string.IsNullOrEmpty(environment(Secret)) || !string.IsNullOrEmpty(environment(TokenFile));

    private static HttpClient CreateClient(Func<string, string?> environment, TimeProvider time)
    {
        // Use a proxy only for an application's token request. The instance metadata service, which serves managed
        // identities, is not reachable through one.
        var proxy = new ProxyOptions { FromEnvironment = IsApplication(environment) };
        var client = HttpClients.Create(new HttpClientOptions { Proxy = proxy }, time);
        client.Timeout = Timeout;
        return client;
    }

    private async Task<HttpRequestMessage> AskAuthorityAsync(CancellationToken cancel)
    {
        if (Find("AZURE_TENANT_ID") is not { } tenant || Find("AZURE_CLIENT_ID") is not { } client)
            throw new CredentialException($"{Block}: AZURE_TENANT_ID or AZURE_CLIENT_ID is not set");
        var form = new Dictionary<string, string>
        {
            ["grant_type"] = "client_credentials", ["client_id"] = client, ["scope"] = string.Join(' ', scopes),
        };
        if (Find(Secret) is { } secret) form["client_secret"] = secret;
        else
        {
            form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
            form["client_assertion"] = await new SecretFile(TokenFile, null, Find(TokenFile)!).ReadAsync(cancel);
        }

        var address = AddressOf(
            "AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com",
            $"{Uri.EscapeDataString(tenant)}/oauth2/v2.0/token");
        return new HttpRequestMessage(HttpMethod.Post, address) { Content = new FormUrlEncodedContent(form) };
    }

    private HttpRequestMessage AskMachine()
    {
        var resource = new AzureAdOptions { Scope = scopes[0] }.Resource;
        return AzureIdentityCredentials.CreateRequest(AddressOf(
            AzureIdentityCredentials.MachineVariable, AzureIdentityCredentials.Machine,
            AzureIdentityCredentials.FormatPath(resource, Find("AZURE_CLIENT_ID"))));
    }

    private Uri AddressOf(string variable, string otherwise, string path) =>
        HttpAddress.TryParse($"{(Find(variable) ?? otherwise).TrimEnd('/')}/{path}", out var address, out _)
            ? address : throw new CredentialException($"{Block}: {variable} is not an HTTP or HTTPS URL");

    private string? Find(string variable) => environment(variable) is { Length: > 0 } value ? value : null;
}
