using System.Net;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.OperatingSystem;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>A configuration that is not taken over is no secret of the log.</summary>
public sealed class FailedReloadTests : SinkTrial
{
    [Fact]
    [Trait("Kind", "Wording")]
    public async Task A_configuration_that_is_not_taken_over_is_shown_until_one_is()
    {
        var path = Path.Combine(Folder, "config.alloy");
        await File.WriteAllTextAsync(path, Configuration(Sink.PushUrl.ToString()));
        await using var weir = WeirProcess.Start(path, Data);
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        var address = client.BaseAddress.Authority;

        await File.WriteAllTextAsync(path, Configuration("nowhere\" nonsense"));
        using var refused = await client.PostAsync("/-/reload", null);
        using var ill = await client.GetAsync("/-/healthy");
        var status = await WeirCommand.RunAsync("status", "--addr", address);
        var isInForce = await weir.MetricAsync("weir_config_last_load_successful");
        await File.WriteAllTextAsync(path, Configuration(Sink.PushUrl.ToString()));
        using var taken = await client.PostAsync("/-/reload", null);
        using var well = await client.GetAsync("/-/healthy");

        Assert.Equal(
            (HttpStatusCode.BadRequest, HttpStatusCode.InternalServerError), (refused.StatusCode, ill.StatusCode));
        Assert.Contains($"{path} failed to load", await ill.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Matches($@"(?m)^{HostName.Short}: configuration, for .*\n  .*failed to load at .* is still "
            + @"running: .*config\.alloy:\d+:\d+: error", status.Output);
        Assert.Equal(0, isInForce);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (taken.StatusCode, well.StatusCode));
        Assert.Equal(1, await weir.MetricAsync("weir_config_last_load_successful"));
    }

    [Theory]
    [InlineData("\"htpp\"")]
    [InlineData("local.file.scheme.content")]
    public async Task A_setting_that_cannot_work_is_shown_after_a_start_and_fails_a_reload(string scheme)
    {
        var path = Path.Combine(Folder, "config.alloy");
        await File.WriteAllTextAsync(Path.Combine(Folder, "scheme"), "htpp");
        await WriteAsync(scheme);
        await using var weir = WeirProcess.Start(path, Data);
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };

        var status = await WeirCommand.RunAsync("status", "--addr", client.BaseAddress.Authority);
        await WriteAsync("\"http\"");
        using var corrected = await client.PostAsync("/-/reload", null);
        await WriteAsync(scheme);
        using var mistyped = await client.PostAsync("/-/reload", null);

        Assert.Contains("config.alloy:4:", status.Output, StringComparison.Ordinal);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.BadRequest), (corrected.StatusCode, mistyped.StatusCode));

        Task WriteAsync(string value) => File.WriteAllTextAsync(path, $$"""
            prometheus.scrape "app" {
              targets    = [{__address__ = "127.0.0.1:1"}]
              forward_to = [prometheus.echo.out.receiver]
              scheme     = {{value}}
            }
            prometheus.echo "out" { }
            local.file "scheme" { filename = "{{Folder}}/scheme" }
            """);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task What_reads_nothing_is_shown_while_it_runs()
    {
        var path = Path.Combine(Folder, "config.alloy");
        await File.WriteAllTextAsync(path, $$"""
            discovery.relabel "none" {
            	targets = [{__path__ = "/var/log/a.log"}, {__path__ = "/var/log/b.log"}]

            	rule {
            		source_labels = ["__path__"]
            		regex         = "/srv/.*"
            		action        = "keep"
            	}
            }

            loki.source.file "dropped" {
            	targets    = discovery.relabel.none.output
            	forward_to = [loki.write.default.receiver]
            }

            loki.source.file "empty" {
            	targets    = []
            	forward_to = [loki.write.default.receiver]
            }

            {{Configuration("\" + sys.env(\"WEIR_TEST_UNSET\") + \"" + Sink.PushUrl)}}
            """);

        await using var weir = WeirProcess.Start(path, Data);
        var address = (await weir.AddressAsync()).Authority;
        var status = await WeirCommand.RunAsync("status", "--addr", address);

        Assert.Matches(@"discovery\.relabel\.none.*\n  0 of 2 targets kept", status.Output);
        Assert.Contains("targets is empty: nothing is read (and 1 more)", status.Output, StringComparison.Ordinal);
        Assert.Contains("0 of 2 targets kept", weir.Log, StringComparison.Ordinal);
        Assert.Contains("targets is empty", weir.Log, StringComparison.Ordinal);
        Assert.Contains("WEIR_TEST_UNSET is not set", weir.Log, StringComparison.Ordinal);
    }

    private static string Configuration(string url) => $$"""
        loki.write "default" {
        	endpoint {
        		url = "{{url}}"
        	}
        }

        """;
}
