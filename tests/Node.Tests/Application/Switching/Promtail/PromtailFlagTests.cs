using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Terminal;

namespace Weir.Node.Tests.Application.Switching.Promtail;

public sealed class PromtailFlagTests : CommandTrial
{
    [Theory]
    [InlineData("-log.format=json", "format = \"json\"")]
    [InlineData("-file-watch.min_poll_frequency 100ms", "min_poll_frequency = \"100ms\"")]
    [InlineData("-file-watch.max_poll_frequency=2s", "max_poll_frequency = \"2s\"")]
    [InlineData("-target.sync-period=3s", "sync_period += \"3s\"")]
    [InlineData("-limit.readline-rate-enabled -limit.readline-rate=9 -limit.readline-burst=11 "
        + "-limit.readline-rate-drop=false", @"rate += 9\s+burst = 11\s+}")]
    [InlineData("-max-line-size=100 -max-line-size-truncate", "limit = \"100B\"")]
    [InlineData("-max-streams=5", "max_streams = 5")]
    [InlineData("-client.drop-rate-limited-batches", "retry_on_http_429 = false")]
    [InlineData("-server.http-tls-cert-path=/c -server.http-tls-key-path=/k", "cert_file = \"/c\"")]
    public void A_flag_sets_its_field_of_the_configuration(string flags, string pattern)
    {
        var path = Write("promtail.yaml", """
            client: {url: "http://127.0.0.1:1/loki/api/v1/push"}
            scrape_configs: [{job_name: app, static_configs: [{labels: {__path__: /app.log}}]}]
            """);
        var command = new RunningCommand(
            ["promtail", .. flags.Split(' '), $"-config.file={path}"], new Dictionary<string, string>(), "/");

        Assert.True(command.TryParse(out var settings, out var problem), problem);
        var read = new ConfigurationReader(settings.Stability, settings.Format).ReadPath(path);

        Assert.Empty(read.Errors);
        Assert.Matches(pattern, read.Sources[0].Text);
    }
}
