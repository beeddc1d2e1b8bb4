using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Application.Settings;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Application.Checking.Trials;

/// <summary><c>weir validate</c> refuses what <c>weir run</c> refuses when it starts.</summary>
public sealed class ValidateTrialTests : CommandTrial
{
    private const string Writer = "loki.write \"w\" { endpoint { url = \"http://loki:3100/loki/api/v1/push\" } }\n";

    [Theory]
    [InlineData("local.file \"f\" { filename = \"/no-such\" }",
        "1:1: error: /no-such cannot be read: there is no such file")]
    [InlineData("loki.process \"p\" {\nforward_to = [loki.write.w.receiver]\nstage.geoip {\nsource = \"ip\"\n"
        + "db_type = \"city\"\ndb = \"/no-such\"\n}\n}", "1:1: error: /no-such cannot be read: there is no such file")]
    public async Task A_file_that_is_missing_is_an_error_as_it_is_for_run(string block, string expected)
    {
        var path = Write("c.alloy", $"{block}\n{Writer}");

        var codes = (await ValidateAsync(path), await RunAsync(path));

        Assert.Equal((1, 1), codes);
        Assert.Contains(expected, Errors.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("loki.write \"t\" {\nendpoint {\nurl = \"https://l/push\"\n"
        + "tls_config {\nca_file = \"/no-such\"\n}\n}\n}", "1:1: error: tls_config: ")]
    [InlineData("http {\ntls {\ncert_file = \"/no-such\"\nkey_file = \"/no-such\"\n}\n}", "/no-such'")]
    public async Task A_certificate_that_is_missing_is_an_error(string block, string expected)
    {
        var code = await ValidateAsync(Write("c.alloy", $"{block}\n{Writer}"));

        Assert.Equal(1, code);
        Assert.Contains(expected, Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_depends_on_an_unset_variable_is_not_tried_out()
    {
        var path = Write("c.alloy", $"local.file \"f\" {{ filename = sys.env(\"WEIR_TEST_NOT_SET\") }}\n{Writer}");

        Assert.Equal(0, await ValidateAsync(path));
    }

    [Fact]
    public async Task What_depends_on_the_network_is_not_tried_out()
    {
        var path = Write("c.alloy", """
            remote.http "r" { url = "http://nowhere.invalid/" }
            loki.write "w" {
              endpoint {
                url       = "http://loki:3100/loki/api/v1/push"
                tenant_id = remote.http.r.content
              }
            }
            """);

        var code = await ValidateAsync(path);

        Assert.Equal(0, code);
        Assert.DoesNotContain("error", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_listener_s_tls_takes_the_names_of_Alloy_s_code_and_of_its_documentation()
    {
        const string Source = """
            loki.source.api "a" {
              forward_to = [loki.write.w.receiver]
              http {
                listen_port = 0
                tls {
                  cert_pem      = "c"
                  key_pem       = "k"
                  NAME          = "ca"
                  cipher_suites = "TLS_AES_128_GCM_SHA256"
                  min_version   = "VersionTLS12"
                }
              }
            }

            """;

        var codes = (await ValidateAsync(Write("a.alloy", Source.Replace("NAME", "client_ca") + Writer)),
            await ValidateAsync(Write("b.alloy", Source.Replace("NAME", "client_ca_pem") + Writer)));

        Assert.Equal((0, 0), codes);
    }

    [Fact]
    public async Task An_endpoint_s_placeholder_is_a_warning()
    {
        var code = await ValidateAsync(Write("c.alloy",
            "loki.write \"w\" { endpoint { url = \"http://u:hunter@2@<IP_HOST>:3100/loki/api/v1/push\" } }\n"));

        Assert.Equal(0, code);
        Assert.Contains("the url does not have a valid host name", Errors.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", Errors.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("local.file \"f\" { filename = \"/no-such\" }")]
    [InlineData("import.file \"m\" { filename = \"/no-such\" }\nm.source \"s\" { }")]
    [InlineData("http {\ntls {\ncert_file = \"/no-such\"\nkey_file = \"/no-such\"\n}\n}")]
    public async Task Offline_a_missing_file_is_no_error(string block)
    {
        var path = Write("c.alloy", $"{block}\n{Writer}");

        Assert.Equal((1, 0), (await ValidateAsync(path), await ValidateAsync(path, "--offline")));
    }

    [Theory]
    [InlineData("stage.cri { }", 0)]
    [InlineData("stage.crii { }", 1)]
    [InlineData("stage.regex { expresion = \"a\" }", 1)]
    [InlineData("stage.regex { expression = \"(\" }", 1)]
    [InlineData("stage.json { expressions = {a = \"b[\"} }", 1)]
    [InlineData("stage.pattern { pattern = \"<a><b>\" }", 1)]
    [InlineData("stage.template {\nsource = \"a\"\ntemplate = \"{{ .a\"\n}", 1)]
    [InlineData("stage.match {\nselector = \"{a=\"\naction = \"drop\"\n}", 1)]
    public async Task Offline_a_typing_error_is_found_beside_secrets_and_APIs(string stage, int expected)
    {
        var path = Write("c.alloy", $$"""
            loki.source.journal "j" { forward_to = [loki.process.p.receiver] }
            loki.source.kubernetes_events "e" { forward_to = [loki.process.p.receiver] }
            loki.process "p" {
              forward_to = [loki.write.w.receiver]
              stage.tenant { value = sys.env("WEIR_TEST_NOT_SET") }
              {{stage}}
            }
            loki.write "w" {
              endpoint {
                url               = sys.env("WEIR_TEST_NOT_SET")
                bearer_token_file = "/no-such"
              }
            }
            """);

        Assert.Equal(expected, await ValidateAsync(path, "--offline"));
    }

    [Theory]
    [InlineData("count_over_time", 0)]
    [InlineData("count_over_tim", 1)]
    public async Task Offline_rule_files_are_checked(string function, int expected)
    {
        var rules = Write("rules.yaml", $$"""
            groups:
              - name: g
                rules:
                  - alert: A
                    expr: sum({{function}}({job="a"}[5m])) > 1
            """);
        var path = Write("c.alloy", $"alerting {{ rule_files = [\"{rules}\"] }}\n{Writer}");

        Assert.Equal(expected, await ValidateAsync(path, "--offline"));
    }

    private Task<int> ValidateAsync(params string[] arguments) =>
        InvokeAsync([ValidateCommand.Create(new HostInspection())], ["validate", .. arguments]);

    private static async Task<int> RunAsync(string path)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        return await new DryRun(SettingsOf(path), new ProcessLog(TextWriter.Null, TimeProvider.System), TextWriter.Null)
            .RunAsync(stop.Token);
    }

    private static NodeSettings SettingsOf(string path)
    {
        var (flags, run) = (new RunFlags(), new System.CommandLine.Command("run"));
        flags.AddTo(run);
        flags.TryRead(run.Parse([path]), out var settings, out _);
        return settings!;
    }
}
