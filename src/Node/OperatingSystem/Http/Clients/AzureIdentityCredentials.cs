using System.Net.Http.Headers;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Gets tokens for an Azure managed identity from the metadata service of the machine that this process runs
/// on.</summary>
internal sealed class AzureIdentityCredentials : TokenCredentials
{
    public const string Machine = "http://169.254.169.254";

    /// <summary>The environment variable that overrides the metadata service's address, as in Azure's own
    /// SDKs.</summary>
    public const string MachineVariable = "AZURE_POD_IDENTITY_AUTHORITY_HOST";

    /// <summary>The request timeout. Outside Azure, the metadata address does not respond.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Uri _address;

    /// <param name="environment">Returns the value of an environment variable, or null if it is not set.</param>
    public AzureIdentityCredentials(AzureAdOptions options, Func<string, string?> environment, TimeProvider time)
        : base("azuread", new HttpClient(HttpClients.CreateHandler(new HttpClientOptions(), time))
        {
            Timeout = Timeout,
        }, time)
    {
        var machine = environment(MachineVariable) is { Length: > 0 } host ? host : Machine;
        _address = new Uri($"{machine.TrimEnd('/')}/{FormatPath(options.Resource, options.ManagedIdentity!.ClientId)}");
    }

    /// <param name="client">The client id of a user-assigned identity; null for the machine's own identity.</param>
    public static string FormatPath(string resource, string? client) =>
        $"metadata/identity/oauth2/token?api-version=2018-02-01&resource={Uri.EscapeDataString(resource)}"
        + (client is null ? "" : $"&client_id={Uri.EscapeDataString(client)}");

    /// <summary>Creates a token request with the <c>Metadata</c> header, which the service requires because a
    /// redirected browser cannot send it.</summary>
    public static HttpRequestMessage CreateRequest(Uri address) =>
        new(HttpMethod.Get, address) { Headers = { { "Metadata", "true" } } };

    protected override async Task<Expiring<AuthenticationHeaderValue>> FetchAsync(CancellationToken cancel)
    {
        using var request = CreateRequest(_address);
        try
        {
            using var answer = await Http.SendAsync(request, cancel);
            return await ReadAsync(answer, cancel);
        }
        catch (Exception fault) when (fault is HttpRequestException and not CredentialException
            or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw new CredentialException(
                "azuread: no managed identity endpoint found: it is only available in Azure");
        }
    }
}
