using System.Net.Sockets;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>The arguments of <c>loki.write</c> that its clients read, from their text to the server.</summary>
public sealed class EndpointArgumentTests
{
    [Fact]
    public async Task A_push_without_an_answer_in_time_is_looked_up_with_the_headers_for_queries()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
            context.Request.Method == "POST" ? Task.Delay(Timeout.Infinite, context.RequestAborted)
                : Task.CompletedTask);
        await using var graph = new ConfiguredGraph(new ShortTime());
        graph.Write("a.log", "line\n");

        await graph.LoadAsync($$"""
            loki.source.file "s" {
              targets    = [{__path__ = "FOLDER/a.log"}]
              forward_to = [loki.write.w.receiver]
            }
            loki.write "w" {
              endpoint {
                url                = "{{server.Url}}"
                headers            = {"X-Use" = "push\n"}
                bearer_token       = "t"
                remote_timeout     = "500ms"
                min_backoff_period = "1ms"
                queue_config { drain_timeout = "0s" }
                reconcile { headers = {"X-Use" = "query"} }
              }
            }
            """);
        await graph.UntilAsync("both requests", () => server.Seen.DistinctBy(seen => seen.Method).Count() == 2);

        Assert.Equal(
            ["GET query Bearer t", "POST push Bearer t"],
            server.Seen.Select(seen => $"{seen.Method} {seen.Headers["X-Use"]} {seen.Headers.Authorization}")
                .Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Waits_of_a_year_stop_neither_the_listener_nor_the_push()
    {
        await using var server = await LoopbackServer.StartAsync();
        await using var graph = new ConfiguredGraph();
        var port = LoopbackPort.Pick();
        await graph.LoadAsync($$"""
            loki.source.syslog "s" {
              forward_to = [loki.write.w.receiver]
              listener {
                address      = "127.0.0.1:{{port}}"
                labels       = {job = "j"}
                idle_timeout = "8760h"
              }
            }
            loki.write "w" {
              endpoint {
                url            = "{{server.Url}}"
                remote_timeout = "8760h"
                queue_config { drain_timeout = "8760h" }
              }
            }
            """);
        await graph.HealthAsync("loki.source.syslog.s", "listens on");
        using var client = new TcpClient("127.0.0.1", port);

        await client.GetStream().WriteAsync("<13>1 - - - - - - line\n"u8.ToArray());

        await graph.MetricsAsync("loki_write_sent_entries_total=1");
        Assert.DoesNotContain(graph.Log.Lines, line => line.Contains("faulted", StringComparison.Ordinal));
    }
}
