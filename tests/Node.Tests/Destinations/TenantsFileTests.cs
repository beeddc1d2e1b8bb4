using Weir.Node.Checking.Trials;
using Weir.Node.Tests.Wiring;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;

namespace Weir.Node.Tests.Destinations;

public sealed class TenantsFileTests
{
    private const string Valid = """
        ---
        tenants:
          - id: 007
            basic_auth: {username: u, password: hunter2}
            tls_config: {insecure_skip_verify: true}
            tenant_limits: &small {rate: 1KiB}
          - id: true
            headers: {X-Key: hunter2}
            tenant_limits: *small
        """;

    [Fact]
    public void Ids_keep_their_spelling_and_other_values_their_type()
    {
        var tenants = TenantsFile.Parse(Valid, out _, out var problem);

        Assert.Equal("", problem);
        Assert.Equal(["007 1024", "true 1024"], tenants!.Select(one => $"{one.Id} {one.Limits!.Rate.Bytes}"));
        Assert.True(tenants![0].Credentials.Tls!.InsecureSkipVerify);
    }

    [Theory]
    [InlineData("# nothing", "lists no tenants")]
    [InlineData("tenants: []", "lists no tenants")]
    [InlineData("shop: {}", "expected only the key \"tenants\"")]
    [InlineData("- id: a\n- id: a", "two tenants have the id \"a\"")]
    [InlineData("- id: a\n- bearer_token: hunter2", "tenants[1]: id is missing")]
    [InlineData("- {id: a, basic_auth: {password: x,hunter2}}", "tenants[0].basic_auth: unknown key, expected")]
    [InlineData("- id: a\n  bearer_token: hunter2\n  id: b", "duplicate key (line 3)")]
    [InlineData("- id: a\n---\n- id: b", "second document (line 2)")]
    public void A_mistake_is_reported_with_its_place_and_without_secrets(string text, string expected)
    {
        Assert.Null(TenantsFile.Parse(text, out _, out var problem));
        Assert.Contains(expected, problem);
        Assert.DoesNotContain("hunter2", problem);
    }

    [Theory]
    [InlineData("bearer_token:", 3)]
    [InlineData("bearer_token: #hunter2", 3)]
    [InlineData("bearer_token: !hunter2", 3)]
    [InlineData("bearer_token: !!hunter2", 3)]
    [InlineData("bearer_token: !hunter2 and more", 3)]
    [InlineData("bearer_token: *hunter2", 3)]
    [InlineData("bearer_token_file: ~", 3)]
    [InlineData("basic_auth:", 3)]
    [InlineData("basic_auth:\n    password: &hunter2\n    username: u", 4)]
    [InlineData("reconcile:\n    authorization:\n      credentials:", 5)]
    [InlineData("headers:\n    X-Key: !hunter2", 4)]
    [InlineData("<<: {bearer_token: }", 3)]
    public void A_credential_without_a_value_holds_only_its_tenant(string credential, int line)
    {
        var tenants = TenantsFile.Parse($"- id: a\n- id: b\n  {credential}\n- id: c", out var held, out _);

        Assert.Equal(["a", "b", "c"], tenants!.Select(tenant => tenant.Id));
        Assert.Equal(["b"], held.Keys);
        Assert.StartsWith($"line {line}: ", held["b"]);
        Assert.DoesNotContain("hunter2", held["b"]);
    }

    [Theory]
    [InlineData("bearer_token: '!hunter2'")]
    [InlineData("bearer_token: !!str 007")]
    [InlineData("bearer_token: &shared hunter2\n- {id: b, bearer_token: *shared}")]
    [InlineData("bearer_token:\n  basic_auth: {username: u, password: , password_file: /etc/password}")]
    [InlineData("basic_auth: {username: key, password: ''}")]
    [InlineData("tls_config:")]
    public void A_credential_that_is_as_written_holds_nothing(string credential)
    {
        TenantsFile.Parse($"- id: a\n  {credential}", out var held, out var problem);

        Assert.Equal("", problem);
        Assert.Empty(held);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(5000, false)]
    public void Aliases_may_add_a_limited_number_of_values(int headers, bool isAccepted)
    {
        var shared = string.Join(", ", Enumerable.Range(0, headers).Select(number => $"X-{number}: v"));
        var others = string.Concat(Enumerable.Range(0, 2000).Select(number => $"- {{id: t{number}, headers: *h}}\n"));

        var tenants = TenantsFile.Parse($"- {{id: a, headers: &h {{{shared}}}}}\n{others}", out _, out _);

        Assert.Equal(isAccepted, tenants is not null);
    }

    [Theory]
    [InlineData("- id: a", "")]
    [InlineData("- {id: a, bearer_token: }", "tenants-file")]
    [InlineData("- name: a", "tenants-file")]
    public async Task Validation_warns_only_about_an_invalid_file(string text, string codes)
    {
        await using var graph = new ConfiguredGraph();
        graph.Write("t.yaml", text);

        var read = await ComponentTrial.RunAsync(graph.Read("""
            loki.write "w" {
              endpoint {
                url          = "http://127.0.0.1:1/loki/api/v1/push"
                tenants_file = "FOLDER/t.yaml"
              }
            }
            """), default);

        Assert.Equal(codes, string.Join(' ', read.Findings.Select(finding => finding.Code)));
    }

    [Fact]
    public void Damaged_text_gives_tenants_or_a_problem_without_secrets() => Fuzz.Run(1000, random =>
    {
        var text = Fuzz.Damage(random, Valid, [",", ":", "\n", "- ", "{", "}", "[", "~", "*", "\"", "<<: ", "  "]);

        var tenants = TenantsFile.Parse(text, out var held, out var problem);

        Assert.Equal(tenants is null, problem.Length > 0);
        Assert.DoesNotContain("hunter2", problem + string.Concat(held.Values));
    });
}
