using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Application.Checking.Doctor;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>A block is checked even if it refers to other components.</summary>
public sealed class ReferringBlockTests : CommandTrial
{
    private const string Static = "targets = [{__address__ = `app:80`}]; ";
    private const string Discovered = "targets = discovery.relabel.apps.output; ";
    private const string Token = "bearer_token = local.file.value.content; ";
    private const string Password = "basic_auth { username = `ann`; password = local.file.value.content }; ";

    private static readonly ConfigurationReader Reader = new(Stability.Experimental, new ConfigurationFormat());

    [Theory]
    [InlineData(Static + "scheme = `htpp`", false)]
    [InlineData(Static + "scheme = `htpp`", true)]
    [InlineData(Discovered + "scheme = `htpp`", true)]
    [InlineData(Static + Token + "scheme = `htpp`", false)]
    [InlineData(Static + Password + "scheme = `htpp`", false)]
    [InlineData(Static + "scheme = local.file.value.content", false)]
    public async Task A_mistyped_scheme_fails_validate(string body, bool isOffline)
    {
        Assert.Equal(1, await ValidateAsync(body, isOffline ? ["--offline"] : []));

        Assert.Equal(1, Errors.ToString().Split($"[{Diagnostic.Unusable}]").Length - 1);
    }

    [Theory]
    [InlineData(Static + "scrape_protocols = []", 1)]
    [InlineData(Static + Token + "scrape_protocols = []", 1)]
    [InlineData(Discovered + Password + "scrape_protocols = []", 1)]
    [InlineData(Static + "no_proxy = `a`; proxy_url = `http://` + local.file.value.content", 0)]
    [InlineData("targets = [{__address__ = `app:80`, __scheme__ = `http`}]; scheme = ``", 0)]
    public async Task Other_warnings_are_shown_once_and_only_if_they_hold(string body, int warnings)
    {
        Assert.Equal(0, await ValidateAsync(body, []));

        Assert.Equal(warnings, Errors.ToString().Split($"[{Diagnostic.NoEffect}]").Length - 1);
    }

    [Fact]
    public void Listeners_whose_addresses_are_not_known_yet_are_no_duplicates()
    {
        var read = Reader.Read([new SourceFile("c.alloy", """
            local.file "a" { filename = "/a" }
            loki.source.syslog "s" {
              forward_to = []
              listener { address = local.file.a.content + ":514" }
              listener { address = local.file.a.content + ":515" }
            }
            """)]);

        Assert.Empty(read.Findings);
    }

    [Fact]
    public void A_warning_about_a_Promtail_job_points_into_the_Promtail_file()
    {
        var read = Reader.ReadFiles([new SourceFile("promtail.yaml", """
            clients: [{url: 'http://loki/loki/api/v1/push'}]
            scrape_configs:
            - job_name: j
              journal: {path: journal, labels: {job: j}}
              relabel_configs: [{source_labels: [a], target_label: b}]
            """)]);

        Assert.Equal("promtail.yaml", Assert.Single(read.Findings).Place.File);
    }

    [Fact]
    public void A_revision_with_a_mistyped_scheme_is_rejected()
    {
        var file = new SourceFile("default.alloy", Compose(Static + "scheme = `htpp`"));

        Assert.Single(new ForeignConfigurationReader().Read(file).Errors);
    }

    private Task<int> ValidateAsync(string body, string[] options) => InvokeAsync(
        [ValidateCommand.Create(new BrokenConfigurationTests.ScriptedHost())],
        ["validate", Write("config.alloy", Compose(body)), .. options]);

    private string Compose(string body) => $$"""
        prometheus.scrape "app" {
          forward_to = [prometheus.remote_write.default.receiver]
          {{body.Replace("; ", "\n", StringComparison.Ordinal)}}
        }
        local.file "value" { filename = "{{Write("value", "htpp")}}" }
        discovery.relabel "apps" { targets = [{__address__ = "app:80"}] }
        prometheus.remote_write "default" {
          endpoint { url = "http://127.0.0.1:1/api/v1/write" }
        }
        """;
}
