using System.Text.Json;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Application.Checking.Doctor;

/// <summary>Configurations as people write them, and all that <c>weir validate</c> says about each, to the letter.
/// </summary>
public sealed class BrokenConfigurationTests : CommandTrial
{
    private const string ClientId = "00000000-0000-0000-0000-000000000001";

    private static readonly string Cases =
        Path.Combine(Repository.Root, "tests", "Node.Tests", "Application", "Checking", "Doctor", "Broken");

    private static readonly bool IsWriting = Environment.GetEnvironmentVariable("WEIR_WRITE_FINDINGS") == "1";

    public static TheoryData<string> Names => [.. Directory.GetFiles(Cases).Where(file => !file.EndsWith(".txt"))
        .Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Kind", "Wording")]
    public async Task Every_mistake_is_told_with_place_caret_cause_and_remedy(string name)
    {
        var (configuration, extra) = name.StartsWith("promtail", StringComparison.Ordinal)
            ? ($"{name}.yaml", "--config.format=promtail") : ($"{name}.alloy", "--format=text");

        await ValidateAsync(configuration, extra);

        var expected = Path.Combine(Cases, $"{name}.txt");
        if (IsWriting) await File.WriteAllTextAsync(expected, Said());
        Assert.Equal(await File.ReadAllTextAsync(expected), Said());
        Assert.DoesNotContain("hunter2", Said(), StringComparison.Ordinal);
    }

    [Fact]
    public void There_are_ten_of_them() => Assert.True(Names.Count >= 10);

    [Fact]
    public async Task Json_has_the_same_findings_with_their_codes()
    {
        var code = await ValidateAsync("03-exploding-labels.alloy", "--format=json");

        var answer = JsonDocument.Parse(Output.ToString()).RootElement;
        var first = answer.GetProperty("findings")[0];
        Assert.Equal(0, code);
        Assert.True(answer.GetProperty("valid").GetBoolean());
        Assert.Equal(5, answer.GetProperty("warnings").GetInt32());
        Assert.Equal(5, answer.GetProperty("findings").GetArrayLength());
        Assert.Equal("label-cardinality", first.GetProperty("code").GetString());
        Assert.Equal("warning", first.GetProperty("severity").GetString());
        Assert.Equal(14, first.GetProperty("line").GetInt32());
        Assert.Equal(7, first.GetProperty("column").GetInt32());
        Assert.Contains("request_id", first.GetProperty("cause").GetString(), StringComparison.Ordinal);
        Assert.Contains("structured_metadata", first.GetProperty("remedy").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("02-template-as-pattern.alloy")]
    [InlineData("05-secrets-and-duplicates.alloy")]
    public async Task Json_holds_no_credential(string configuration)
    {
        await ValidateAsync(configuration, "--format=json");

        Assert.Contains("plain-secret", Output.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_is_printed_for_what_cannot_be_read_too()
    {
        var code = await ValidateAsync("absent.alloy", "--format=json");

        var answer = JsonDocument.Parse(Output.ToString()).RootElement;
        Assert.Equal(1, code);
        Assert.False(answer.GetProperty("valid").GetBoolean());
        Assert.Equal("unreadable", answer.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Fact]
    public async Task What_comes_from_variables_that_are_not_set_here_is_not_checked()
    {
        var folder = Directory.CreateTempSubdirectory("weir-doctor-").FullName;
        var file = Path.Combine(folder, "c.alloy");
        await File.WriteAllTextAsync(file, """
            tracing {
              write_to = []
              sampler {
                jaeger_remote { url = "http://sampling:5778" }
              }
            }
            loki.write "w" {
              external_labels = { host = coalesce(sys.env("WEIR_TEST_A"), constants.hostname) }
              endpoint {
                url       = sys.env("WEIR_TEST_B") + "/loki/api/v1/push"
                tenant_id = env("HOSTNAME")
              }
              endpoint { url = coalesce(sys.env("WEIR_TEST_C"), "http://logs:3100/") }
            }
            """);

        var code = await ValidateAsync(file);
        Directory.Delete(folder, recursive: true);

        Assert.Equal(0, code);
        Assert.Contains("c.alloy:10:17: warning: the environment variable WEIR_TEST_B is not set on this host",
            Said(), StringComparison.Ordinal);
        Assert.Contains("c.alloy:13:20: warning: the url's path is /", Said(), StringComparison.Ordinal);
        Assert.Contains("2 components, 3 warnings", Said(), StringComparison.Ordinal); // nothing sends to it
    }

    [Theory]
    [InlineData("a:b@loki", "", "level: ", "basic_auth: {username: …, password_file: …}")]
    [InlineData("loki", "X-Api-Key: abc", "level: ", ": ${NAME} with --config.expand-env")]
    [InlineData("loki", "", "level: error", "static_labels: {level: error};")]
    public void A_hint_for_a_Promtail_file_is_in_its_syntax(string host, string header, string label, string expected)
    {
        var reader = new ConfigurationReader(
            Stability.GenerallyAvailable, new ConfigurationFormat(), new ScriptedHost());

        var read = reader.ReadFiles([new SourceFile("p.yaml", $$"""
            clients:
              - url: http://{{host}}/loki/api/v1/push
                headers: { {{header}} }
            scrape_configs:
              - job_name: j
                journal: {labels: {job: j} }
                pipeline_stages:
                  - labels: { {{label}} }
            """)]);

        Assert.Contains(expected, string.Join('\n', read.Findings.Select(finding => finding.Hint)));
    }

    [Theory]
    [InlineData("token", "swordfish", false)]
    [InlineData("user_id", "http://a:swordfish@h/x", false)]
    [InlineData("user_id", "swordfish", true)]
    public async Task A_hint_about_a_label_repeats_only_a_visible_value(string label, string value, bool isVisible)
    {
        var alloy = Write("c.alloy", $$"""
            loki.process "p" {
              forward_to = []
              stage.labels { values = { {{label}} = "{{value}}" } }
            }
            """);
        var promtail = Write("p.yaml", $$"""
            clients:
              - url: http://loki/loki/api/v1/push
            scrape_configs:
              - job_name: j
                journal: {labels: {job: j} }
                pipeline_stages:
                  - labels: { {{label}}: "{{value}}" }
            """);

        foreach (var file in (string[])[alloy, promtail])
        {
            Output.GetStringBuilder().Clear();
            await ValidateAsync(file, "--format=json");

            Assert.Contains("label-cardinality", Output.ToString(), StringComparison.Ordinal);
            Assert.Equal(isVisible, Output.ToString().Contains("swordfish", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("ann@", "sigv4 { region = \"eu-west-1\" }", 1)]
    [InlineData("ann:word@", "azuread { managed_identity { client_id = \"" + ClientId + "\" } }", 1)]
    [InlineData("", "sigv4 { region = \"eu-west-1\" }", 0)]
    [InlineData("ann@", "", 0)]
    public void Cloud_authentication_that_a_user_in_the_url_replaces_is_reported(string user, string block, int count)
    {
        var reader = new ConfigurationReader(
            Stability.GenerallyAvailable, new ConfigurationFormat(), new ScriptedHost());

        var read = reader.ReadFiles([new SourceFile("c.alloy", $$"""
            prometheus.remote_write "out" {
              endpoint {
                url = "https://{{user}}metrics/api/v1/write"
                {{block}}
              }
            }
            """)]);

        Assert.Equal(count, read.Findings.Count(finding => finding.Code == "no-effect"));
    }

    private string Said() =>
        (Errors.ToString() + Output).Replace(Cases + Path.DirectorySeparatorChar, "", StringComparison.Ordinal);

    private Task<int> ValidateAsync(string name, params string[] options) =>
        InvokeAsync([ValidateCommand.Create(new ScriptedHost())], ["validate", Path.Combine(Cases, name), .. options]);

    /// <summary>A host with Docker's usual socket and a few log files, on which nobody may read the journal.</summary>
    internal sealed class ScriptedHost : IHostInspection
    {
        public string? SocketProblem(string path) =>
            path == "/var/run/docker.sock" ? null : $"{path} does not exist";

        public string? JournalProblem(string folder) => "user weir may not read /var/log/journal";

        public bool HasVariable(string name) => !name.StartsWith("WEIR_TEST_", StringComparison.Ordinal);

        public bool HasCollector(string name) => name != "perf";

        public bool HasFolder(string path) => path == "/rootfs";

        public int? CountFiles(string glob) => glob switch
        {
            "/var/log/*.log" or "/var/log/app.log" => 3,
            _ => 0,
        };
    }
}
