using Microsoft.AspNetCore.Http;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

public sealed class AzureCredentialsTests
{
    private const string Id = "6d1b9a0c-6a4b-4b3c-9c2f-2f6f7a1d0e55";

    [Fact]
    public async Task A_machine_is_asked_for_the_token_of_its_identity()
    {
        await using var machine = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            return context.Response.WriteAsync(
                """{"access_token":"t0ken","expires_in":"3599","token_type":"Bearer"}""");
        });
        using var credentials = IdentityOf(machine);
        using var push = new HttpRequestMessage();

        await credentials.AddToAsync(push, default);
        await credentials.AddToAsync(push, default);

        Assert.Equal("Bearer t0ken", push.Headers.Authorization?.ToString());
        var asked = Assert.Single(machine.Seen);
        Assert.Equal("true", asked.Headers["Metadata"]);
    }

    [Fact]
    public async Task A_machine_without_the_identity_is_told()
    {
        await using var machine = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 400;
            return Task.CompletedTask;
        });
        using var credentials = IdentityOf(machine);
        using var push = new HttpRequestMessage();

        var fault = await Assert.ThrowsAsync<CredentialException>(() => credentials.AddToAsync(push, default).AsTask());

        Assert.Equal("azuread: the token server returned 400", fault.Message);
    }

    [Fact]
    public void An_application_gets_tokens_for_the_monitor_of_its_cloud()
    {
        var options = new AzureAdOptions
        {
            Cloud = AzureCloud.Government,
            Application = new() { ClientId = Id, ClientSecret = new Secret("s"), TenantId = "contoso.example" },
        };

        var oauth2 = options.ToOAuth2(new ProxyOptions())!;

        Assert.Equal("https://login.microsoftonline.us/contoso.example/oauth2/v2.0/token", oauth2.TokenUrl);
        Assert.Equal("https://monitor.azure.us//.default", Assert.Single(oauth2.Scopes));
    }

    private static AzureIdentityCredentials IdentityOf(LoopbackServer machine) => new(
        new AzureAdOptions { ManagedIdentity = new() { ClientId = Id } },
        name => name == "AZURE_POD_IDENTITY_AUTHORITY_HOST" ? machine.Url.GetLeftPart(UriPartial.Authority) : null,
        TimeProvider.System);
}
