using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Configuration;

public sealed class ConfigurationStateTests
{
    private readonly MetricRegistry _metrics = new();
    private readonly ConfigurationState _state;

    public ConfigurationStateTests() => _state = new ConfigurationState("a.alloy", _metrics, new ManualTime());

    [Fact]
    public void Nothing_is_shown_of_one_that_is_in_force_and_means_what_it_says()
    {
        _state.Taken(Read("loki.echo \"e\" { }\nloki.source.api \"a\" { forward_to = [loki.echo.e.receiver] }\n"));

        Assert.Empty(_state.Shown);
        Assert.Contains("weir_config_last_load_successful 1\n", _metrics.Render(), StringComparison.Ordinal);
    }

    [Fact]
    [Provokes("config.load_failed")]
    public void One_that_is_refused_is_shown_until_another_is_taken()
    {
        _state.Taken(Read("logging { }\n"));

        _state.Refused(["a.alloy:2:3: error: first\n  | excerpt", "a.alloy:9:1: error: second"]);
        var shown = Assert.Single(_state.Shown);
        var refused = _metrics.Render();
        _state.Taken(Read("logging { }\n"));

        Assert.Equal(("configuration", HealthState.Unhealthy), (shown.Id, shown.Health.State));
        var fault = Assert.Single(shown.Health.Faults);
        Assert.Equal(("config.load_failed", "a.alloy:2:3: error: first", 1), (fault.Code, fault["error"], fault.More));
        Assert.Equal(2, ((ConfigurationStatus)shown.Status!).Errors.Count);
        Assert.Contains("weir_config_last_load_successful 0\n", refused, StringComparison.Ordinal);
        Assert.Empty(_state.Shown);
    }

    [Theory]
    [InlineData("loki.source.file \"f\" { targets = [] }", "targets is empty: nothing is read")]
    [InlineData(
        "loki.write \"w\" { endpoint { url = \"http://loki/\"\n tenant_id = sys.env(\"WEIR_UNSET\") } }",
        "WEIR_UNSET is not set")]
    [Provokes("config.suspect")]
    public void What_would_only_be_known_by_missing_lines_is_shown(string part, string expected)
    {
        var text = part.Replace("targets = []", "targets = []\nforward_to = [loki.echo.e.receiver]\n",
            StringComparison.Ordinal);

        _state.Taken(Read($"loki.echo \"e\" {{ }}\n{text}\n"));

        var shown = Assert.Single(_state.Shown);
        Assert.Equal((HealthState.Degraded, "config.suspect"), (shown.Health.State, shown.Health.Faults[0].Code));
        Assert.Contains(
            ((ConfigurationStatus)shown.Status!).Doubts, doubt => doubt.Contains(expected, StringComparison.Ordinal));
    }

    [Fact]
    [Provokes("config.component_skipped")]
    public void A_component_that_is_skipped_on_request_is_a_note()
    {
        _state.Taken(Read("pyroscope.write \"p\" { }\n"));

        var health = Assert.Single(_state.Shown).Health;
        Assert.Equal((HealthState.Healthy, "config.component_skipped"), (health.State, health.Faults[0].Code));
        Assert.DoesNotContain(health.Faults, fault => fault.Code == "config.sources_skipped");
    }

    [Fact]
    [Provokes("config.sources_skipped")]
    public void The_sources_that_are_disabled_with_a_skipped_component_are_all_named()
    {
        _state.Taken(Read("""
            otelcol.exporter.datadog "d" { }
            otelcol.receiver.loki "bridge" {
              output { logs = [otelcol.exporter.datadog.d.input] }
            }
            loki.source.file "app" {
              targets    = [{__path__ = "/var/log/app.log"}]
              forward_to = [otelcol.receiver.loki.bridge.receiver]
            }
            otelcol.receiver.filelog "jobs" {
              include = ["/var/log/jobs.log"]
              output { logs = [otelcol.exporter.datadog.d.input] }
            }
            loki.echo "screen" { }
            loki.source.file "running" {
              targets    = [{__path__ = "/var/log/other.log"}]
              forward_to = [otelcol.receiver.loki.bridge.receiver, loki.echo.screen.receiver]
            }
            """));

        var note = Assert.Single(_state.Shown[0].Health.Faults, fault => fault.Code == "config.sources_skipped");
        Assert.Equal("loki.source.file.app, otelcol.receiver.filelog.jobs", note.Subject);
    }

    private static ReadConfiguration Read(string text) => new ConfigurationReader(
        Stability.Experimental, new ConfigurationFormat(SkipsUnsupported: true), new HostInspection(), isRunning: true)
        .Read([new SourceFile("a.alloy", text)]);
}
