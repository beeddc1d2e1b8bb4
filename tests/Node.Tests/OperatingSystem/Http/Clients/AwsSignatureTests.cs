using System.Net.Http.Headers;
using System.Text;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Deliver.Destinations;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>Expected signatures are those of AWS' published test suite.</summary>
public sealed class AwsSignatureTests
{
    private const string SuiteToken =
        "AQoDYXdzEPT//////////wEXAMPLEtc764bNrC9SAPBSM22wDOk4x4HIZ8j4FZTwdQWLWsKWHGBuFqwAeMicRXmxfpSPfIeoIYRqTflfKD8YU"
        + "uwthAx7mSEI/qkPpKPi/kMcGdQrmGdeehM4IC1NtBmUpp2wUE8phUZampKsburEDy0KPkyQDYwT7WZ0wq5VSXDvp75YU9HFvlRd8Tx6q6fE8"
        + "YQcHNVXAkiY9q6d+xo0rKwT38xVqr7ZD0u0iPPkUL64lIZbqBAz+scqKmlzm8FDrypNC9Yjc8fPOLn9FX9KSYvKTr4rvx3iSIlTJabIQwj2I"
        + "CCR/oLxBA==";

    private static readonly DateTimeOffset At = new(2015, 8, 30, 12, 36, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("GET", "", "", "", "host;x-amz-date",
        "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31")]
    [InlineData("POST", "", "", "", "host;x-amz-date",
        "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b")]
    [InlineData("GET", "?Param2=value2&Param1=value1", "", "", "host;x-amz-date",
        "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500")]
    [InlineData("POST", "", "Param1=value1", "", "content-type;host;x-amz-date",
        "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a")]
    [InlineData("POST", "", "", SuiteToken, "host;x-amz-date;x-amz-security-token",
        "85d96828115b5dc0cfc3bd16ad9e210dd772bbebba041836c64533a82be05ead")]
    public void A_request_gets_the_signature_that_AWS_publishes_for_it(
        string method, string query, string form, string token, string headers, string signature)
    {
        using var request = new HttpRequestMessage(
            new HttpMethod(method), "https://example.amazonaws.com/" + query);
        var body = Encoding.UTF8.GetBytes(form);
        if (form.Length > 0)
        {
            request.Content = new ByteArrayContent(body);
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/x-www-form-urlencoded");
        }

        var secret = new Secret("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY");
        var keys = new AwsKeys("AKIDEXAMPLE", secret, new Secret(token));
        AwsSignature.Sign(request, AwsSignature.HashOf(body), keys, "us-east-1", "service", At);

        Assert.Equal(
            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
            + $"SignedHeaders={headers}, Signature={signature}",
            Assert.Single(request.Headers.NonValidated["Authorization"]));
    }

    [Fact]
    public async Task A_push_arrives_with_the_headers_and_the_body_that_were_signed()
    {
        await using var server = await LoopbackServer.StartAsync();
        var time = new LokiPushClientTests.FixedTime(At);
        var options = new SigV4Options { AccessKey = "id", SecretKey = new Secret("key"), Region = "eu-central-1" };
        using var client = LokiPushClientTests.Client(server.Url, new() { SigV4 = options }, time: time);

        await client.PushAsync(["sam"u8.ToArray(), "ples"u8.ToArray()], "", default);

        var seen = Assert.Single(server.Seen);
        using var expected = new HttpRequestMessage(HttpMethod.Post, server.Url) { Content = new ByteArrayContent([]) };
        expected.Headers.Host = seen.Headers.Host;
        expected.Content.Headers.TryAddWithoutValidation("Content-Type", seen.Headers.ContentType.ToString());
        var keys = new AwsKeys("id", new Secret("key"), new Secret(""));
        AwsSignature.Sign(expected, AwsSignature.HashOf("samples"u8), keys, "eu-central-1", "aps", At);
        Assert.Equal("20150830T123600Z", seen.Headers["X-Amz-Date"]);
        Assert.Equal(Assert.Single(expected.Headers.NonValidated["Authorization"]), seen.Headers.Authorization);
    }
}
