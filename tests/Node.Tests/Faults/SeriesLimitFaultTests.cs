using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>A flood of series in a whole node, from the reload that adds <c>series_guard</c> to the remedy.</summary>
[Trait("Kind", "Slow")]
public sealed class SeriesLimitFaultTests : InputTrial
{
    private const string Guard = "series_guard { max_series = 100 }";

    private readonly SampleEndpoint _endpoint = new();

    [Fact]
    public async Task A_guard_that_is_added_during_a_flood_keeps_places_for_a_slower_target()
    {
        var scrapes = 0;
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            var scrape = Interlocked.Increment(ref scrapes);
            var isFlood = context.Request.Path == "/flood";
            return context.Response.WriteAsync(string.Concat(Enumerable.Range(0, isFlood ? 300 : 50).Select(i =>
                isFlood ? $"flood{{id=\"{scrape}-{i}\"}} 1\n" : $"normal{{id=\"{i}\"}} 1\n")));
        });
        await StartAsync(Configure(server.Port));
        EachStep = FinishScrapesAsync;
        await UntilAsync("the normal target", () => Count("normal{") > 0);

        await ReloadAsync(Configure(server.Port, Guard));
        await ExpectProblemsAsync("destination.series_dropped");
        await UntilAsync("its next scrape", () => Count("up{", "normal") >= 2);

        Assert.Equal(50 * Count("up{", "normal"), Count("normal{"));
        var fault = Assert.Single(Faults, one => one.Code == "destination.series_dropped");
        Assert.Equal(("flood", "id"), (fault.Subject, fault["label"]));
        await ReloadAsync(Configure(server.Port, Guard, $$"""
            write_relabel_config {
              source_labels = ["__name__"]
              regex         = "{{fault["pattern"]}}"
              action        = "drop"
            }
            """));
        await ExpectHealthyAsync();
    }

    protected override IPushClient OpenEndpoint(string destination) => _endpoint;

    private static string Configure(int port, string guard = "", string rule = "") => $$"""
        prometheus.scrape "flood" {
          targets         = [{ __address__ = "127.0.0.1:{{port}}", __metrics_path__ = "/flood" }]
          scrape_interval = "20s"
          scrape_timeout  = "20s"
          forward_to      = [prometheus.remote_write.w.receiver]
        }
        prometheus.scrape "normal" {
          targets         = [{ __address__ = "127.0.0.1:{{port}}" }]
          scrape_interval = "3m"
          scrape_timeout  = "3m"
          forward_to      = [prometheus.remote_write.w.receiver]
        }
        prometheus.remote_write "w" {
          {{guard}}
          endpoint {
            url = "http://127.0.0.1:1/write"
            {{rule}}
          }
        }
        """;

    private int Count(string start, string part = "") =>
        _endpoint.Stored.Count(sample => sample.StartsWith(start, StringComparison.Ordinal) && sample.Contains(part));
}
