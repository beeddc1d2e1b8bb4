using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Deliver.Destinations;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

public sealed class AwsKeyFinderTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly string _directory = Directory.CreateTempSubdirectory("weir-aws-").FullName;
    private readonly Dictionary<string, string> _environment = [];

    [Fact]
    public async Task Keys_of_the_configuration_go_before_those_of_the_environment_and_these_before_a_profile()
    {
        await WriteProfilesAsync();
        var options = new SigV4Options { AccessKey = "configured", SecretKey = new Secret("1") };

        var profile = await FindAsync(new());
        (_environment["AWS_ACCESS_KEY_ID"], _environment["AWS_SECRET_ACCESS_KEY"]) = ("variable", "2");
        var variable = await FindAsync(new());
        var named = await FindAsync(new() { Profile = "other" });
        var configured = await FindAsync(options);

        Assert.Equal(
            ["first 3 ", "variable 2 ", "second 4 lent", "configured 1 "],
            new[] { profile, variable, named, configured }.Select(Describe));
    }

    [Fact]
    public async Task A_profile_that_is_not_there_is_named()
    {
        await WriteProfilesAsync();

        var fault = await Assert.ThrowsAsync<CredentialException>(() => FindAsync(new() { Profile = "typo" }));

        Assert.EndsWith("has no keys for the profile typo", fault.Message);
    }

    [Fact]
    public async Task The_role_of_the_machine_lends_keys_until_a_minute_before_they_end()
    {
        await using var machine = await LoopbackServer.StartAsync(context => WriteAsync(
            context, context.Request.Path.Value!.Split('/')[^1] switch
            {
                "token" => "pass",
                "" => "reader\n",
                "reader" => """
                    {"AccessKeyId":"lent","SecretAccessKey":"5","Token":"t","Expiration":"2026-01-01T13:00:00Z"}
                    """,
                _ => "?",
            }));
        _environment["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = machine.Url.GetLeftPart(UriPartial.Authority);

        var found = await FindAsync(new());

        Assert.Equal(("lent 5 t", TimeSpan.FromMinutes(59)), (Describe(found), found.Lasts));
        Assert.All(machine.Seen.Skip(1), seen => Assert.Equal("pass", seen.Headers["X-aws-ec2-metadata-token"]));
    }

    [Fact]
    public async Task Where_there_are_no_keys_the_error_says_where_to_put_them()
    {
        await using var machine = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 404;
            return Task.CompletedTask;
        });
        _environment["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = machine.Url.GetLeftPart(UriPartial.Authority);

        var fault = await Assert.ThrowsAsync<CredentialException>(() => FindAsync(new()));

        Assert.Contains("set access_key and secret_key", fault.Message);
    }

    [Theory]
    [InlineData(200, "")]
    [InlineData(403, "sigv4: cannot assume the role arn:r: not you")]
    public async Task A_role_is_taken_on_with_the_keys_that_were_found(int status, string problem)
    {
        await using var issuer = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = status;
            return WriteAsync(context, status == 200
                ? """
                  <AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult><Credentials>
                  <AccessKeyId>role</AccessKeyId><SecretAccessKey>6</SecretAccessKey><SessionToken>s</SessionToken>
                  <Expiration>2026-01-01T13:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>
                  """
                : "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not you</Message></Error></ErrorResponse>");
        });
        _environment["AWS_ENDPOINT_URL_STS"] = issuer.Url.ToString();
        var options = new SigV4Options
        {
            AccessKey = "own", SecretKey = new Secret("1"), Region = "eu-west-1", RoleArn = "arn:r",
        };

        var said = "";
        try
        {
            Assert.Equal("role 6 s", Describe(await FindAsync(options)));
        }
        catch (CredentialException fault)
        {
            said = fault.Message;
        }

        Assert.Equal(problem, said);
        var asked = Assert.Single(issuer.Seen);
        Assert.Equal("Action=AssumeRole&Version=2011-06-15&RoleArn=arn%3Ar&RoleSessionName=weir",
            Encoding.UTF8.GetString(asked.Body));
        Assert.Contains("Credential=own/20260101/eu-west-1/sts/", asked.Headers.Authorization.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("<html><body>Sign in</body></html>")]
    [InlineData("<Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>6")]
    [InlineData("<Credentials><AccessKeyId><Nested/></AccessKeyId></Credentials>")]
    public async Task A_response_without_keys_is_reported_and_not_quoted(string body)
    {
        await using var issuer = await LoopbackServer.StartAsync(context => WriteAsync(context, body));
        _environment["AWS_ENDPOINT_URL_STS"] = issuer.Url.ToString();
        var options = new SigV4Options
        {
            AccessKey = "own", SecretKey = new Secret("1"), Region = "eu-west-1", RoleArn = "arn:r",
        };

        var fault = await Assert.ThrowsAsync<CredentialException>(() => FindAsync(options));

        Assert.Equal("sigv4: the AWS response contains no keys", fault.Message);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private async Task<Expiring<AwsKeys>> FindAsync(SigV4Options options)
    {
        using var finder = new AwsKeyFinder(
            options, name => _environment.GetValueOrDefault(name), new LokiPushClientTests.FixedTime(Now));
        return await finder.FindAsync(default);
    }

    private Task WriteProfilesAsync()
    {
        _environment["AWS_SHARED_CREDENTIALS_FILE"] = Path.Combine(_directory, "credentials");
        return File.WriteAllTextAsync(_environment["AWS_SHARED_CREDENTIALS_FILE"], """
            [default]
            aws_access_key_id = first
            aws_secret_access_key=3
            [other]
            aws_access_key_id = second
            aws_secret_access_key = 4
            aws_session_token = lent
            """);
    }

    private static Task WriteAsync(HttpContext context, string text)
    {
        if (context.Response.StatusCode == 204) context.Response.StatusCode = 200;
        return context.Response.WriteAsync(text);
    }

    private static string Describe(Expiring<AwsKeys> found) =>
        $"{found.Value.Id} {found.Value.Key.Reveal()} {found.Value.Token.Reveal()}";
}
