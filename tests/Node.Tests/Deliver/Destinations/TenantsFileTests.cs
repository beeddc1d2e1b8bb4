using System.Text;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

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
    public void A_file_from_a_page_is_read_and_a_tab_is_named()
    {
        const string Pasted = "```yaml\n- id:\u00A0a\n\u00A0 bearer_token:\u00A0b\n```";

        Assert.Equal("a", Assert.Single(TenantsFile.Parse(Pasted, out var mistakes, out _)!).Id);
        Assert.Empty(mistakes.Suspect);
        Assert.Null(TenantsFile.Parse("- id: a\n\tbearer_token: b", out _, out var problem));
        Assert.Contains("tab", problem);
    }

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
    [InlineData("bearer_token: !hunter2", 3)]
    [InlineData("bearer_token: !!hunter2", 3)]
    [InlineData("bearer_token: !hunter2 and more", 3)]
    [InlineData("bearer_token: *hunter2", 3)]
    [InlineData("bearer_token: hunter2\uFFFD", 3)]
    [InlineData("bearer_token:\n  headers:\n    X-Key: !hunter2", 5)]
    [InlineData("oauth2: {client_id: i, token_url: 'http://login', client_secret: }", 3)]
    [InlineData("basic_auth:\n    password: &hunter2\n    username: u", 4)]
    [InlineData("headers:\n    X-Key: !hunter2", 4)]
    public void A_credential_that_cannot_be_sent_holds_only_its_tenant(string credential, int line)
    {
        var tenants = TenantsFile.Parse($"- id: a\n- id: b\n  {credential}\n- id: c", out var mistakes, out _);

        Assert.Equal(["a", "b", "c"], tenants!.Select(tenant => tenant.Id));
        Assert.Equal(["b"], mistakes.Held.Keys);
        Assert.StartsWith($"line {line}: ", mistakes.Held["b"]);
        Assert.DoesNotContain("hunter2", mistakes.Held["b"]);
    }

    [Theory]
    [InlineData("bearer_token:", 3)]
    [InlineData("bearer_token: #hunter2", 3)]
    [InlineData("bearer_token: hunter2\u200B", 3)]
    [InlineData("bearer_token_file: ~", 3)]
    [InlineData("basic_auth:", 3)]
    [InlineData("basic_auth:\n    username: key\n    password:", 5)]
    [InlineData("headers:\n    X-Key:", 4)]
    [InlineData("reconcile:\n    authorization:\n      credentials:", 5)]
    [InlineData("<<: {bearer_token: }", 3)]
    public void A_value_that_may_be_intended_is_reported_and_holds_nothing(string credential, int line)
    {
        TenantsFile.Parse($"- id: a\n- id: b\n  {credential}", out var mistakes, out _);

        Assert.Empty(mistakes.Held);
        Assert.StartsWith($"line {line}: ", Assert.Single(mistakes.Suspect).Value);
        Assert.DoesNotContain("hunter2", mistakes.Suspect["b"]);
    }

    [Fact]
    [Provokes("destination.tenant_value_suspect")]
    public async Task Empty_values_are_sent_with_a_note_and_a_password_in_another_encoding_is_held()
    {
        await using var rig = await TenantRig.StartAsync();
        await File.WriteAllTextAsync($"{rig.Graph.Folder}/t.yaml", """
            - {id: a, basic_auth: {username: key, password: }} # für alle
            - {id: b, bearer_token: of-b, headers: {X-Key: }}
            - {id: c, basic_auth: {username: c, password: Büro}}
            """, Encoding.Latin1);
        await rig.LoadAsync("""
            tenant_label = "team"
            endpoint {
              url          = "ADDRESS"
              tenants_file = "FOLDER/t.yaml"
              batch_wait   = "1ms"
            }
            """);

        rig.Write("a", "b", "c");

        await rig.AwaitSentAsync(2);
        await rig.AwaitFaultAsync("c", "lane.tenant_unusable", "line 3: password has bytes that are not UTF-8");
        Assert.Equal(["POST a key:", "POST b Bearer of-b"], rig.Requests);
        await rig.Graph.UntilAsync("the note", () => rig.Graph[TenantRig.Id].Health.Faults.Any(
            fault => fault is { Code: "destination.tenant_value_suspect", Level: FaultLevel.Note, More: 1 }));
    }

    [Fact]
    public async Task A_password_file_in_another_encoding_is_not_sent()
    {
        await using var graph = new ConfiguredGraph();
        var secret = new SecretFile("password_file", null, $"{graph.Folder}/password");

        await File.WriteAllTextAsync($"{graph.Folder}/password", "Büro");
        Assert.Equal("Büro", await secret.ReadAsync(default));

        await File.WriteAllTextAsync($"{graph.Folder}/password", "Büro", Encoding.Latin1);
        await Assert.ThrowsAsync<CredentialException>(() => secret.ReadAsync(default).AsTask());
    }

    [Theory]
    [InlineData("- id: a\n\tbearer_token: hunter2", "line 2: a tab")]
    [InlineData("- id: a\n  bearer_token\u200B: hunter2", "line 2: there is an invisible character (U+200B)")]
    [InlineData("- id: a\n- id: b\uFFFDro", "line 2 has bytes that are not UTF-8")]
    public async Task Validation_names_the_character_that_breaks_the_file(string text, string expected)
    {
        var message = Assert.Single((await ValidateAsync(text)).Findings).Message;

        Assert.Contains(expected, message);
        Assert.DoesNotContain("hunter2", message);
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
        TenantsFile.Parse($"- id: a\n  {credential}", out var mistakes, out var problem);

        Assert.Equal("", problem);
        Assert.Empty(mistakes.Held);
        Assert.Empty(mistakes.Suspect);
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
        var read = await ValidateAsync(text);

        Assert.Equal(codes, string.Join(' ', read.Findings.Select(finding => finding.Code)));
    }

    [Fact]
    public void Damaged_text_gives_tenants_or_a_problem_without_secrets() => Fuzz.Run(1000, random =>
    {
        var text = Fuzz.Damage(random, Valid, [",", ":", "\n", "- ", "{", "}", "[", "~", "*", "\"", "<<: ", "  "]);

        var tenants = TenantsFile.Parse(text, out var mistakes, out var problem);

        Assert.Equal(tenants is null, problem.Length > 0);
        Assert.DoesNotContain("hunter2", problem + string.Concat(mistakes.Held.Values.Concat(mistakes.Suspect.Values)));
    });

    private static async Task<ReadConfiguration> ValidateAsync(string text)
    {
        await using var graph = new ConfiguredGraph();
        graph.Write("t.yaml", text);
        return await ComponentTrial.RunAsync(graph.Read("""
            loki.write "w" {
              endpoint {
                url          = "http://127.0.0.1:1/loki/api/v1/push"
                tenants_file = "FOLDER/t.yaml"
              }
            }
            """), default);
    }
}
