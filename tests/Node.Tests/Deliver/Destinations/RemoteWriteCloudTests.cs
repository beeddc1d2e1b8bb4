using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>From the text of <c>prometheus.remote_write</c> to the credentials of a push. A server of the test stands
/// for all servers of AWS and Azure.</summary>
public sealed class RemoteWriteCloudTests : IAsyncLifetime
{
    private const string Identity = "6d1b9a0c-6a4b-4b3c-9c2f-2f6f7a1d0e55";

    private const string Role = """
        <Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>6</SecretAccessKey>
        <SessionToken>s</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>
        """;

    private readonly HostTree _files = new HostTree().With("credentials", """
        [default]
        aws_access_key_id = usual
        aws_secret_access_key = 1
        [other]
        aws_access_key_id = other
        aws_secret_access_key = 2
        """);

    private LoopbackServer _cloud = null!;
    private string _asked = "";

    private string Cloud => $"http://127.0.0.1:{_cloud.Port}";

    public async Task InitializeAsync() => _cloud = await LoopbackServer.StartAsync(context =>
    {
        _asked = Uri.UnescapeDataString($"{context.Request.Path}{context.Request.QueryString}");
        context.Response.StatusCode = 200;
        return context.Response.WriteAsync(context.Request.Path == "/sts" ? Role : """{"access_token":"t0ken"}""");
    });

    public async Task DisposeAsync()
    {
        await _cloud.DisposeAsync();
        _files.Dispose();
    }

    [Theory]
    [InlineData("sigv4 { region = `eu-west-1` }", "usual", "1", "", "eu-west-1")]
    [InlineData("sigv4 { profile = `other` }", "other", "2", "", "us-east-1")]
    [InlineData("sigv4 {\naccess_key = `own`\nsecret_key = `3`\n}", "own", "3", "", "us-east-1")]
    [InlineData("sigv4 { role_arn = `arn:r` }", "role", "6", "s", "us-east-1")]
    [InlineData("sigv4 { service_name = `monitoring` }", "usual", "1", "", "us-east-1", "monitoring")]
    public async Task Pushes_are_signed_with_the_keys_and_for_the_region(
        string block, string id, string key, string token, string region, string service = "aps")
    {
        var time = new ManualTime();
        using var credentials = new AwsCredentials(ClientOf(block).SigV4!, Variable, time);
        using var push = new HttpRequestMessage(HttpMethod.Post, Cloud);
        using var expected = new HttpRequestMessage(HttpMethod.Post, Cloud);

        await credentials.AddToAsync(push, default);

        var keys = new AwsKeys(id, new(key), new(token));
        AwsSignature.Sign(expected, AwsSignature.HashOf([]), keys, region, service, time.GetUtcNow());
        Assert.Equal(expected.Headers.ToString(), push.Headers.ToString());
    }

    [Fact]
    public async Task A_role_is_assumed_with_its_external_id()
    {
        var options = ClientOf("sigv4 {\nrole_arn = `arn:r`\nexternal_id = `shop`\n}").SigV4!;
        using var finder = new AwsKeyFinder(options, Variable, new ManualTime());

        await finder.FindAsync(default);

        Assert.EndsWith("&ExternalId=shop", Encoding.UTF8.GetString(Assert.Single(_cloud.Seen).Body));
    }

    [Theory]
    [InlineData("sigv4 { }", "us-east-1", "sts")]
    [InlineData("sigv4 { use_fips_sts_endpoint = true }", "us-east-1", "sts-fips")]
    [InlineData("sigv4 { use_fips_sts_endpoint = true }", "us-gov-west-1", "sts")]
    public void Roles_are_assumed_at_the_chosen_endpoint(string block, string region, string host)
    {
        using var finder = new AwsKeyFinder(
            ClientOf(block).SigV4!, name => name == "AWS_REGION" ? region : null, new ManualTime());

        Assert.Equal($"https://{host}.{region}.amazonaws.com/", finder.StsAddress);
    }

    [Theory]
    [InlineData("azuread { IDENTITY }", "https://monitor.azure.com/")]
    [InlineData("azuread {\ncloud = `AzureChina`\nIDENTITY }", "https://monitor.azure.cn/")]
    [InlineData("azuread {\nscope = `api://own/.default`\nIDENTITY }", "api://own")]
    public async Task The_machine_is_asked_for_a_token_of_the_identity(string block, string resource)
    {
        var client = ClientOf(block.Replace("IDENTITY", $"managed_identity {{ client_id = `{Identity}` }}"));
        using var credentials = new AzureIdentityCredentials(client.AzureAd!, Variable, TimeProvider.System);

        Assert.Equal("Bearer t0ken", await HeaderOfAsync(credentials));
        Assert.EndsWith($"&resource={resource}&client_id={Identity}", _asked, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "https://monitor.azure.com//.default")]
    [InlineData("scope = `api://own/.default`", "api://own/.default")]
    public async Task An_application_asks_its_tenant_for_a_token(string argument, string scope)
    {
        var oauth2 = ClientOf($$"""
            azuread {
              {{argument}}
              oauth {
                client_id     = "app"
                client_secret = "s3cret"
                tenant_id     = "shop"
              }
            }
            """).AzureAd!.ToOAuth2(new ProxyOptions())!;
        using var credentials = new OAuth2Credentials(
            oauth2 with { TokenUrl = Cloud + new Uri(oauth2.TokenUrl).AbsolutePath }, TimeProvider.System);

        Assert.Equal("Bearer t0ken", await HeaderOfAsync(credentials));
        var seen = Assert.Single(_cloud.Seen);
        Assert.Equal("/shop/oauth2/v2.0/token", seen.Path);
        Assert.Equal(Credentials.Basic("app", "s3cret").ToString(), seen.Headers.Authorization);
        Assert.EndsWith($"scope={scope}", Uri.UnescapeDataString(Encoding.UTF8.GetString(seen.Body)));
    }

    private static async Task<string?> HeaderOfAsync(Credentials credentials)
    {
        using var push = new HttpRequestMessage();
        await credentials.AddToAsync(push, default);
        return push.Headers.Authorization?.ToString();
    }

    private string? Variable(string name) => name switch
    {
        "AWS_REGION" => "us-east-1",
        "AWS_SHARED_CREDENTIALS_FILE" => $"{_files.Root}/credentials",
        "AWS_ENDPOINT_URL_STS" => $"{Cloud}/sts",
        "AWS_EC2_METADATA_SERVICE_ENDPOINT" or "AZURE_POD_IDENTITY_AUTHORITY_HOST" => Cloud,
        _ => null,
    };

    private HttpClientOptions ClientOf(string block) => ComponentText.Read<RemoteWriteOptions>($$"""
        prometheus.remote_write "t" {
          endpoint {
            url = "{{Cloud}}/write"
            {{block}}
          }
        }
        """).Endpoints[0].Client;
}
