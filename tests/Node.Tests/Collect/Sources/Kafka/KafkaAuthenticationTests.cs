using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka;

/// <summary>TLS and SASL of <c>loki.source.kafka</c>, at a door that lets only the right client in.</summary>
[Trait("Kind", "Slow")]
public sealed class KafkaAuthenticationTests : KafkaTrial
{
    private const string Errors = "weir_source_kafka_errors_total";
    private const string Password = "TOPSECRET";

    private const string Azure = """
        authentication {
          type = "sasl"
          sasl_config {
            mechanism = "OAUTHBEARER"
            oauth_config {
              token_provider = "azure"
              scopes         = ["https://hub/.default"]
            }
          }
        }
        """;

    private readonly OwnCertificate _own = new("localhost");
    private readonly OwnCertificate _other = new("other");

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _own.Dispose();
        _other.Dispose();
    }

    [Theory]
    [InlineData("ca_file = CERT_FILE\ncert_file = CERT_FILE\nkey_file = KEY_FILE")]
    [InlineData("ca_pem = CERT_PEM\ncert_pem = CERT_PEM\nkey_pem = KEY_PEM\nmin_version = \"TLS13\"")]
    [InlineData("insecure_skip_verify = true\ncert_pem = CERT_PEM\nkey_file = KEY_FILE")]
    public async Task Both_sides_show_certificates(string tls)
    {
        var server = OpenTls(_own);
        server.ClientCertificateRequired = true;
        server.RemoteCertificateValidationCallback = (_, shown, _, _) => _own.Certificate.Equals(shown);

        await LoadTlsAsync(_own, tls);

        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData(true, "", "certificate")]
    [InlineData(false, "ca_file = CERT_FILE", "is for other names")]
    [InlineData(true, "ca_file = CERT_FILE\nmin_version = \"TLS13\"", "protocol version")]
    [Provokes("kafka.tls_failed")]
    public async Task A_broker_that_is_not_trusted_has_another_name_or_is_too_old_is_refused(
        bool hasName, string tls, string cause)
    {
        var certificate = hasName ? _own : _other;
#pragma warning disable CA5398 // a broker that is older than the client wants
        OpenTls(certificate).EnabledSslProtocols = SslProtocols.Tls12;
#pragma warning restore CA5398

        await LoadTlsAsync(certificate, tls);

        await FaultAsync("kafka.tls_failed", cause);
        Assert.True(Count(Errors, "tls") > 0);
        Assert.Empty(Graph.Receiver.Lines);
    }

    [Fact]
    public async Task The_server_name_replaces_the_name_of_the_broker()
    {
        OpenTls(_other);

        await LoadTlsAsync(_other, "ca_file = CERT_FILE\nserver_name = \"other\"");

        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task A_port_without_TLS_is_named()
    {
        Produce("logs", "one");
        OpenDoor();

        await LoadTlsAsync(_own, "ca_file = CERT_FILE");

        await FaultAsync("kafka.tls_failed", "localhost:");
    }

    [Fact]
    [Provokes("kafka.settings_unusable")]
    public async Task A_file_that_is_missing_or_wrong_is_read_again()
    {
        OpenTls(_own);

        await LoadTlsAsync(_own, "ca_file = \"FOLDER/ca.pem\"");

        await FaultAsync("kafka.settings_unusable", "ca.pem");
        Assert.True(Count(Errors, "setup") > 0);
        Graph.Write("ca.pem", _other.Certificate.ExportCertificatePem());
        await FaultAsync("kafka.tls_failed");
        Graph.Write("ca.pem", _own.Certificate.ExportCertificatePem());
        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData("", "PLAIN")]
    [InlineData("mechanism = \"SCRAM-SHA-256\"", "SCRAM-SHA-256")]
    [InlineData("mechanism = \"SCRAM-SHA-512\"\nuse_tls = true\ntls_config { ca_pem = CERT_PEM }", "SCRAM-SHA-512")]
    public async Task It_logs_in_with_a_password(string arguments, string mechanism)
    {
        Produce("logs", "one");
        var door = OpenDoor();
        door.Account = new SaslAccount(mechanism, "reader", Password);
        if (mechanism == "SCRAM-SHA-512") door.Tls = new() { ServerCertificate = _own.Certificate };

        await LoadSaslAsync(Password, arguments);

        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
    }

    [Fact]
    [Provokes("kafka.authentication_failed")]
    public async Task A_missing_or_wrong_password_is_named_and_not_shown_and_the_right_one_is_used_at_once()
    {
        Produce("logs", "one");
        OpenDoor().Account = new SaslAccount("PLAIN", "reader", Password);

        await LoadSaslAsync("");
        await FaultAsync("kafka.settings_unusable", "password");
        await LoadSaslAsync(Password + "-old");
        await FaultAsync("kafka.authentication_failed");
        Assert.True(Count(Errors, "authentication") > 0);
        Assert.DoesNotContain(Password, Graph[Id].Health.Message, StringComparison.Ordinal);
        await LoadSaslAsync(Password);

        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
        Assert.DoesNotContain(Password, string.Concat(Graph.Log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AZURE_CLIENT_SECRET", "/tenant/oauth2/v2.0/token",
        "client_id=app&scope=https%3A%2F%2Fhub%2F.default&client_secret=")]
    [InlineData("AZURE_FEDERATED_TOKEN_FILE", "/tenant/oauth2/v2.0/token", "jwt-bearer&client_assertion=proof")]
    [InlineData("NOTHING", "/metadata/identity/oauth2/token", "resource=https%3A%2F%2Fhub&client_id=app")]
    public async Task It_logs_in_with_a_token_of_Azure(string variable, string path, string part)
    {
        var query = "";
        await using var azure = await StartAzureAsync(context =>
        {
            (query, context.Response.StatusCode) = (context.Request.QueryString.Value, 200);
            return context.Response.WriteAsync("""{"access_token": "t0ken", "expires_in": 3600}""");
        });
        Variables[variable] = Graph.Write("token", "proof");

        await LoadAsync(Azure);

        Assert.Equal(["one"], await Graph.Receiver.LinesAsync(1));
        var asked = azure.Seen.First();
        Assert.Equal(path, asked.Path);
        Assert.Contains(part, query + Encoding.UTF8.GetString(asked.Body), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_token_it_says_how_to_get_one()
    {
        await using var azure = await StartAzureAsync(context => Task.FromResult(context.Response.StatusCode = 400));

        await LoadAsync(Azure);

        await FaultAsync("kafka.authentication_failed", "returned 400");
    }

    [Theory]
    [InlineData("tls_config { insecure_skip_verify = true }", "set type = \"ssl\"")]
    [InlineData("sasl_config { user = \"u\" }", "set type = \"sasl\"")]
    [InlineData("type = \"sasl\"\nsasl_config {\ntls_config { insecure_skip_verify = true }\n}", "set use_tls = true")]
    public void What_is_not_used_gets_a_warning_at_load(string arguments, string warning)
    {
        var read = Graph.Read(Source($"authentication {{\n{arguments}\n}}"));

        Assert.Empty(read.Errors);
        Assert.Contains(warning, Assert.Single(read.Warnings), StringComparison.Ordinal);
    }

    private SslServerAuthenticationOptions OpenTls(OwnCertificate certificate)
    {
        Produce("logs", "one");
        return OpenDoor().Tls = new() { ServerCertificate = certificate.Certificate };
    }

    /// <summary>Both variables point to it, so that nobody else is ever asked.</summary>
    private async Task<LoopbackServer> StartAzureAsync(Func<HttpContext, Task> answer)
    {
        Produce("logs", "one");
        OpenDoor().Account = new SaslAccount("OAUTHBEARER", "", "t0ken");
        var azure = await LoopbackServer.StartAsync(answer);
        Variables["AZURE_AUTHORITY_HOST"] = $"http://127.0.0.1:{azure.Port}";
        Variables["AZURE_POD_IDENTITY_AUTHORITY_HOST"] = $"http://127.0.0.1:{azure.Port}";
        (Variables["AZURE_TENANT_ID"], Variables["AZURE_CLIENT_ID"]) = ("tenant", "app");
        return azure;
    }

    private Task LoadTlsAsync(OwnCertificate certificate, string tls) => LoadAsync(
        certificate.FillIn($"authentication {{\ntype = \"ssl\"\ntls_config {{\n{tls}\n}}\n}}").Replace('\'', '"'));

    private Task LoadSaslAsync(string password, string more = "") => LoadAsync(_own.FillIn($$"""
        authentication {
          type = "sasl"
          sasl_config {
            user     = "reader"
            password = "{{password}}"
            {{more}}
          }
        }
        """));
}
