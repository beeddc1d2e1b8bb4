using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.OperatingSystem.Http.Clients;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>Which tenant an entry gets, and which credentials its requests carry.</summary>
public sealed class TenantCredentialTests
{
    [Fact]
    public async Task An_entry_has_its_own_tenant_or_its_label_or_the_tenant_of_the_component()
    {
        await using var rig = await TenantRig.StartAsync();
        await rig.LoadAsync("""
            tenant_label = "team"
            tenant_id    = "component"
            endpoint {
              url       = "ADDRESS"
              tenant_id = "endpoint"
            }
            """);

        rig.Write("own", "b", "none");
        await rig.AwaitSentAsync(3);

        Assert.Equal(["POST b url:user", "POST component url:user", "POST own url:user"], rig.Requests);
    }

    [Fact]
    public async Task A_tenant_with_credentials_inherits_none_of_the_endpoint()
    {
        await using var tokens = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            return context.Response.WriteAsJsonAsync(new Dictionary<string, string> { ["access_token"] = "issued" });
        });
        await using var rig = await TenantRig.StartAsync();
        await rig.LoadAsync($$"""
            tenant_label = "team"
            endpoint {
              url           = "ADDRESS"
              tenant_id     = "default"
              headers       = {"X-Key" = "shared"}
              http_headers  = {"X-Other" = ["too"]}
              other_tenants = "send"
              tenant {
                id      = "a"
                headers = {"X-Key" = "of-a"}
              }
              tenant { id = "b" }
              tenant {
                id = "default"
                authorization { credentials = "of-default" }
              }
              tenant {
                id = "own"
                oauth2 {
                  client_id     = "own"
                  client_secret = "s"
                  token_url     = "{{tokens.Url}}"
                }
              }
            }
            """);

        rig.Write("a", "b", "c", "none", "own");
        await rig.AwaitSentAsync(5);

        Assert.Equal(
            [
                "POST a of-a", "POST b url:user shared too", "POST c url:user shared too",
                "POST default Bearer of-default", "POST own Bearer issued",
            ],
            rig.Requests);
    }

    [Fact]
    public async Task A_tenant_trusts_the_server_as_the_endpoint_does_and_shows_only_its_own_certificate()
    {
        var shown = new ConcurrentBag<string>();
        using var served = CreateCertificate("localhost");
        await using var rig = await TenantRig.StartAsync(
            context =>
            {
                var tenant = context.Request.Headers["X-Scope-OrgID"];
                shown.Add($"{tenant}:{context.Connection.ClientCertificate?.Subject}");
                return Task.CompletedTask;
            },
            https =>
            {
                https.ServerCertificate = served;
                https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
                https.AllowAnyClientCertificate();
            });
        rig.Graph.Write("ca.pem", served.ExportCertificatePem());
        foreach (var name in new[] { "a", "endpoint" })
        {
            using var own = CreateCertificate(name);
            rig.Graph.Write($"{name}.pem", own.ExportCertificatePem());
            rig.Graph.Write($"{name}.key", own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        }

        rig.Graph.Write("t.yaml", """
            - {id: a, tls_config: {cert_file: FOLDER/a.pem, key_file: FOLDER/a.key}}
            - {id: b, bearer_token: t}
            - {id: c}
            """);
        await rig.LoadAsync("""
            tenant_label = "team"
            endpoint {
              url          = "ADDRESS"
              tenants_file = "FOLDER/t.yaml"
              tls_config {
                ca_file   = "FOLDER/ca.pem"
                cert_file = "FOLDER/endpoint.pem"
                key_file  = "FOLDER/endpoint.key"
              }
            }
            """);

        foreach (var (sent, name) in "cab".Index()) // in turn, so that a TLS session could be resumed
        {
            rig.Write($"{name}");
            await rig.AwaitSentAsync(sent + 1);
        }

        Assert.Equal(["a:CN=a", "b:", "c:CN=endpoint"], shown.Order());
    }

    [Fact]
    public async Task Lookups_use_the_credentials_of_the_tenant_and_a_denial_affects_only_that_tenant()
    {
        var failed = new ConcurrentDictionary<string, bool>();
        await using var rig = await TenantRig.StartAsync(context =>
        {
            context.Response.StatusCode = context.Request.Method == "GET" ? 403
                : failed.TryAdd($"{context.Request.Headers["X-Scope-OrgID"]}", true) ? 503 : 204;
            return Task.CompletedTask;
        });
        await rig.LoadAsync("""
            tenant_label = "team"
            endpoint {
              url                = "ADDRESS"
              min_backoff_period = "1ms"
              reconcile { headers = {"X-Key" = "shared"} }
              tenant {
                id           = "a"
                bearer_token = "of-a"
              }
              tenant {
                id           = "b"
                bearer_token = "writes"
                reconcile { headers = {"X-Other" = "reads"} }
              }
            }
            """);

        rig.Write("a");
        await rig.AwaitSentAsync(1);
        rig.Write("b");
        await rig.AwaitSentAsync(2);

        Assert.Equal(["GET a Bearer of-a", "GET b reads", "POST a Bearer of-a", "POST b Bearer writes"], rig.Requests);
    }

    [Fact]
    public async Task Samples_are_routed_by_label_and_pushed_with_the_credentials_of_their_tenant()
    {
        await using var page = await LoopbackServer.StartAsync(context =>
        {
            (context.Response.StatusCode, context.Response.ContentType) = (200, "text/plain; version=0.0.4");
            return context.Response.WriteAsync("m{team=\"a\"} 1\nm{team=\"b\"} 1\nm{team=\"c\"} 1\n");
        });
        await using var rig = await TenantRig.StartAsync();
        rig.Graph.Write("t.yaml", "- {id: a, basic_auth: {username: a, password: 007}}");

        await rig.Graph.LoadAsync(rig.Expand($$"""
            prometheus.scrape "s" {
              targets         = [{__address__ = "127.0.0.1:{{page.Port}}"}]
              scrape_interval = "1s"
              scrape_timeout  = "1s"
              forward_to      = [prometheus.remote_write.w.receiver]
            }
            prometheus.remote_write "w" {
              tenant_label = "team"
              tenant_id    = "infra"
              max_tenants  = 1
              endpoint {
                url           = "ADDRESS"
                headers       = {"X-Scope-OrgID" = "endpoint", "X-Key" = "shared"}
                tenants_file  = "FOLDER/t.yaml"
                other_tenants = "send"
              }
            }
            """));
        await rig.Graph.UntilAsync("two rounds", () => rig.Requests.Length >= 3 && rig.Server.Seen.Count >= 6);

        Assert.Equal(["POST a a:007", "POST b url:user shared", "POST infra url:user shared"], rig.Requests);
    }

    [Theory]
    [InlineData("tenant { id = \"a\" }\ntenant { id = \"a\" }", "two blocks have the id \"a\"")]
    [InlineData("tenant { id = \"büro\" }", "printable ASCII")]
    [InlineData("tenant { id = \"\" }", "must not be empty")]
    [InlineData("tenant {\nid = \"a\"\nheaders = {\"x-scope-orgid\" = \"b\"}\n}", "sets the header")]
    [InlineData("tenant {\nid = \"a\"\nbearer_token = \"t\"\nbasic_auth { }\n}", "only one authentication method")]
    [InlineData("tenant { id = \"a\" }\nhttp_headers = {\"X-Scope-OrgID\" = [\"b\"]}", "all tenants as one")]
    public async Task Contradictory_tenants_are_rejected_at_load(string body, string expected)
    {
        await using var graph = new ConfiguredGraph();

        var errors = await graph.TryLoadAsync(
            $"loki.write \"w\" {{\nendpoint {{\nurl = \"http://127.0.0.1:1/loki/api/v1/push\"\n{body}\n}}\n}}");

        Assert.Contains(expected, errors);
    }

    [Fact]
    public async Task Skipping_is_rejected_for_endpoints_that_get_different_samples()
    {
        await using var graph = new ConfiguredGraph();

        var errors = await graph.TryLoadAsync("""
            prometheus.remote_write "w" {
              endpoint { url = "http://127.0.0.1:1/a" }
              endpoint {
                url            = "http://127.0.0.1:1/b"
                send_exemplars = false
                other_tenants  = "skip"
              }
            }
            """);

        Assert.Contains("requires that all endpoints get the same samples", errors);
    }

    private static X509Certificate2 CreateCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = TimeProvider.System.GetUtcNow();
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }
}
