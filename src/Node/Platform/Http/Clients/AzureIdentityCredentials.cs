using System.Net.Http.Headers;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Tokens for a managed identity: the Azure machine that this process runs on gives them to whoever
/// asks.</summary>
internal sealed class AzureIdentityCredentials : TokenCredentials
{
    private const string Machine = "http://169.254.169.254";

    /// <summary>Outside of Azure nothing answers at that address.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Uri _address;

    /// <param name="environment">Values of variables; null where one is not set.</param>
    public AzureIdentityCredentials(AzureAdOptions options, Func<string, string?> environment, TimeProvider time)
        : base("azuread", new HttpClient(HttpClients.CreateHandler(new HttpClientOptions(), time))
        {
            Timeout = Timeout,
        }, time)
    {
        // The variable is that of Azure's own programs.
        var machine = environment("AZURE_POD_IDENTITY_AUTHORITY_HOST") is { Length: > 0 } host ? host : Machine;
        _address = new Uri($"{machine.TrimEnd('/')}/metadata/identity/oauth2/token?api-version=2018-02-01"
            + $"&resource={Uri.EscapeDataString(options.Resource)}"
            + $"&client_id={Uri.EscapeDataString(options.ManagedIdentity!.ClientId)}");
    }

    protected override async Task<Expiring<AuthenticationHeaderValue>> FetchAsync(CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, _address);
        request.Headers.Add("Metadata", "true"); // what a redirected browser cannot send
        try
        {
            using var answer = await Http.SendAsync(request, cancel);
            return await ReadAsync(answer, cancel);
        }
        catch (Exception fault) when (fault is HttpRequestException and not CredentialException
            or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw new CredentialException(
                "azuread: nobody gives tokens for a managed identity here: only machines in Azure have one");
        }
    }
}
